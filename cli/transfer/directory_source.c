#include "cli/transfer/directory_source.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/http/exchange.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

/* docker/registry/v2/
 *   repositories/NAME/_manifests/tags/TAG/current/link     "sha256:..."
 *   repositories/NAME/_manifests/revisions/sha256/HEX/link
 *   blobs/sha256/HE/HEX/data */

constexpr int LINK_MAX_SIZE = 256;
constexpr int DEPTH_MAX = 32;
constexpr unsigned COPY_MS = 3600000; /* No copy takes longer for the tags of one repository. */

struct directory_source {
    struct source source;
    char root[PATH_MAX]; /* .../v2 */
    uv_mutex_t lock;     /* For adding to referrers, whose members never change. */
    json_t *referrers;   /* By repository: what struct subject_walk has found. */
};

static struct directory_source *self_of(struct source *source)
{
    return container_of(source, struct directory_source, source);
}

static bool is_directory(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

/* ERROR_NOT_FOUND; other failures have a reason with the path. */
static enum error open_file(const char *path, int *fd, struct reason *why)
{
    *fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (*fd >= 0) {
        return OK;
    }
    return errno == ENOENT || errno == ENOTDIR
               ? fail(why, ERROR_NOT_FOUND, "%.400s does not exist", path)
               : fail_errno(why, errno, "cannot read %.400s", path);
}

/* Read a whole small file. */
static enum error read_file(const char *path, struct buffer *out, struct reason *why)
{
    char piece[16384];
    ssize_t n = 1;
    int fd;
    enum error error = open_file(path, &fd, why);

    if (error != OK) {
        return error;
    }
    while (n > 0 && buffer_status(out) == OK) {
        n = read(fd, piece, sizeof piece);
        if (n > 0) {
            buffer_append(out, bytes_of(piece, (size_t)n));
        }
    }
    error = n < 0 ? fail_errno(why, errno, "cannot read %.400s", path)
            : buffer_status(out) != OK
                ? fail(why, ERROR_TOO_LARGE, "%.400s exceeds the size limit for manifests", path)
                : OK;
    close(fd);
    return error;
}

static enum error read_link(const char *path, struct digest *out, struct reason *why)
{
    struct buffer link;
    enum error error;

    buffer_init(&link, LINK_MAX_SIZE);
    error = read_file(path, &link, why);
    while (link.size > 0 && link.data[link.size - 1] == '\n') {
        link.size--;
    }
    if (error == OK && digest_parse(buffer_view(&link), out) != OK) {
        error = fail(why, ERROR_CORRUPT, "%.400s holds no digest", path);
    }
    buffer_release(&link);
    return error;
}

/* Call visit with the name of each directory in path, or link to one, in the file system's order.
 */
static enum error each_directory(const char *path, source_visit visit, void *data,
                                 struct reason *why)
{
    DIR *directory = opendir(path);
    struct dirent *entry;
    bool goes_on = true;
    enum error error;

    if (directory == NULL) {
        return errno == ENOENT || errno == ENOTDIR
                   ? OK
                   : fail_errno(why, errno, "cannot read %.400s", path);
    }
    for (errno = 0; goes_on && (entry = readdir(directory)) != NULL; errno = 0) {
        if (entry->d_name[0] != '.' &&
            (entry->d_type == DT_DIR || entry->d_type == DT_LNK || entry->d_type == DT_UNKNOWN)) {
            goes_on = visit(data, entry->d_name);
        }
    }
    error = errno != 0 ? fail_errno(why, errno, "cannot read %.400s", path) : OK;
    closedir(directory);
    return error;
}

/* --- lists ------------------------------------------------------------------------------------ */

struct tree {
    const char *root;
    const char *name; /* "team/app"; "" at the top level. */
    unsigned depth;
    source_visit visit;
    void *data;
    enum error error;
    struct reason *why;
    bool is_over;
};

static bool visit_part(void *data, const char *part)
{
    struct tree *above = data;
    char path[PATH_MAX + 512], name[PATH_MAX];
    struct tree tree = *above;
    int size =
        snprintf(name, sizeof name, "%s%s%s", above->name, above->name[0] != '\0' ? "/" : "", part);

    if (part[0] == '_') {
        return true;
    }
    if (tree.depth >= DEPTH_MAX || size >= NAME_MAX * 4) {
        above->error = fail(tree.why, ERROR_TOO_LARGE,
                            "%.200s is too deep for a repository: is there a loop of links?", name);
        return false;
    }
    tree.name = name;
    tree.depth++;
    snprintf(path, sizeof path, "%s/repositories/%s/_manifests", tree.root, name);
    if (is_directory(path)) {
        tree.is_over = !tree.visit(tree.data, name);
    }
    path[strlen(path) - strlen("/_manifests")] = '\0';
    if (!tree.is_over && tree.error == OK) {
        enum error error = each_directory(path, visit_part, &tree, tree.why);

        tree.error = tree.error != OK ? tree.error : error;
    }
    above->error = tree.error;
    above->is_over = tree.is_over;
    return !tree.is_over && tree.error == OK;
}

static enum error repositories(struct source *source, source_visit visit, void *data,
                               struct reason *why)
{
    struct directory_source *self = self_of(source);
    struct tree tree = {.root = self->root, .name = "", .visit = visit, .data = data, .why = why};
    char path[PATH_MAX + 16];
    enum error error;

    snprintf(path, sizeof path, "%s/repositories", self->root);
    error = each_directory(path, visit_part, &tree, why);
    return tree.error != OK ? tree.error : error;
}

/* A deleted tag may leave an empty directory, without a link. */
struct tag_walk {
    struct source *source;
    const char *repository;
    source_visit visit;
    void *data;
};

static enum error resolve(struct source *source, const char *repository, const char *reference,
                          struct digest *out, struct reason *why);

static bool visit_tag(void *data, const char *tag)
{
    struct tag_walk *walk = data;
    struct digest digest;

    return resolve(walk->source, walk->repository, tag, &digest, NULL) == ERROR_NOT_FOUND ||
           walk->visit(walk->data, tag);
}

static enum error tags(struct source *source, const char *repository, source_visit visit,
                       void *data, struct reason *why)
{
    struct tag_walk walk = {source, repository, visit, data};
    char path[PATH_MAX + 512];

    snprintf(path, sizeof path, "%s/repositories/%s/_manifests/tags", self_of(source)->root,
             repository);
    return each_directory(path, visit_tag, &walk, why);
}

/* --- images and their times ------------------------------------------------------------------- */

/* The times of the links of one kind: of tags, or of revisions. */
struct span {
    size_t n;
    uint64_t first_ms, last_ms;
};

struct image_walk {
    struct directory_source *self;
    const char *repository;
    const char *algorithm;    /* The algorithm of the visited revisions; NULL: visit tags. */
    source_image_visit visit; /* NULL: only note the times. */
    void *data;
    struct span tags, revisions;
    bool has_times, is_over;
    enum error error;
    struct reason *why;
};

static uint64_t milliseconds(const struct timespec *time)
{
    return time->tv_sec < 0 ? 0 : (uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_nsec / 1000000;
}

static void note_time(struct image_walk *walk, const struct stat *status)
{
    struct span *span = walk->algorithm != NULL ? &walk->revisions : &walk->tags;
    uint64_t ms = milliseconds(&status->st_mtim);

    span->first_ms = span->n == 0 || ms < span->first_ms ? ms : span->first_ms;
    span->last_ms = ms > span->last_ms ? ms : span->last_ms;
    span->n++;
}

/* A push writes the link of a revision and then that of its tag, so the two kinds alternate. A copy
 * that drops the times, such as `cp -r`, writes one folder after the other, in any order of images:
 * with its times, a retention rule would remove the wrong ones. */
static bool are_times_of_pushes(const struct image_walk *walk)
{
    return walk->tags.last_ms - walk->tags.first_ms > COPY_MS ||
           (walk->tags.first_ms < walk->revisions.last_ms &&
            walk->revisions.first_ms < walk->tags.last_ms);
}

static bool visit_link(void *data, const char *name)
{
    struct image_walk *walk = data;
    struct source_image image = {.tag = walk->algorithm == NULL ? name : NULL};
    char path[PATH_MAX + 1024];
    struct stat status;

    snprintf(path, sizeof path, "%s/repositories/%s/_manifests/%s%s/%s/%slink", walk->self->root,
             walk->repository, image.tag != NULL ? "tags" : "revisions/",
             image.tag != NULL ? "" : walk->algorithm, name, image.tag != NULL ? "current/" : "");
    if (lstat(path, &status) != 0) { /* A deletion leaves the directory. */
        walk->error = errno == ENOENT || errno == ENOTDIR
                          ? OK
                          : fail_errno(walk->why, errno, "cannot read %.400s", path);
    } else if (walk->visit == NULL) {
        note_time(walk, &status);
    } else {
        enum error error = read_link(path, &image.digest, walk->why);

        image.pushed_ms = walk->has_times ? milliseconds(&status.st_mtim) : 0;
        walk->is_over = error == OK && !walk->visit(walk->data, &image);
        /* A damaged tag fails when it is copied. */
        walk->error = image.tag != NULL || error == ERROR_NOT_FOUND ? OK : error;
    }
    return walk->error == OK && !walk->is_over;
}

static enum error walk_links(struct image_walk *walk)
{
    static const char *const algorithms[] = {NULL, "sha256", "sha512"};
    char path[PATH_MAX + 512];
    enum error error = OK;

    for (size_t i = 0; i < 3 && error == OK && !walk->is_over; i++) {
        walk->algorithm = algorithms[i];
        snprintf(path, sizeof path, "%s/repositories/%s/_manifests/%s%s", walk->self->root,
                 walk->repository, i == 0 ? "tags" : "revisions/", i == 0 ? "" : algorithms[i]);
        error = each_directory(path, visit_link, walk, walk->why);
        error = error != OK ? error : walk->error;
    }
    return error;
}

static enum error images(struct source *source, const char *repository, source_image_visit visit,
                         void *data, struct reason *why)
{
    struct image_walk walk = {.self = self_of(source), .repository = repository, .why = why};
    enum error error = walk_links(&walk);

    walk.has_times = are_times_of_pushes(&walk);
    walk.visit = visit;
    walk.data = data;
    return error == OK ? walk_links(&walk) : error;
}

/* --- content ---------------------------------------------------------------------------------- */

static void blob_path(const struct directory_source *self, const struct digest *digest,
                      char path[PATH_MAX + 512])
{
    char hex[DIGEST_HEX_MAX];

    digest_format_hex(digest, hex);
    snprintf(path, PATH_MAX + 512, "%s/blobs/%s/%.2s/%s/data", self->root,
             digest_algorithm_name(digest->algorithm), hex, hex);
}

static enum error resolve(struct source *source, const char *repository, const char *reference,
                          struct digest *out, struct reason *why)
{
    struct directory_source *self = self_of(source);
    char path[PATH_MAX + 1024], hex[DIGEST_HEX_MAX];

    if (digest_parse(bytes_of_string(reference), out) == OK) {
        digest_format_hex(out, hex);
        snprintf(path, sizeof path, "%s/repositories/%s/_manifests/revisions/%s/%s/link",
                 self->root, repository, digest_algorithm_name(out->algorithm), hex);
    } else {
        snprintf(path, sizeof path, "%s/repositories/%s/_manifests/tags/%s/current/link",
                 self->root, repository, reference);
    }
    return read_link(path, out, why);
}

static enum error manifest(struct source *source, const char *repository, const char *reference,
                           struct source_manifest *out, struct reason *why)
{
    char path[PATH_MAX + 512];
    struct digest asked;
    enum error error;

    buffer_init(&out->body, MANIFEST_SIZE_MAX);
    out->media_type[0] = '\0';
    error = resolve(source, repository, reference, &asked, why);
    if (error == OK) {
        blob_path(self_of(source), &asked, path);
        error = read_file(path, &out->body, why);
    }
    if (error != OK) {
        return error;
    }
    digest_of(asked.algorithm, buffer_view(&out->body), &out->digest);
    return digest_equal(&asked, &out->digest)
               ? OK
               : fail(why, ERROR_CORRUPT, "%.400s is damaged: it does not match its digest", path);
}

struct file_stream {
    struct source_stream stream;
    int fd;
};

static enum error read_stream(struct source_stream *stream, void *data, size_t size, size_t *n,
                              struct reason *why)
{
    struct file_stream *file = container_of(stream, struct file_stream, stream);
    ssize_t got = read(file->fd, data, size);

    *n = got > 0 ? (size_t)got : 0;
    return got >= 0 ? OK : fail_errno(why, errno, "cannot read a blob");
}

static void close_stream(struct source_stream *stream)
{
    struct file_stream *file = container_of(stream, struct file_stream, stream);

    close(file->fd);
    free(file);
}

static enum error blob(struct source *source, const char *repository, const struct digest *digest,
                       uint64_t size, uint64_t offset, struct source_stream **out,
                       struct reason *why)
{
    char path[PATH_MAX + 512];
    struct file_stream *file;
    struct stat status;
    enum error error;
    int fd;

    (void)repository;
    blob_path(self_of(source), digest, path);
    error = open_file(path, &fd, why);
    if (error != OK) {
        return error;
    }
    if (fstat(fd, &status) != 0 || (uint64_t)status.st_size != size ||
        lseek(fd, (off_t)offset, SEEK_SET) < 0) {
        close(fd);
        return fail(why, ERROR_CORRUPT, "%.400s does not have the size that its manifest specifies",
                    path);
    }
    posix_fadvise(fd, 0, 0, POSIX_FADV_SEQUENTIAL);
    file = memory_alloc(sizeof *file);
    *file = (struct file_stream){{read_stream, close_stream}, fd};
    *out = &file->stream;
    return OK;
}

/* --- referrers -------------------------------------------------------------------------------- */

struct subject_walk {
    struct source *source;
    const char *repository;
    json_t *found; /* Digest of a subject: [digest of a referrer, ...] */
};

/* A manifest that cannot be read fails when it is copied. */
static bool note_subject(void *data, const struct source_image *image)
{
    struct subject_walk *walk = data;
    struct source_manifest read = {};
    char digest[DIGEST_TEXT_MAX];
    const char *subject = NULL;
    json_t *root = NULL;

    digest_format(&image->digest, digest);
    if (image->tag == NULL && manifest(walk->source, walk->repository, digest, &read, NULL) == OK &&
        json_parse(buffer_view(&read.body), MANIFEST_SIZE_MAX, &root, NULL) == OK) {
        subject = json_member_string(json_object_get(root, "subject"), "digest");
    }
    if (subject != NULL) {
        if (json_object_get(walk->found, subject) == NULL) {
            json_object_set_new(walk->found, subject, json_array());
        }
        json_array_append_new(json_object_get(walk->found, subject), json_string(digest));
    }
    json_decref(root);
    buffer_release(&read.body);
    return true;
}

/* Such a registry keeps no lists of referrers, and not all clients write the tag that stands for
 * one. So the manifests of a repository are read, once. */
static enum error referrers(struct source *source, const char *repository,
                            const struct digest *subject, source_visit visit, void *data,
                            struct reason *why)
{
    struct directory_source *self = self_of(source);
    struct subject_walk walk = {source, repository, NULL};
    char text[DIGEST_TEXT_MAX];
    enum error error = OK;
    json_t *list;

    digest_format(subject, text);
    uv_mutex_lock(&self->lock);
    if (json_object_get(self->referrers, repository) == NULL) {
        walk.found = json_object();
        error = images(source, repository, note_subject, &walk, why);
        if (error == OK) {
            json_object_set_nocheck(self->referrers, repository, walk.found);
        }
        json_decref(walk.found);
    }
    list = json_object_get(json_object_get(self->referrers, repository), text);
    uv_mutex_unlock(&self->lock);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!visit(data, json_string_value(json_array_get(list, i)))) {
            break;
        }
    }
    return error;
}

