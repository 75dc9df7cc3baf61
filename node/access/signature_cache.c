#include "node/access/signature_cache.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/sha256.h"
#include "promotion/evidence/signature.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr unsigned SLOTS = 2048;

struct signature_cache {
    uv_mutex_t lock;
    /* Hashes of key and text, direct-mapped. They never expire: a signature stays valid. */
    uint8_t hashes[SLOTS][SHA256_SIZE];
};

struct signature_cache *signature_cache_open(void)
{
    struct signature_cache *cache = memory_zero(sizeof *cache);

    CHECK(uv_mutex_init(&cache->lock) == 0);
    return cache;
}

void signature_cache_close(struct signature_cache *cache)
{
    uv_mutex_destroy(&cache->lock);
    free(cache);
}

static uint8_t *slot_of(struct signature_cache *cache, const uint8_t hash[SHA256_SIZE])
{
    return cache->hashes[(hash[0] * 256u + hash[1]) % SLOTS];
}

static bool is_known(struct signature_cache *cache, const uint8_t hash[SHA256_SIZE])
{
    bool is_there;

    uv_mutex_lock(&cache->lock);
    is_there = memcmp(slot_of(cache, hash), hash, SHA256_SIZE) == 0;
    uv_mutex_unlock(&cache->lock);
    return is_there;
}

static void keep(struct signature_cache *cache, const uint8_t hash[SHA256_SIZE])
{
    uv_mutex_lock(&cache->lock);
    memcpy(slot_of(cache, hash), hash, SHA256_SIZE);
    uv_mutex_unlock(&cache->lock);
}

static bool is_signed(struct bytes public_key, struct bytes text)
{
    size_t dot = text.size;
    struct buffer signature;
    bool is_right;

    while (dot > 0 && text.data[dot - 1] != '.') {
        dot--;
    }
    if (dot == 0) {
        return false;
    }
    buffer_init(&signature, SIGNATURE_SIZE);
    is_right =
        base64_decode(bytes_slice(text, dot, text.size), BASE64_URL, &signature) == OK &&
        signature_is_valid(public_key, bytes_slice(text, 0, dot - 1), buffer_view(&signature));
    buffer_release(&signature);
    return is_right;
}

bool signature_cache_verify(struct signature_cache *cache, struct bytes public_key,
                            struct bytes text)
{
    const struct bytes parts[] = {public_key, text};
    uint8_t hash[SHA256_SIZE];

    if (cache == NULL) {
        return is_signed(public_key, text);
    }
    sha256_of(parts, 2, hash); /* All keys have the same size. */
    if (is_known(cache, hash)) {
        return true;
    }
    if (!is_signed(public_key, text)) {
        return false;
    }
    keep(cache, hash);
    return true;
}
