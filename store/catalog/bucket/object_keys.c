/* The keys of objects in the bucket. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"

#include <stdio.h>
#include <stdlib.h>

constexpr unsigned NUMBER_DIGITS = 16;
constexpr unsigned RANDOM_BITS = 40;

static uint64_t start_of(const char *cluster)
{
    char digits[(64 - RANDOM_BITS) / 4 + 1];

    snprintf(digits, sizeof digits, "%.*s", (int)sizeof digits - 1, cluster);
    return strtoull(digits, NULL, 16);
}

uint64_t object_number_make(const char *cluster, uint64_t random)
{
    uint64_t number = start_of(cluster) << RANDOM_BITS | random >> (64 - RANDOM_BITS);

    return number > OBJECT_ADOPTED ? number : OBJECT_ADOPTED + 1;
}

/* If two new clusters write owner.json at the same time, both can upload objects until their
 * nodes read it again, a minute later. The prefix then holds objects of both clusters. The
 * number in an object's name begins with 24 bits of the uploading cluster's ID, so `bucket
 * prune` recognizes the other cluster's objects and does not delete them. */
bool object_number_is_of(const char *cluster, uint64_t number)
{
    return number >> RANDOM_BITS == start_of(cluster);
}

void object_key(const struct bucket_record *bucket, const struct object_name *name,
                char out[OBJECT_KEY_MAX])
{
    bool is_adopted = name->number == OBJECT_ADOPTED;
    struct bytes prefix = is_adopted ? bucket->adopt_prefix : bucket->prefix;
    char hex[DIGEST_HEX_MAX], end[NUMBER_DIGITS + 2] = "/data";
    int size;

    digest_format_hex(&name->digest, hex);
    if (!is_adopted) {
        snprintf(end, sizeof end, ".%016llx", (unsigned long long)name->number);
    }
    size = snprintf(out, OBJECT_KEY_MAX, "%.*s%s%sblobs/%s/%.2s/%s%s", (int)prefix.size,
                    prefix.size > 0 ? (const char *)prefix.data : "", prefix.size > 0 ? "/" : "",
                    is_adopted ? "docker/registry/v2/" : "",
                    digest_algorithm_name(name->digest.algorithm), hex, hex, end);
    CHECK(size > 0 && (size_t)size + sizeof OBJECT_SUMS_SUFFIX <= OBJECT_KEY_MAX);
}

/* Reads the name from the end of the key, carelessly: the key that it gives must then be equal. */
bool object_key_parse(const struct bucket_record *bucket, struct bytes key, struct object_name *out,
                      bool *is_sums)
{
    char text[OBJECT_KEY_MAX];
    size_t start, dot;

    *is_sums = bytes_ends_with(key, BYTES_LITERAL(OBJECT_SUMS_SUFFIX));
    key.size -= *is_sums ? sizeof OBJECT_SUMS_SUFFIX - 1 : 0;
    if (key.size <= NUMBER_DIGITS || key.size >= OBJECT_KEY_MAX) {
        return false;
    }
    dot = key.size - NUMBER_DIGITS - 1;
    for (start = dot; start > 0 && key.data[start - 1] != '/';) {
        start--;
    }
    out->number = 0;
    for (size_t i = dot + 1; i < key.size; i++) {
        out->number = out->number << 4 | ((key.data[i] + (key.data[i] > '9' ? 9u : 0u)) & 15u);
    }
    snprintf(text, sizeof text, "%s:" BYTES_FMT, dot - start == 64 ? "sha256" : "sha512",
             BYTES_ARG(bytes_slice(key, start, dot - start)));
    if (out->number <= OBJECT_ADOPTED || digest_parse(bytes_of_string(text), &out->digest) != OK) {
        return false;
    }
    object_key(bucket, out, text);
    return bytes_equal_string(key, text);
}
