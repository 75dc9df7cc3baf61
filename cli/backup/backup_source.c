#include "cli/backup/backup_source.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "cli/backup/contents.h"
#include "node/http/exchange.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/retired.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct backup_source {
    struct source source;
    struct backup_store *store;
    struct catalog *catalog;
    const char *tag;
};

static struct backup_source *self_of(struct source *source)
{
    return container_of(source, struct backup_source, source);
}

/* --- lists ------------------------------------------------------------------------------------ */

static bool visit_name(source_visit visit, void *data, struct bytes name)
{
    char *text = bytes_to_string(name);
    bool goes_on = visit(data, text);

    free(text);
    return goes_on;
}

static enum error repositories(struct source *source, source_visit visit, void *data,
                               struct reason *)
{
    struct catalog_txn txn;
    struct bytes name;

    catalog_read(self_of(source)->catalog, &txn);
    REPOSITORY_FOR_EACH (name, &txn, BYTES_NONE) {
        if (!visit_name(visit, data, name)) {
            break;
        }
    }
    catalog_read_end(&txn);
    return OK;
}

static enum error tags(struct source *source, const char *repository, source_visit visit,
                       void *data, struct reason *)
{
    const char *only = self_of(source)->tag; /* NULL: all. */
    struct catalog_txn txn;
    struct bytes tag;

    catalog_read(self_of(source)->catalog, &txn);
    TAG_FOR_EACH (tag, &txn, bytes_of_string(repository), BYTES_NONE) {
        if ((only == NULL || bytes_equal_string(tag, only)) && !visit_name(visit, data, tag)) {
            break;
        }
    }
    catalog_read_end(&txn);
    return OK;
}

/* Manifests that retention has retired are not restored: they were only waiting for their end. */
static void visit_untagged(struct catalog_txn *txn, struct bytes repository,
                           source_image_visit visit, void *data)
{
    struct manifest_record manifest;
    struct digest digest;

    MANIFEST_FOR_EACH (digest, manifest, txn, repository) {
        if (catalog_count_tags(txn, repository, &digest, 1) == 0 &&
            !catalog_is_referred(txn, repository, &digest) && manifest.subject.algorithm == 0 &&
            retired_until(txn, repository, &digest) == 0 &&
            !visit(data, &(struct source_image){.digest = digest})) {
            break;
        }
    }
}

static enum error images(struct source *source, const char *repository, source_image_visit visit,
                         void *data, struct reason *)
{
    struct bytes name = bytes_of_string(repository), tag;
    const char *only = self_of(source)->tag;
    struct tag_record record;
    struct catalog_txn txn;
    bool goes_on = true;

    catalog_read(self_of(source)->catalog, &txn);
    TAG_RECORD_FOR_EACH (tag, record, &txn, name) {
        char text[TAG_MAX_SIZE + 1];

        if (goes_on && (only == NULL || bytes_equal_string(tag, only))) {
            snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(tag));
            goes_on = visit(
                data, &(struct source_image){
                          .digest = record.digest,
                          .tag = text,
                          .pushed_ms = catalog_tag_rank(&txn, name, tag, &record).earliest_ms});
        }
    }
    if (goes_on && only == NULL) {
        visit_untagged(&txn, name, visit, data);
    }
    catalog_read_end(&txn);
    return OK;
}

static enum error referrers(struct source *source, const char *repository,
                            const struct digest *subject, source_visit visit, void *data,
                            struct reason *)
{
    struct manifest_record manifest;
    char text[DIGEST_TEXT_MAX];
    struct catalog_txn txn;
    struct digest digest;

    catalog_read(self_of(source)->catalog, &txn);
    REFERRER_FOR_EACH (digest, manifest, &txn, bytes_of_string(repository), subject) {
        digest_format(&digest, text);
        if (!visit(data, text)) {
            break;
        }
    }
    catalog_read_end(&txn);
    return OK;
}

/* --- content ---------------------------------------------------------------------------------- */

/* A file of the backup store that is being read. */
struct backup_stream {
    struct source_stream stream;
    struct backup_store_batch batch;
    int fd;
    uint64_t position;
    /* For content read from its beginning; otherwise only the cluster compares the digest. */
    bool is_checked;
    struct digest digest;
    uint64_t size;
    struct hasher hasher;
};

/* Without this check, the cluster would seem to refuse good content. */
static enum error check(struct backup_stream *self, struct bytes piece, struct reason *why)
{
    char text[DIGEST_TEXT_MAX];
    struct digest found;
    bool is_good = piece.size > 0 || self->position == self->size;

    hasher_update(&self->hasher, piece);
    if (is_good && self->position == self->size) {
        hasher_peek(&self->hasher, &found);
        is_good = digest_equal(&found, &self->digest);
    }
    digest_format(&self->digest, text);
    return is_good ? OK : fail(why, ERROR_DIGEST, "%s is damaged in the backup", text);
}

static enum error read_stream(struct source_stream *stream, void *data, size_t size, size_t *n,
                              struct reason *why)
{
    struct backup_stream *self = container_of(stream, struct backup_stream, stream);
    enum error error = durable_read_at(self->fd, data, size, self->position, n, why);

    if (error != OK) {
        return error;
    }
    self->position += *n;
    return self->is_checked ? check(self, bytes_of(data, *n), why) : OK;
}

static void close_stream(struct source_stream *stream)
{
    struct backup_stream *self = container_of(stream, struct backup_stream, stream);

    if (self->fd >= 0) {
        close(self->fd);
    }
    backup_store_read_end(&self->batch);
    free(self);
}

static enum error lacks(const struct backup_source *source, const char *path, struct reason *why)
{
    struct catalog_txn txn;
    bool has_bucket;

