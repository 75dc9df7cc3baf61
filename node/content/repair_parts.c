#include "node/content/repair_parts.h"

#include "base/assert.h"
#include "store/blobs/upload.h"

/* Returns n if there is no such part. */
static size_t find(const struct repair_parts *parts, const struct digest *digest)
{
    size_t i = 0;

    while (i < parts->n && !digest_equal(&parts->items[i].digest, digest)) {
        i++;
    }
    return i;
}

/* The smallest part is the cheapest to fetch again. Returns n if there is none. */
static size_t find_smallest(const struct repair_parts *parts, const struct digest *spared)
{
    size_t smallest = parts->n;

    for (size_t i = 0; i < parts->n; i++) {
        if ((spared == NULL || !digest_equal(&parts->items[i].digest, spared)) &&
            (smallest == parts->n ||
             upload_size(parts->items[i].upload) < upload_size(parts->items[smallest].upload))) {
            smallest = i;
        }
    }
    return smallest;
}

/* A node keeps up to REPAIR_PARTS_MAX partly fetched blobs for resuming, until it restarts or needs
 * the space. */
void repair_parts_keep(struct repair_parts *parts, const struct digest *digest,
                       struct upload *upload)
{
    PRE(find(parts, digest) == parts->n);
    if (parts->n == REPAIR_PARTS_MAX) {
        size_t smallest = find_smallest(parts, NULL);

        if (upload_size(upload) <= upload_size(parts->items[smallest].upload)) {
            upload_discard(upload, parts->loop);
            return;
        }
        repair_parts_drop(parts, smallest);
    }
    parts->items[parts->n++] = (struct repair_part){*digest, upload};
}

struct upload *repair_parts_take(struct repair_parts *parts, const struct digest *digest)
{
    size_t i = find(parts, digest);
    struct upload *upload;

    if (i == parts->n) {
        return NULL;
    }
    upload = parts->items[i].upload;
    parts->items[i] = parts->items[--parts->n];
    return upload;
}

uint64_t repair_parts_bytes(const struct repair_parts *parts, const struct digest *digest)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < parts->n; i++) {
        if (digest == NULL || digest_equal(&parts->items[i].digest, digest)) {
            bytes += upload_size(parts->items[i].upload);
        }
    }
    return bytes;
}

void repair_parts_drop(struct repair_parts *parts, size_t i)
{
    PRE(i < parts->n);
    upload_discard(parts->items[i].upload, parts->loop);
    parts->items[i] = parts->items[--parts->n];
}

void repair_parts_free(struct repair_parts *parts, uint64_t bytes, const struct digest *spared)
{
    uint64_t freed = 0;
    size_t i;

    while (freed < bytes && (i = find_smallest(parts, spared)) < parts->n) {
        freed += upload_size(parts->items[i].upload);
        repair_parts_drop(parts, i);
    }
}
