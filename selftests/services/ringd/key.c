// SPDX-License-Identifier: GPL-2.0-only
/* Key file formats, the stability of the key derivation, key rotation and datagram encryption */
#include <fcntl.h>
#include <sys/stat.h>

#include <sodium.h>

#include "common/util/log.h"
#include "services/ringd/net/key.h"
#include "../../lib/kself.h"
#include "../../lib/random.h"

/* KEY is the bytes 0 to 31. OTHER and THIRD differ in the last byte, and SHORT lacks it. */
#define SECRET		"AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh"
#define KEY		SECRET "8="
#define OTHER		SECRET "4="
#define THIRD		SECRET "0="
#define SHORT		"AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHg=="

#define MESSAGES	3000

static char dir[] = "/tmp/dmring-key.XXXXXX";
static char path[64];
static char errbuf[ERRMSG_SIZE];

static void save(const char *text, size_t len, mode_t mode)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);

	CHECK(fd >= 0 && write(fd, text, len) == (ssize_t)len && !fchmod(fd, mode));
	close(fd);
}

/* The error message must contain the path and @expected. */
static void expect_error(int error, const char *expected)
{
	struct key_file f;
	int rc;

	errbuf[0] = '\0';
	rc = key_file_read(&f, path, errbuf);
	EXPECT_EQ(error, rc);
	EXPECT_CONTAINS(errbuf, expected);
	EXPECT_CONTAINS(errbuf, path);
}

#define TEXT(text)	text, sizeof(text) - 1

TEST(key_files_with_comments_quotes_and_any_line_ending)
{
	static const struct {
		const char *text;
		size_t len;
	} files[] = {
		{ TEXT(KEY "\n") },
		{ TEXT(KEY) },
		{ TEXT("\xef\xbb\xbf" KEY "\r\n") },
		{ TEXT("\n \t" KEY " \t\r\n\r\n") },
		{ TEXT(KEY "\r") },
		{ TEXT("# f\xfcr alle, " OTHER "\n" KEY " # " OTHER) },
		{ TEXT("\"" KEY "\"\n") },
		{ TEXT("\u00a0\u201c" KEY "\u201d\n") },
		{ TEXT(KEY "\n" KEY "\n") },
		{ TEXT(SECRET "8\n") },
	};
	struct key_file f;
	size_t i, j;

	for (i = 0; i < ARRAY_SIZE(files); i++) {
		save(files[i].text, files[i].len, 0640);
		memset(&f, 0xff, sizeof(f));
		CHECK(!key_file_read(&f, path, errbuf) && f.count == 1);
		for (j = 0; j < KEY_SIZE; j++)
			CHECK(f.key[0][j] == j);
	}
}

/* Both byte orders, with and without a byte order mark */
TEST(key_files_in_utf_16)
{
	static const char text[] = "\xff" KEY "\r\n";
	char wide[2 * sizeof(text)];
	struct key_file f;
	size_t i, big;

	for (big = 0; big < 2; big++) {
		memset(wide, 0, sizeof(wide));
		for (i = 0; i < sizeof(text) - 1; i++)
			wide[2 * i + big] = text[i];
		wide[!big] = '\xfe';
		for (i = 0; i < 4; i += 2) {
			save(wide + i, 2 * (sizeof(text) - 1) - i, 0600);
			memset(&f, 0xff, sizeof(f));
			CHECK(!key_file_read(&f, path, errbuf) && f.key[0][31] == 31);
		}
	}
}

TEST(key_files_without_a_key_or_with_too_many_are_rejected)
{
	static const struct {
		const char *text;
		size_t len;
		int error;
		const char *expected;
	} files[] = {
		{ TEXT(""), -ENODATA, "contains no key" },
		{ TEXT("\r\n\r\n"), -ENODATA, "contains no key" },
		{ TEXT("#" KEY "\n"), -ENODATA, "contains no key" },
		{ TEXT(KEY "\n" OTHER "\n" THIRD "\n"), -EINVAL, "more than two keys" },
		{ TEXT(SHORT "\n"), -EINVAL, "31 bytes, not 32" },
		{ TEXT(KEY KEY), -EINVAL, "is not valid base64" },
		{ TEXT(SECRET "9=\n"), -EINVAL, "is not valid base64" },
		{ TEXT("fleet: " KEY "\n"), -EINVAL, "is not valid base64" },
		{ TEXT("\x01\x02\xff\0\x03"), -EINVAL, "is not valid base64" },
	};
	static char large[5000];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(files); i++) {
		save(files[i].text, files[i].len, 0600);
		expect_error(files[i].error, files[i].expected);
	}
	save(large, sizeof(large), 0600);
	expect_error(-EFBIG, "larger than");
}

