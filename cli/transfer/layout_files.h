#ifndef CLI_TRANSFER_LAYOUT_FILES_H
#define CLI_TRANSFER_LAYOUT_FILES_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* The files of an OCI image layout, in a directory or in a tar archive, which may be compressed.
 * `caisson image export` adds two files that other tools ignore. Docker archives are presented as
 * layouts, too (docker_archive.h). */

enum layout_name {
    LAYOUT_MARK,     /* "oci-layout" */
    LAYOUT_INDEX,    /* "index.json" */
    LAYOUT_LIST,     /* "caisson-list.json": the images, signed by the cluster (signed_list.h). */
    LAYOUT_LEFT_OUT, /* "caisson-left-out": omitted digests that the other side has, one a line. */
    LAYOUT_NAMES
};

/* Limits of one layout, whose index has to fit into memory. */
constexpr unsigned LAYOUT_IMAGES_MAX = 400000;
constexpr size_t LAYOUT_INDEX_MAX = 256 << 20; /* Bytes of index.json. */

#define LAYOUT_VERSION "{\"imageLayoutVersion\":\"1.0.0\"}"
constexpr int LAYOUT_PATH_MAX = 8 + DIGEST_TEXT_MAX;

struct layout_files;

/* The location of a blob's bytes. Release it with layout_place_close(). */
struct layout_place {
    int descriptor;
    uint64_t offset, size;
    bool is_own; /* The descriptor belongs to this place alone. */
};

typedef void (*layout_visit_blob)(void *data, const struct digest *digest, uint64_t size);

/* Compares digests for sorting, like memcmp(). */
int layout_compare_digests(const struct digest *a, const struct digest *b);
/* The name of a file, such as "index.json". */
const char *layout_file_name(enum layout_name name);
/* "blobs/sha256/..." */
void layout_blob_path(const struct digest *digest, char path[LAYOUT_PATH_MAX]);
/* The digest of such a path; false for any other path. */
bool layout_blob_digest(const char *path, struct digest *out);

/* A location as messages name it: "-" is standard input. */
const char *layout_location_name(const char *location);
/* ERROR_NOT_FOUND: the location does not exist, or is a directory without a layout. Other errors as
 * of spool_archive() and tar_read(). Afterwards, any thread may read. */
enum error layout_files_open(const char *location, struct layout_files **out, struct reason *why);
/* True for a Docker archive, whose manifests were generated here. */
bool layout_files_is_docker(const struct layout_files *files);
void layout_files_close(struct layout_files *files);
bool layout_file_exists(const struct layout_files *files, enum layout_name name);
/* Read a whole file of at most limit bytes. Initializes out, which the caller always releases.
 * ERROR_NOT_FOUND, without a reason: the layout has no such file. */
enum error layout_file_read(const struct layout_files *files, enum layout_name name, size_t limit,
                            struct buffer *out, struct reason *why);
/* ERROR_NOT_FOUND, without a reason: the layout has no such blob. */
enum error layout_blob_find(const struct layout_files *files, const struct digest *digest,
                            struct layout_place *out, struct reason *why);
/* Reads the bytes into out, which must be empty and have a limit of at least place->size. If the
 * file ends early, out is shorter than that. */
enum error layout_place_read(const struct layout_place *place, struct buffer *out,
                             struct reason *why);
void layout_place_close(struct layout_place *place);
/* Visit all existing blobs, in any order. */
enum error layout_blobs_each(const struct layout_files *files, layout_visit_blob visit, void *data,
                             struct reason *why);
/* Visit all digests that the layout omits because the other side has them. ERROR_CORRUPT. */
enum error layout_left_out_each(const struct layout_files *files, layout_visit_blob visit,
                                void *data, struct reason *why);

#endif
