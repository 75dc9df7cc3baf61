#include "node/content/last_manifest.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/content/manifest_parse.h"
#include "store/catalog/content/manifests.h"

#include <stdlib.h>

constexpr unsigned CONTENT_MAX = 64 *
                                 1024; /* Larger manifests are not kept, to bound the memory. */

struct last_manifest {
    struct digest digest; /* algorithm 0: none yet. */
    struct buffer content_type;
    struct manifest manifest;
};

struct last_manifest *last_manifest_open(void)
{
    struct last_manifest *last = memory_zero(sizeof *last);

    buffer_init(&last->content_type, MEDIA_TYPE_MAX);
    return last;
}

void last_manifest_close(struct last_manifest *last)
{
    manifest_release(&last->manifest);
    buffer_release(&last->content_type);
    free(last);
}

static void manifest_copy(const struct manifest *from, struct manifest *out)
{
    *out = *from;
    out->references = memory_copy(from->references, from->n_references * sizeof *from->references);
    buffer_init(&out->annotations, ANNOTATIONS_SIZE_MAX);
    if (from->annotations.size > 0) { /* Otherwise its data must stay NULL, as after parsing. */
        buffer_append(&out->annotations, buffer_view(&from->annotations));
        CHECK(buffer_status(&out->annotations) == OK);
    }
}

enum error last_manifest_parse(struct last_manifest *last, const struct digest *digest,
                               struct bytes content, struct bytes content_type,
                               struct manifest *out, struct reason *why)
{
    enum error error;

    PRE(digest->algorithm != 0);
    if (digest_equal(&last->digest, digest) &&
        bytes_equal(buffer_view(&last->content_type), content_type)) {
        manifest_copy(&last->manifest, out);
        return OK;
    }
    error = manifest_parse(content, content_type, out, why);
    if (error == OK && content.size <= CONTENT_MAX && content_type.size <= MEDIA_TYPE_MAX) {
        last->digest = *digest;
        buffer_clear(&last->content_type);
        buffer_append(&last->content_type, content_type);
        manifest_release(&last->manifest);
        manifest_copy(out, &last->manifest);
    }
    return error;
}
