#include "cli/transfer/layout.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/report.h"
#include "cli/transfer/layout_check.h"
#include "cli/transfer/layout_files.h"
#include "cli/transfer/layout_gaps.h"
#include "cli/transfer/layout_index.h"
#include "cli/transfer/layout_private.h"
#include "cli/transfer/source.h"
#include "node/content/manifest_parse.h"
#include "node/http/exchange.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <stdlib.h>

static struct layout *layout_of(struct source *source)
{
    return container_of(source, struct layout, source);
}

/* Like layout_read_manifest(), but with the substitutes, and without what has no content. */
static enum error read_offered(const struct layout *layout, const struct digest *digest,
                               struct buffer *out, struct reason *why)
{
    char text[DIGEST_TEXT_MAX];
    struct bytes made;

    digest_format(digest, text);
    made = json_member_bytes(layout->gaps.made, text);
    if (made.size == 0 && !digest_set_has(&layout->gaps.absent, digest)) {
        return layout_read_manifest(layout, digest, out, why);
    }
    buffer_init(out, MANIFEST_SIZE_MAX + 1);
    buffer_append(out, made);
    return made.size > 0 ? OK : ERROR_NOT_FOUND;
}

/* --- names ------------------------------------------------------------------------------------ */

static enum error list_repositories(struct source *source, source_visit visit, void *data,
                                    struct reason *)
{
    const struct layout *layout = layout_of(source);
    const char *last = NULL;

    for (size_t i = 0; i < layout->n; i++) {
        const struct layout_image *image = &layout->images[i];

        if (!image->is_carried && (last == NULL || strcmp(last, image->repository) != 0)) {
            last = image->repository;
            if (!visit(data, last)) {
                break;
            }
        }
    }
    return OK;
}