/* --- life ------------------------------------------------------------------------------------- */

static void close_source(struct source *source)
{
    struct directory_source *self = self_of(source);

    json_decref(self->referrers);
    uv_mutex_destroy(&self->lock);
    free(self);
}

/* Find the directory at or below location that contains repositories/ and blobs/. */
static bool find_root(const char *location, char root[PATH_MAX])
{
    static const char *const ends[] = {"", "/v2", "/registry/v2", "/docker/registry/v2"};
    char path[PATH_MAX + 32];
    size_t size = strlen(location);

    while (size > 1 && location[size - 1] == '/') {
        size--;
    }
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        int n = snprintf(root, PATH_MAX, "%.*s%s", (int)size, location, ends[i]);

        snprintf(path, sizeof path, "%s/repositories", root);
        if (n > 0 && n < PATH_MAX && is_directory(path)) {
            return true;
        }
    }
    return false;
}

enum error directory_source_open(const struct source_options *given, struct source **out,
                                 struct reason *)
{
    static const struct source_kind kind = {.repositories = repositories,
                                            .tags = tags,
                                            .images = images,
                                            .resolve = resolve,
                                            .manifest = manifest,
                                            .blob = blob,
                                            .referrers = referrers,
                                            .close = close_source};
    struct directory_source *self;
    char root[PATH_MAX];

    if (strlen(given->location) > PATH_MAX / 2 || !find_root(given->location, root)) {
        return ERROR_UNSUPPORTED;
    }
    self = memory_zero(sizeof *self);
    self->source.kind = &kind;
    self->referrers = json_object();
    CHECK(uv_mutex_init(&self->lock) == 0);
    snprintf(self->source.name, sizeof self->source.name, "%.500s", given->location);
    memcpy(self->root, root, sizeof root);
    *out = &self->source;
    return OK;
}