/* Paths that are missing, are not regular files, or are readable by all users */
TEST(missing_special_and_world_readable_key_files_are_rejected)
{
	save(TEXT(KEY), 0644);
	expect_error(-EPERM, "chmod o=");
	unlink(path);
	expect_error(-ENOENT, "No such file");
	CHECK(!mkdir(path, 0700));
	expect_error(-EISDIR, "is a directory");
	rmdir(path);
	CHECK(!mkfifo(path, 0600));
	expect_error(-EINVAL, "is not a regular file");
	unlink(path);
}

/* Runs @setup in a new directory that has the file "key", and reads @name there. */
static int read_after(const char *setup, const char *name)
{
	char command[512], at[128];
	struct key_file f;
	int rc;

	snprintf(command, sizeof(command), "cd %s && umask 077 && mkdir t && cd t && %s && %s", dir,
		 "echo " KEY " >key", setup);
	CHECK(!system(command));
	snprintf(at, sizeof(at), "%s/t/%s", dir, name);
	errbuf[0] = '\0';
	rc = key_file_read(&f, at, errbuf);
	snprintf(command, sizeof(command), "rm -r %s/t", dir);
	CHECK(!system(command));
	return rc;
}

/* The message must have @hint, in which %s is the directory. */
static void expect_unsafe(const char *setup, const char *name, const char *hint)
{
	char expected[256];

	snprintf(expected, sizeof(expected), hint, dir);
	EXPECT_EQ(-EPERM, read_after(setup, name)) TH_LOG("after \"%s\"", setup);
	EXPECT_CONTAINS(errbuf, expected);
}

TEST(key_files_that_other_users_can_change_or_replace_are_rejected)
{
	expect_unsafe("chmod 660 key", "key", "its group; run \"chmod go-w %s/t/key\"");
	expect_unsafe("chmod 666 key", "key", "\"chmod g-w,o= %s/t/key\"");
	expect_unsafe("chmod 777 .", "key", "all users; run \"chmod go-w %s/t\"");
	expect_unsafe("mkdir -p a/b && mv key a/b && chmod 707 a", "a/b/key", "go-w %s/t/a\"");
	/* The link's directory, its target's directory, and that of a link in between */
	expect_unsafe("mkdir -m 777 a && ln -s ../key a/l", "a/l", "go-w %s/t/a\"");
	expect_unsafe("mkdir -m 777 a && mv key a && ln -s $PWD/a/key l", "l", "go-w %s/t/a\"");
	expect_unsafe("mkdir -m 777 a && ln -s ../key a/l && ln -s a/l l", "l", "go-w %s/t/a\"");
	CHECK(read_after("ln -s l l", "l") == -ELOOP);
}

TEST(key_files_in_sticky_directories_and_behind_safe_links_are_read)
{
	CHECK(!read_after("chmod 440 key && chmod 755 .", "key"));
	CHECK(!read_after("chmod 1777 .", "key"));
	CHECK(!read_after("mkdir a", "a/..//./key"));
	/* A secret of Kubernetes */
	CHECK(!read_after("mkdir ..1 && mv key ..1 && ln -s ..1 ..data && ln -s ..data/key key",
			  "key"));
}

TEST(new_keys_are_random_and_can_be_read)
{
	char one[KEY_TEXT_SIZE], two[KEY_TEXT_SIZE];
	__u8 bytes[KEY_SIZE];
	struct key_file f;

	key_file_generate(one);
	key_file_generate(two);
	CHECK(strlen(one) == KEY_TEXT_SIZE - 1 && strcmp(one, two));
	save(one, strlen(one), 0600);
	CHECK(!key_file_read(&f, path, errbuf));
	CHECK(!sodium_base642bin(bytes, sizeof(bytes), one, strlen(one), NULL, NULL, NULL,
				 sodium_base64_VARIANT_ORIGINAL));
	CHECK(!memcmp(f.key[0], bytes, KEY_SIZE));
}

