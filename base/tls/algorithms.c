#include "base/tls/algorithms.h"

#include <openssl/evp.h>
#include <openssl/kdf.h>

enum error algorithms_check(struct reason *why)
{
    EVP_KDF *scrypt = EVP_KDF_fetch(NULL, "SCRYPT", NULL);
    EVP_MD *md5 = EVP_MD_fetch(NULL, "MD5", NULL);
    const char *missing = scrypt == NULL ? "scrypt" : md5 == NULL ? "MD5" : NULL;

    EVP_KDF_free(scrypt);
    EVP_MD_free(md5);
    if (missing != NULL) {
        return fail(why, ERROR_UNSUPPORTED,
                    "a node needs %s, which this machine's OpenSSL does not offer: FIPS mode is "
                    "not supported",
                    missing);
    }
    return OK;
}
