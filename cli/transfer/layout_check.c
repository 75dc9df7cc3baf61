/* Checks a layout: first the signed list, which takes moments, then every manifest, then every
 * byte. */

#include "cli/transfer/layout_check.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/progress.h"
#include "cli/report.h"
#include "cli/transfer/layout.h"
#include "cli/transfer/layout_files.h"
#include "cli/transfer/layout_gaps.h"
#include "cli/transfer/layout_private.h"
#include "cli/transfer/signed_list.h"
#include "node/content/manifest_parse.h"
#include "store/catalog/content/manifests.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr size_t PIECE_SIZE = 1 << 20;

/* --- the signed list -------------------------------------------------------------------------- */

/* The name of an image, as in the list. */
static void name_of(const struct layout_image *image, struct buffer *out)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(&image->digest, text);
    buffer_clear(out);
    buffer_print(out, "%s%s%s", image->repository, image->tag != NULL ? ":" : "@",
                 image->tag != NULL ? image->tag : text);
}

/* Compare the layout's images with the signed ones: none may differ, be added or be missing. */
static enum error compare_images(const struct layout *layout, const json_t *images,
                                 struct reason *why)
{
    json_t *rest = json_copy((json_t *)images);
    enum error error = OK;
    struct buffer name;
    const char *key;
    json_t *value;

    buffer_init(&name, 1024);
    for (size_t i = 0; i < layout->n && error == OK; i++) {
        const char *listed;
        char text[DIGEST_TEXT_MAX];

        name_of(&layout->images[i], &name);
        digest_format(&layout->images[i].digest, text);
        listed = json_member_string(images, buffer_string(&name));
        if (listed == NULL || strcmp(listed, text) != 0) {
            error = fail(why, ERROR_CORRUPT, "%s is %s the cluster signed", buffer_string(&name),
                         listed == NULL ? "not in the list that"
                                        : "a different image from the one that");
        }
        json_object_del(rest, buffer_string(&name));
    }
    json_object_foreach(rest, key, value)
    {
        error = error == OK ? fail(why, ERROR_CORRUPT,
                                   "%s is missing, although it is in the signed list", key)
                            : error;
    }
    buffer_release(&name);
    json_decref(rest);
    return error;
}

static void take_times(struct layout *layout, const json_t *times)
{
    struct buffer name;
    uint64_t time_ms;

    buffer_init(&name, 1024);
    for (size_t i = 0; i < layout->n; i++) {
        name_of(&layout->images[i], &name);
        if (clock_parse(json_member_bytes(times, buffer_string(&name)), &time_ms) == OK) {
            layout->images[i].created_ms = time_ms;
        }
    }
    buffer_release(&name);
}

static enum error check_list(struct layout *layout, struct signed_list *list, struct reason *why)
{
    struct buffer text;
    enum error error;

    if (!layout->is_signed) {
        return layout->must_be_signed
                   ? fail(why, ERROR_DENIED,
                          "it is not signed by a cluster, which --trust requires: only files from "
                          "`caisson image export` have a signed list")
                   : OK;
    }
    error = layout_file_read(layout->files, LAYOUT_LIST, SIGNED_LIST_MAX, &text, why);
    if (error == OK) {
        error = signed_list_read(buffer_view(&text), layout->keys, layout->n_keys, list, why);
    }
    if (error == OK) {
        error = compare_images(layout, list->images, why);
        take_times(layout, list->times);
    }
    buffer_release(&text);
    return error;
}

/* --- manifests and blobs ---------------------------------------------------------------------- */

struct walk {
    const struct layout *layout;
    struct digest_set seen;
    struct digest *waiting; /* Manifests. */
    size_t n, capacity;
    uint8_t *piece;
    struct progress progress;
};

static void wait_for(struct walk *walk, const struct digest *digest)
{
    if (!digest_set_add(&walk->seen, digest)) {
        return;
    }
    walk->waiting = array_grow(walk->waiting, walk->n, &walk->capacity, sizeof *walk->waiting);
    walk->waiting[walk->n++] = *digest;
}