static void is_hex(const __u8 *bytes, size_t len, const char *hex)
{
	char text[2 * KEY_SIZE + 1];

	sodium_bin2hex(text, sizeof(text), bytes, len);
	if (!strcmp(text, hex))
		return;
	printf("# %s expected, got %s\n", hex, text);
	CHECK(!"the derived key is unchanged");
}

static struct ring_key ring_key(const char *ring, bool has_secret)
{
	struct ring_key k;
	__u8 secret[KEY_SIZE];
	int i;

	for (i = 0; i < KEY_SIZE; i++)
		secret[i] = i;
	CHECK(!key_open(&k, ring, has_secret ? secret : NULL, errbuf));
	return k;
}

/* The expected values come from Python's hashlib.blake2b and OpenSSL's X25519. */
TEST(the_key_derivation_is_stable)
{
	struct ring_key k = ring_key("fleet", true);
	struct in6_addr addr;
	__u8 key[KEY_SIZE];

	key_private(&k, 1, key);
	is_hex(key, 32, "98d4429f69de0482a4bc8be79e4f07c232bb6b41b4a60a94b0b5b134d8920f6b");
	key_public(&k, 1, key);
	is_hex(key, 32, "2429e3f7bc066c7b766dc8865f7f5c3b950871c37668da6f6d1860d8c7b7050a");
	key_private(&k, 0x01020304, key);
	is_hex(key, 32, "58c6c03bcaabbedcf7082e239ba5d463053fd4e4f21355d11b891ffbc40ce47d");
	key_public(&k, 0x01020304, key);
	is_hex(key, 32, "c1a60b81c03de2104e56befb1e4280fe638dd4aa4bf2e7b53833c2a6b38c0305");
	key_preshared(&k, key);
	is_hex(key, 32, "ff18e5d1b35b1ac53b1114ddb81a832b232600b01519f0eb6cff3b9635e47c16");
	key_addr(&k, 0x01020304, &addr);
	is_hex(addr.s6_addr, 16, "fdb6072797f300000000000001020304");
	is_hex(k.datagram, 32, "5ef8c608e0224fb57dae9a6742fedcc9283e762e0fb71a5bec850eac2b307925");
	k = ring_key("fleet", false);
	is_hex(k.datagram, 32, "bb9936bc279c635c0d10a48b42afac41a6ab452b5fdac6de81673d6b69c5bafb");
}

TEST(ring_name_limits)
{
	struct ring_key k;

	CHECK(key_open(&k, "", NULL, errbuf) == -EINVAL && strstr(errbuf, "name"));
	CHECK(key_open(&k, "0123456789abcdef0123456789abcdef", NULL, errbuf) == -EINVAL);
	CHECK(!key_open(&k, "0123456789abcdef0123456789abcde", NULL, errbuf));
}

TEST(datagrams_are_encrypted_and_decrypted)
{
	struct ring_key k = ring_key("fleet", true), other = ring_key("fleet", false);
	char buf[64] = "hello", again[64] = "hello";

	CHECK(key_encrypt(&k, buf, 5, 44) == -EMSGSIZE && !strcmp(buf, "hello"));
	CHECK(key_encrypt(&k, buf, 5, 39) == -EMSGSIZE);
	CHECK(key_encrypt(&k, buf, ~0UL, 64) == -EMSGSIZE);
	CHECK(key_encrypt(&k, buf, 5, 45) == 45 && key_encrypt(&k, again, 5, 64) == 45);
	CHECK(memcmp(buf, "hello", 5) && memcmp(buf, again, 5));
	CHECK(key_decrypt(&other, again, 45) == -EBADMSG);
	CHECK(key_decrypt(&k, buf, 45) == 5 && !memcmp(buf, "hello", 5));
	CHECK(key_encrypt(&k, buf, 0, 64) == 40 && key_decrypt(&k, buf, 40) == 0);
}

/* A datagram that an earlier version encrypted */
TEST(a_datagram_of_an_earlier_version_is_decrypted)
{
	struct ring_key k = ring_key("fleet", true);
	static const char hex[] =
		"e35f380a39c57f218a512b4d451ad13f5fd67d11f234779c861c39aacdea710e"
		"d9aa7f5692266e2b40e516311d";
	__u8 buf[64];
	size_t len;

	CHECK(!sodium_hex2bin(buf, sizeof(buf), hex, strlen(hex), NULL, &len, NULL));
	CHECK(key_decrypt(&k, buf, len) == 5 && !memcmp(buf, "hello", 5));
}