    catalog_read(source->catalog, &txn);
    has_bucket = catalog_has_bucket(&txn);
    catalog_read_end(&txn);
    return fail(why, ERROR_NOT_FOUND, "the backup lacks %s%s", path,
                has_bucket ? ": if it was created with --without-bucket, use a complete backup"
                           : "");
}

static enum error open_content(struct backup_source *source, const struct digest *digest,
                               uint64_t offset, struct backup_stream **out, struct reason *why)
{
    struct backup_stream *stream = memory_zero(sizeof *stream);
    char paths[1][BACKUP_STORE_PATH_MAX], path[PATH_MAX];
    enum error error;

    stream->stream = (struct source_stream){read_stream, close_stream};
    stream->position = offset;
    stream->fd = -1;
    content_path(digest, paths[0]);
    error = backup_store_read_begin(source->store, (const char (*)[BACKUP_STORE_PATH_MAX])paths, 1,
                                    ARCHIVED_FAILS, &stream->batch, why);
    if (error == OK && snprintf(path, sizeof path, "%s/%s", stream->batch.directory, paths[0]) >=
                           (int)sizeof path) {
        error = fail(why, ERROR_INVALID, "the path of the backup is too long");
    }
    if (error == OK) {
        stream->fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
        if (stream->fd < 0) {
            error = errno == ENOENT ? lacks(source, paths[0], why)
                                    : fail_errno(why, errno, "%s", path);
        }
    }
    if (error != OK) {
        close_stream(&stream->stream);
        return error;
    }
    *out = stream;
    return OK;
}

static enum error blob(struct source *source, const char *repository, const struct digest *digest,
                       uint64_t size, uint64_t offset, struct source_stream **out,
                       struct reason *why)
{
    struct backup_stream *stream;
    enum error error = open_content(self_of(source), digest, offset, &stream, why);

    (void)repository;
    if (error == OK) {
        stream->is_checked = offset == 0;
        stream->digest = *digest;
        stream->size = size;
        if (stream->is_checked) {
            hasher_init(&stream->hasher, digest->algorithm);
        }
        *out = &stream->stream;
    }
    return error;
}

/* --- manifests -------------------------------------------------------------------------------- */

static enum error resolve(struct source *source, const char *repository, const char *reference,
                          struct digest *out, struct reason *why)
{
    struct bytes name = bytes_of_string(repository);
    struct manifest_record manifest;
    struct tag_record tag;
    struct catalog_txn txn;
    enum error error;

    catalog_read(self_of(source)->catalog, &txn);
    if (digest_parse(bytes_of_string(reference), out) == OK) {
        error = catalog_manifest(&txn, name, out, &manifest);
    } else {
        error = catalog_tag(&txn, name, bytes_of_string(reference), &tag);
        if (error == OK) {
            *out = tag.digest;
        }
    }
    catalog_read_end(&txn);
    return error == OK
               ? OK
               : fail(why, ERROR_NOT_FOUND, "the backup has no %s in %s", reference, repository);
}

static enum error read_body(struct backup_stream *stream, struct buffer *out, struct reason *why)
{
    uint8_t *piece = memory_alloc(MANIFEST_SIZE_MAX);
    enum error error = OK;
    size_t n = 1;

    while (error == OK && n > 0) {
        error = read_stream(&stream->stream, piece, MANIFEST_SIZE_MAX, &n, why);
        if (error == OK && n > 0) {
            buffer_append(out, bytes_of(piece, n));
        }
    }
    free(piece);
    return error == OK && buffer_status(out) != OK
               ? fail(why, ERROR_TOO_LARGE, "a manifest of the backup is too large")
               : error;
}

static enum error manifest(struct source *source, const char *repository, const char *reference,
                           struct source_manifest *out, struct reason *why)
{
    struct backup_stream *stream = NULL;
    struct manifest_record record;
    struct catalog_txn txn;
    struct digest found;
    enum error error;

    buffer_init(&out->body, MANIFEST_SIZE_MAX);
    out->is_restored = self_of(source)->tag != NULL;
    error = resolve(source, repository, reference, &out->digest, why);
    if (error == OK) {
        catalog_read(self_of(source)->catalog, &txn);
        if (catalog_manifest(&txn, bytes_of_string(repository), &out->digest, &record) == OK) {
            snprintf(out->media_type, sizeof out->media_type, BYTES_FMT,
                     BYTES_ARG(record.media_type));
        }
        catalog_read_end(&txn);
        error = open_content(self_of(source), &out->digest, 0, &stream, why);
    }
    if (error == OK) {
        error = read_body(stream, &out->body, why);
        close_stream(&stream->stream);
    }
    if (error == OK) {
        digest_of(out->digest.algorithm, buffer_view(&out->body), &found);
        if (!digest_equal(&found, &out->digest)) {
            error = fail(why, ERROR_DIGEST, "the manifest of %s:%s is damaged in the backup",
                         repository, reference);
        }
    }
    return error;
}

/* --- life ------------------------------------------------------------------------------------- */

static void close_source(struct source *source)
{
    free(self_of(source));
}

static const struct source_kind kind = {.repositories = repositories,
                                        .tags = tags,
                                        .images = images,
                                        .resolve = resolve,
                                        .manifest = manifest,
                                        .blob = blob,
                                        .referrers = referrers,
                                        .close = close_source};

struct source *backup_source_new(struct backup_store *store, struct catalog *catalog,
                                 const char *name, const char *tag)
{
    struct backup_source *self = memory_zero(sizeof *self);

    self->source.kind = &kind;
    snprintf(self->source.name, sizeof self->source.name, "%s", name);
    self->store = store;
    self->catalog = catalog;
    self->tag = tag;
    return &self->source;
}
