// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Verification of JSON Web Tokens (RFC 7519) that are signed with HS256, which is HMAC-SHA256
 *
 * A token is HEADER.CLAIMS.SIGNATURE, with each of the three in base64url without padding. The
 * signature is verified first, so only text from a holder of the key reaches the JSON parser.
 */
#include <math.h>
#include <sodium.h>

#include "common/proto/json-parse.h"
#include "auth.h"

#define SEGMENTS	3
#define BASE64URL	G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "-_"
#define VARIANT		sodium_base64_VARIANT_URLSAFE_NO_PADDING

/* This pattern matches one lexical token of JSON (RFC 8259). Group 1 captures a number. */
#define JSON_TOKEN	"\\G(?:[][{}:, \t\r\n]++|\"(?:[^\"\\\\\\x00-\\x1f]|\\\\.)*+\"|" \
			"true|false|null|" \
			"(-?(?:0|[1-9]\\d*+)(?:\\.\\d++)?(?:[eE][-+]?\\d++)?)(?![-\\d]))"

bool jwt_is_well_formed(const char *text)
{
	int segment;
	size_t len;

	for (segment = 1; segment <= SEGMENTS; segment++, text += len + 1) {
		len = strspn(text, BASE64URL);
		if (!len || text[len] != (segment < SEGMENTS ? '.' : '\0'))
			return false;
	}
	return true;
}

/* Comparing the encoded signatures leaves only one valid spelling of each signature. */
static bool has_valid_signature(const char *text, const char *key)
{
	char expected[sodium_base64_ENCODED_LEN(crypto_auth_hmacsha256_BYTES, VARIANT)];
	unsigned char digest[crypto_auth_hmacsha256_BYTES];
	const char *dot = strrchr(text, '.');
	crypto_auth_hmacsha256_state state;

	crypto_auth_hmacsha256_init(&state, (const unsigned char *)key, strlen(key));
	crypto_auth_hmacsha256_update(&state, (const unsigned char *)text, dot - text);
	crypto_auth_hmacsha256_final(&state, digest);
	sodium_bin2base64(expected, sizeof(expected), digest, sizeof(digest), VARIANT);
	return strlen(dot + 1) == strlen(expected) &&
	       !sodium_memcmp(dot + 1, expected, strlen(expected));
}

static bool is_in_range(const char *number)
{
	if (number[strspn(number, "-0123456789")])
		return isfinite(g_ascii_strtod(number, NULL));
	return g_ascii_string_to_signed(number, 10, G_MININT64, G_MAXINT64, NULL, NULL);
}

/*
 * json-c accepts some text that is not JSON, and clamps numbers that are too large. For example, it
 * accepts NaN, and a token with that expiry time would never expire.
 */
static bool has_only_json_tokens(const char *json)
{
	g_autoptr(GMatchInfo) match = NULL;
	static GRegex *token;
	int end = 0;

	token = token ?: g_regex_new(JSON_TOKEN, G_REGEX_RAW, 0, NULL);
	g_regex_match(token, json, 0, &match);
	for (; g_match_info_matches(match); g_match_info_next(match, NULL)) {
		g_autofree char *number = g_match_info_fetch(match, 1);

		if (number && *number && !is_in_range(number))
			return false;
		g_match_info_fetch_pos(match, 0, NULL, &end);
	}
	return !json[end];
}

/*
 * Parses the segment at @text, or returns NULL. As in released versions, the JSON text ends at a
 * NUL byte, and base64 bits that fill no byte are ignored. libsodium would reject such bits, so the
 * segment is extended with zero bits to whole groups of four characters.
 */
static struct json_object *parse_segment(const char *text)
{
	size_t len = strcspn(text, "."), extended_len = (len + 3) / 4 * 4;
	g_autofree char *extended = g_strnfill(extended_len, 'A');
	g_autofree char *json = g_malloc(extended_len);

	memcpy(extended, text, len);
	if (sodium_base642bin((unsigned char *)json, extended_len, extended, extended_len, NULL,
			      NULL, NULL, VARIANT))
		return NULL;
	json[len * 3 / 4] = '\0';
	if (!has_only_json_tokens(json))
		return NULL;
	return json_parse(json, strlen(json), JSON_ALLOW_DUPLICATES, NULL);
}

/* "crit" lists extensions that the verifier must understand, and ringapp understands none. */
static bool is_supported(struct json_object *header)
{
	const char *type = json_object_get_string(field(header, "typ", json_type_string));

	return !g_ascii_strcasecmp(field_text(header, "alg"), "HS256") &&
	       !g_ascii_strcasecmp(type ?: "JWT", "JWT") &&
	       !json_object_object_get_ex(header, "crit", NULL);
}

struct json_object *jwt_verify(const char *text, const char *key)
{
	struct json_object *header = has_valid_signature(text, key) ? parse_segment(text) : NULL;
	bool supported = is_supported(header);

	json_object_put(header);
	return supported ? parse_segment(strchr(text, '.') + 1) : NULL;
}