/* Flips a bit, truncates the datagram, or extends it. Returns the new length. */
static size_t damage(__u8 *buf, size_t len, uint64_t *seed)
{
	size_t bit = next_random(seed) % (8 * len);

	switch (next_random(seed) % 3) {
	case 0:
		return bit / 8;
	case 1:
		return len + 1 + bit % 8;
	default:
		buf[bit / 8] ^= 1 << bit % 8;
		return len;
	}
}

TEST(damaged_datagrams_are_rejected)
{
	struct ring_key k = ring_key("fleet", true);
	__u8 text[1400], whole[1500], buf[1500];
	uint64_t seed = 1;
	int len, total, i;

	randombytes_buf_deterministic(text, sizeof(text), k.secret);
	for (i = 0; i < MESSAGES; i++) {
		len = next_random(&seed) % sizeof(text);
		memcpy(whole, text, len);
		total = key_encrypt(&k, whole, len, sizeof(whole));
		CHECK(total == len + KEY_OVERHEAD);
		memcpy(buf, whole, sizeof(buf));
		CHECK(key_decrypt(&k, buf, damage(buf, total, &seed)) == -EBADMSG);
		CHECK(key_decrypt(&k, whole, total) == len && !memcmp(whole, text, len));
	}
}

static int load_keyring(struct keyring *k)
{
	struct key_file f;

	return key_file_read(&f, path, errbuf) ?: keyring_set(k, "fleet", &f, errbuf);
}

/* A datagram from a host whose key file contains @text */
static int encrypted_by(const char *text, __u8 *buf)
{
	struct keyring k = { .own = 0 };

	save(text, strlen(text), 0600);
	CHECK(load_keyring(&k) == 1);
	memcpy(buf, "hello", 5);
	return key_encrypt(keyring_own(&k), buf, 5, 64);
}

/* Each step of a key rotation: which key a host sends with, and which keys it accepts */
TEST(key_rotation_step_by_step)
{
	static const struct {
		const char *file;
		bool is_new, takes_old, takes_new;
	} steps[] = {
		{ KEY "\n", false, true, false },
		{ KEY "\n" OTHER "\n", false, true, true },
		{ OTHER "\n" KEY "\n", true, true, true },
		{ OTHER "\n", true, false, true },
	};
	struct keyring k = { .own = 0 };
	unsigned int which, old = 0, new = 1;
	__u8 buf[64];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(steps); i++) {
		save(steps[i].file, strlen(steps[i].file), 0600);
		CHECK(load_keyring(&k) == 1);
		CHECK(load_keyring(&k) == 0);
		CHECK(k.own == (steps[i].is_new ? new : old));
		CHECK(keyring_own(&k)->secret[KEY_SIZE - 1] == (steps[i].is_new ? 30 : 31) ||
		      !steps[i].is_new);
		save(steps[i].file, strlen(steps[i].file), 0600);
		CHECK((keyring_decrypt(&k, buf, encrypted_by(KEY, buf), &which) == 5) ==
		      steps[i].takes_old && (!steps[i].takes_old || which == old));
		CHECK((keyring_decrypt(&k, buf, encrypted_by(OTHER, buf), &which) == 5) ==
		      steps[i].takes_new && (!steps[i].takes_new || which == new));
	}
	/* A further rotation, whose key file is invalid at first */
	save(TEXT("invalid"), 0600);
	CHECK(load_keyring(&k) == -EINVAL && k.own == new && k.has[new]);
	save(TEXT(OTHER "\n" THIRD), 0600);
	CHECK(load_keyring(&k) == 1 && k.own == new && k.has[old]);
	keyring_close(&k);
	CHECK(sodium_is_zero((__u8 *)&k, sizeof(k)));
}

int main(int argc, char **argv)
{
	int status;

	if (sodium_init() < 0 || !mkdtemp(dir))
		return EXIT_FAILURE;
	snprintf(path, sizeof(path), "%s/key", dir);
	status = test_harness_run(argc, argv);
	unlink(path);
	rmdir(dir);
	return status;
}
