// SPDX-License-Identifier: GPL-2.0-only
/* A library for LD_PRELOAD. It gives ringd's datagrams the header flags of release 1.3. */
#include <dlfcn.h>

#include <sodium.h>

#define FLAGS_AT	2
#define FLAGS_OF_1_3	0x01

/* ringd encrypts in place, so @to is the datagram. */
int crypto_aead_xchacha20poly1305_ietf_encrypt(unsigned char *to, unsigned long long *to_len,
					       const unsigned char *from, unsigned long long len,
					       const unsigned char *extra,
					       unsigned long long extra_len,
					       const unsigned char *unused,
					       const unsigned char *nonce, const unsigned char *key)
{
	typeof(crypto_aead_xchacha20poly1305_ietf_encrypt) *encrypt = dlsym(RTLD_NEXT, __func__);

	to[FLAGS_AT] = FLAGS_OF_1_3;
	return encrypt(to, to_len, from, len, extra, extra_len, unused, nonce, key);
}
