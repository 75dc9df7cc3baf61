#include "node/s3/md5.h"

#include "base/assert.h"
#include "base/memory.h"

#include <openssl/evp.h>
#include <stdlib.h>

struct md5 {
    EVP_MD_CTX *context;
};

struct md5 *md5_begin(void)
{
    struct md5 *md5 = memory_alloc(sizeof *md5);

    md5->context = EVP_MD_CTX_new();
    CHECK(md5->context != NULL && EVP_DigestInit_ex(md5->context, EVP_md5(), NULL) == 1);
    return md5;
}

void md5_add(struct md5 *md5, struct bytes piece)
{
    CHECK(EVP_DigestUpdate(md5->context, piece.data, piece.size) == 1);
}

void md5_end(struct md5 *md5, uint8_t out[static 16])
{
    CHECK(EVP_DigestFinal_ex(md5->context, out, NULL) == 1);
    EVP_MD_CTX_free(md5->context);
    free(md5);
}
