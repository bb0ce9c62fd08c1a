// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Verification of JSON Web Tokens (RFC 7519) that are signed with HS256, which is HMAC-SHA256
 *
 * A token is HEADER.CLAIMS.SIGNATURE, with each of the three in base64url without padding. The
 * signature is verified first, so only text from a holder of the key reaches the JSON parser.
 */
#include <sodium.h>

#include "common/proto/json-parse.h"
#include "auth.h"

#define SEGMENTS	3
#define BASE64URL	G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "-_"
#define VARIANT		sodium_base64_VARIANT_URLSAFE_NO_PADDING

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

/* Parses the segment at @text, or returns NULL. An expiry of NaN would never pass. */
static struct json_object *parse_segment(const char *text)
{
	g_autofree char *json = g_malloc(strlen(text));
	size_t len = strcspn(text, "."), json_len;

	if (sodium_base642bin((unsigned char *)json, len, text, len, NULL, &json_len, NULL,
			      VARIANT))
		return NULL;
	return json_parse(json, json_len, JSON_ALLOW_DUPLICATES | JSON_CHECK_RANGE, NULL);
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
