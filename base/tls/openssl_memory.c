#include "base/tls/openssl_memory.h"

#include "base/assert.h"
#include "base/memory.h"

#include <openssl/crypto.h>
#include <stdlib.h>

static void *take(size_t size, const char *file, int line)
{
    (void)file;
    (void)line;
    return memory_alloc(size);
}

static void *resize(void *old, size_t size, const char *file, int line)
{
    (void)file;
    (void)line;
    return memory_resize(old, size);
}

static void give_back(void *memory, const char *file, int line)
{
    (void)file;
    (void)line;
    free(memory);
}

void openssl_memory_install(void)
{
    CHECK(CRYPTO_set_mem_functions(take, resize, give_back) == 1);
    CHECK(OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL) == 1);
}