static enum error check_bytes(struct walk *walk, const struct digest *digest,
                              const struct layout_place *place, struct reason *why)
{
    struct hasher hasher;
    struct digest found;
    enum error error = OK;
    uint64_t at = 0;
    size_t n = 1;

    hasher_init(&hasher, digest->algorithm);
    while (at < place->size && n > 0 && error == OK) {
        uint64_t left = place->size - at;

        error = durable_read_at(place->descriptor, walk->piece,
                                left < PIECE_SIZE ? (size_t)left : PIECE_SIZE, place->offset + at,
                                &n, why);
        hasher_update(&hasher, bytes_of(walk->piece, n));
        at += n;
        (void)progress_add(&walk->progress, n);
    }
    hasher_peek(&hasher, &found);
    return error != OK || digest_equal(&found, digest)
               ? error
               : fail(why, ERROR_CORRUPT, "its content is damaged");
}

static enum error check_blob(struct walk *walk, const struct reference *reference,
                             struct reason *why)
{
    const struct layout *layout = walk->layout;
    struct layout_place place;
    char text[DIGEST_TEXT_MAX];
    enum error error = layout_blob_find(layout->files, &reference->digest, &place, why);

    digest_format(&reference->digest, text);
    if (error == ERROR_NOT_FOUND) {
        return reference->external || digest_set_has(&layout->left_out, &reference->digest)
                   ? OK
                   : fail(why, ERROR_CORRUPT, "the blob %s is missing", text);
    }
    if (error != OK) {
        return error;
    }
    error = place.size != reference->size ? fail(why, ERROR_CORRUPT,
                                                 "it has %" PRIu64 " bytes instead of the %" PRIu64
                                                 " that its manifest specifies",
                                                 place.size, reference->size)
                                          : check_bytes(walk, &reference->digest, &place, why);
    if (error != OK) {
        reason_prefix(why, "the blob %s", text);
    }
    layout_place_close(&place);
    return error;
}

static enum error check_manifest(struct walk *walk, const struct digest *digest, struct reason *why)
{
    const struct layout_gaps *gaps = &walk->layout->gaps;
    bool may_lack = !digest_set_has(&gaps->absent, digest); /* Some platforms, but not all. */
    struct manifest manifest;
    enum error error = layout_parse_manifest(walk->layout, digest, &manifest, why);

    if (error != OK) {
        return error;
    }
    for (size_t i = 0; i < manifest.n_references && error == OK; i++) {
        const struct reference *reference = &manifest.references[i];

        if (reference->kind == REFERENCE_MANIFEST) {
            if (!may_lack || !digest_set_has(&gaps->absent, &reference->digest)) {
                wait_for(walk, &reference->digest);
            }
        } else if (digest_set_add(&walk->seen, &reference->digest)) {
            error = check_blob(walk, reference, why);
        }
    }
    manifest_release(&manifest);
    return error;
}

static void wait_for_image(struct walk *walk, const struct layout_image *image)
{
    char text[DIGEST_TEXT_MAX];

    if (image->is_optional && digest_set_has(&walk->layout->gaps.absent, &image->digest)) {
        digest_format(&image->digest, text);
        cli_note("%s lists the attachment %s, but lacks its content", walk->layout->source.name,
                 text);
    } else {
        wait_for(walk, &image->digest);
    }
}

static void add_size(void *data, const struct digest *, uint64_t size)
{
    *(uint64_t *)data += size;
}

enum error layout_check(struct source *source, struct reason *why)
{
    struct layout *layout = container_of(source, struct layout, source);
    struct signed_list list = {.images = NULL};
    struct walk walk = {.layout = layout};
    enum error error = check_list(layout, &list, why);
    uint64_t bytes = 0;

    if (error == OK) {
        error = layout_gaps_find(layout, list.platforms, why);
    }
    signed_list_release(&list);
    if (error == OK && progress_is_shown()) {
        error = layout_blobs_each(layout->files, add_size, &bytes, why);
    }
    progress_begin(&walk.progress, "Checking", bytes);
    walk.piece = memory_alloc(PIECE_SIZE);
    for (size_t i = 0; i < layout->n && error == OK; i++) {
        wait_for_image(&walk, &layout->images[i]);
        while (walk.n > 0 && error == OK) {
            struct digest next = walk.waiting[--walk.n];

            error = check_manifest(&walk, &next, why);
        }
    }
    progress_end(&walk.progress);
    free(walk.piece);
    free(walk.waiting);
    digest_set_release(&walk.seen);
    if (error != OK) {
        reason_prefix(why, "%s", source->name);
    }
    return error;
}