/* The index of the first image of a repository; the images are sorted. */
static size_t first_of(const struct layout *layout, const char *repository)
{
    size_t low = 0, high = layout->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (strcmp(layout->images[middle].repository, repository) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static enum error list_tags(struct source *source, const char *repository, source_visit visit,
                            void *data, struct reason *)
{
    const struct layout *layout = layout_of(source);
    const char *last = NULL;
    bool goes_on = true;

    for (size_t i = first_of(layout, repository);
         i < layout->n && strcmp(layout->images[i].repository, repository) == 0 && goes_on; i++) {
        const char *tag = layout->images[i].tag;

        if (tag != NULL && (last == NULL || strcmp(last, tag) != 0)) {
            goes_on = visit(data, tag);
            last = tag;
        }
    }
    return OK;
}

/* An image whose tag cannot be used still arrives, without one. */
static enum error list_images(struct source *source, const char *repository,
                              source_image_visit visit, void *data, struct reason *)
{
    const struct layout *layout = layout_of(source);
    bool goes_on = true;

    for (size_t i = first_of(layout, repository);
         i < layout->n && strcmp(layout->images[i].repository, repository) == 0 && goes_on; i++) {
        const struct layout_image *image = &layout->images[i];

        goes_on = image->is_carried ||
                  visit(data, &(struct source_image){.digest = image->digest,
                                                     .tag = image->is_odd ? NULL : image->tag,
                                                     .pushed_ms = image->created_ms});
    }
    return OK;
}

static enum error resolve(struct source *source, const char *repository, const char *reference,
                          struct digest *out, struct reason *why)
{
    const struct layout *layout = layout_of(source);
    const struct layout_image *image;
    struct buffer body;

    if (digest_parse(bytes_of_string(reference), out) == OK) {
        enum error error = read_offered(layout, out, &body, why);

        buffer_release(&body);
        return error == ERROR_NOT_FOUND
                   ? fail(why, error, "%s has no manifest %s", source->name, reference)
                   : error;
    }
    image = layout_find(layout, repository, reference);
    if (image == NULL) {
        return fail(why, ERROR_NOT_FOUND, "%s has no image %s:%s", source->name, repository,
                    reference);
    }
    if (image->is_odd) {
        return fail(why, ERROR_INVALID, "%s",
                    tag_is_valid(bytes_of_string(reference))
                        ? "index.json gives this name to several images"
                        : "this is not a valid tag name");
    }
    *out = image->digest;
    return OK;
}

/* --- manifests -------------------------------------------------------------------------------- */

/* The media type of a manifest, as its body states it or derived from its members; "" for
 * others. */
static void layout_media_type(struct bytes body, char out[256])
{
    json_t *manifest = NULL;
    const char *type = NULL;

    if (json_parse(body, MANIFEST_SIZE_MAX, &manifest, NULL) == OK) {
        type = json_member_string(manifest, "mediaType");
        if (type == NULL && json_is_array(json_object_get(manifest, "manifests"))) {
            type = "application/vnd.oci.image.index.v1+json";
        } else if (type == NULL && json_is_array(json_object_get(manifest, "layers"))) {
            type = "application/vnd.oci.image.manifest.v1+json";
        }
    }
    snprintf(out, 256, "%s", type == NULL ? "" : type);
    json_decref(manifest);
}

enum error layout_read_manifest(const struct layout *layout, const struct digest *digest,
                                struct buffer *out, struct reason *why)
{
    struct layout_place place;
    struct digest found;
    enum error error;

    buffer_init(out, MANIFEST_SIZE_MAX + 1);
    error = layout_blob_find(layout->files, digest, &place, why);
    if (error != OK) {
        return error;
    }
    if (place.size > MANIFEST_SIZE_MAX) {
        error = fail(why, ERROR_TOO_LARGE, "a manifest is larger than 4 MiB");
    } else {
        error = layout_place_read(&place, out, why);
    }
    layout_place_close(&place);
    digest_of(digest->algorithm, buffer_view(out), &found);
    if (error == OK && !digest_equal(digest, &found)) {
        char text[DIGEST_TEXT_MAX];

        digest_format(digest, text);
        error = fail(why, ERROR_CORRUPT, "the content of %s is damaged", text);
    }
    return error;
}

enum error layout_parse_manifest(const struct layout *layout, const struct digest *digest,
                                 struct manifest *out, struct reason *why)
{
    char text[DIGEST_TEXT_MAX], type[256];
    struct buffer body;
    enum error error = layout_read_manifest(layout, digest, &body, why);

    digest_format(digest, text);
    if (error == ERROR_NOT_FOUND) {
        error = fail(why, ERROR_CORRUPT, "the manifest %s is missing", text);
    } else if (error == OK) {
        layout_media_type(buffer_view(&body), type);
        error = manifest_parse(buffer_view(&body), bytes_of_string(type), out, why);
        if (error != OK) {
            reason_prefix(why, "the manifest %s", text);
        }
    }
    buffer_release(&body);
    return error;
}

static const char *find_substitute(struct source *source, const struct digest *index,
                                   struct digest *out)
{
    char text[DIGEST_TEXT_MAX];
    const json_t *partial;

    digest_format(index, text);
    partial = json_object_get(layout_of(source)->gaps.partial, text);
    return digest_parse(json_member_bytes(json_object_get(partial, "substitute"), "digest"), out) ==
                   OK
               ? json_member_string(partial, "lacks")
               : NULL;
}

static enum error get_manifest(struct source *source, const char *repository, const char *reference,
                               struct source_manifest *out, struct reason *why)
{
    const struct layout *layout = layout_of(source);
    enum error error = OK;

    if (digest_parse(bytes_of_string(reference), &out->digest) != OK) {
        error = resolve(source, repository, reference, &out->digest, why);
    }
    if (error != OK) {
        buffer_init(&out->body, 1);
        return error;
    }
    error = read_offered(layout, &out->digest, &out->body, why);
    if (error == ERROR_NOT_FOUND) {
        return fail(why, error, "%s has no manifest %s", source->name, reference);
    }
    layout_media_type(buffer_view(&out->body), out->media_type);
    return error;
}

static enum error list_referrers(struct source *source, const char *repository,
                                 const struct digest *subject, source_visit visit, void *data,
                                 struct reason *)
{
    const struct layout *layout = layout_of(source);
    size_t low = 0, high = layout->n_attached;
    bool goes_on = true;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (layout_compare_digests(&layout->attached[middle].subject, subject) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (; low < layout->n_attached && goes_on &&
           digest_equal(&layout->attached[low].subject, subject);
         low++) {
        const struct layout_attachment *attachment = &layout->attached[low];
        char text[DIGEST_TEXT_MAX];

        /* Other tools do not record the repository. */
        if (attachment->repository[0] == '\0' || strcmp(attachment->repository, repository) == 0) {
            digest_format(&attachment->digest, text);
            goes_on = visit(data, text);
        }
    }
    return OK;
}

/* --- blobs ------------------------------------------------------------------------------------ */

struct stream {
    struct source_stream stream;
    struct layout_place place;
    uint64_t at;
};

static enum error read_stream(struct source_stream *base, void *data, size_t size, size_t *n,
                              struct reason *why)
{
    struct stream *stream = container_of(base, struct stream, stream);
    uint64_t left = stream->place.size - stream->at;
    enum error error = durable_read_at(stream->place.descriptor, data,
                                       size < left ? size : (size_t)left,
                                       stream->place.offset + stream->at, n, why);

    stream->at += *n;
    return error == OK && *n == 0 && left > 0
               ? fail(why, ERROR_CORRUPT, "the file became shorter while it was read")
               : error;
}

static void close_stream(struct source_stream *base)
{
    struct stream *stream = container_of(base, struct stream, stream);

    layout_place_close(&stream->place);
    free(stream);
}

static enum error get_blob(struct source *source, const char *repository,
                           const struct digest *digest, uint64_t size, uint64_t offset,
                           struct source_stream **out, struct reason *why)
{
    const struct layout *layout = layout_of(source);
    char text[DIGEST_TEXT_MAX];
    struct layout_place place;
    struct stream *stream;
    enum error error = layout_blob_find(layout->files, digest, &place, why);

    (void)repository;
    digest_format(digest, text);
    if (error == ERROR_NOT_FOUND && digest_set_has(&layout->left_out, digest)) {
        return fail(why, ERROR_BLOB_UNKNOWN,
                    "%s was left out of %s, because it was in an earlier export: import that first",
                    text, source->name);
    }
    if (error != OK) {
        return error == ERROR_NOT_FOUND ? fail(why, error, "%s has no blob %s", source->name, text)
                                        : error;
    }
    if (place.size != size || offset > size) {
        layout_place_close(&place);
        return fail(why, ERROR_CORRUPT,
                    "the blob %s does not have the size that its manifest specifies", text);
    }
    stream = memory_zero(sizeof *stream);
    stream->stream = (struct source_stream){.read = read_stream, .close = close_stream};
    stream->place = place;
    stream->at = offset;
    *out = &stream->stream;
    return OK;
}

/* --- opening ---------------------------------------------------------------------------------- */

static void close_layout(struct source *source)
{
    struct layout *layout = layout_of(source);

    for (size_t i = 0; i < layout->n; i++) {
        free(layout->images[i].repository);
        free(layout->images[i].tag);
    }
    free(layout->images);
    free(layout->attached);
    digest_set_release(&layout->left_out);
    layout_gaps_release(&layout->gaps);
    layout_files_close(layout->files);
    free(layout);
}

static const struct source_kind kind = {
    .check = layout_check,
    .repositories = list_repositories,
    .tags = list_tags,
    .images = list_images,
    .resolve = resolve,
    .manifest = get_manifest,
    .substitute = find_substitute,
    .blob = get_blob,
    .referrers = list_referrers,
    .close = close_layout,
};

static void add_left_out(void *data, const struct digest *digest, uint64_t size)
{
    (void)size;
    digest_set_add(data, digest);
}

/* Read everything except the blobs. */
static enum error read_layout(struct layout *layout, struct reason *why)
{
    enum error error = layout_read_index(layout, why);

    if (error == OK) {
        error = layout_left_out_each(layout->files, add_left_out, &layout->left_out, why);
    }
    if (error != OK) {
        reason_prefix(why, "%s", layout->source.name);
    }
    return error;
}

enum error layout_open(const struct source_options *given, struct source **out, struct reason *why)
{
    struct reason reason = {""};
    struct layout_files *files;
    struct layout *layout;
    enum error error = layout_files_open(given->location, &files, &reason);

    if (error == ERROR_NOT_FOUND) {
        return ERROR_UNSUPPORTED;
    }
    if (error != OK) {
        return fail(why, error == ERROR_UNSUPPORTED ? ERROR_INVALID : error, "%s", reason.text);
    }
    layout = memory_zero(sizeof *layout);
    layout->source.kind = &kind;
    snprintf(layout->source.name, sizeof layout->source.name, "%s",
             layout_location_name(given->location));
    layout->files = files;
    layout->is_signed = layout_file_exists(files, LAYOUT_LIST);
    if (given->trust != NULL) {
        layout->must_be_signed = true;
        error = signed_keys_read(given->trust, layout->keys, &layout->n_keys, why);
    }
    if (error == OK) {
        error = read_layout(layout, why);
    }
    if (error == OK && layout_files_is_docker(files)) {
        cli_note("%s is a Docker archive: its images get new digests when they are imported",
                 layout->source.name);
    }
    if (error != OK) {
        close_layout(&layout->source);
        return error;
    }
    *out = &layout->source;
    return OK;
}

bool layout_is_signed(const struct source *source)
{
    return source->kind == &kind && container_of(source, const struct layout, source)->is_signed;
}

void layout_trust(struct source *source, const struct signed_key *key)
{
    struct layout *layout = layout_of(source);

    if (!layout->must_be_signed && layout->n_keys < LAYOUT_KEYS_MAX) {
        layout->keys[layout->n_keys++] = *key;
    }
}
