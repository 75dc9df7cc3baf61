#ifndef TESTS_LIB_CATALOG_FIXTURE_H
#define TESTS_LIB_CATALOG_FIXTURE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/test.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* A catalog in a temporary directory, and commands that are applied to it one entry at a time. */

constexpr int FIXTURE_ROWS_MAX = 256;

struct catalog_fixture {
    char directory[64];
    const struct command_row *rows[FIXTURE_ROWS_MAX];
    size_t n_rows;
    struct catalog *catalog;
    uint64_t index, time_ms;
    uint64_t ids; /* Command ids count up. */
    /* Results of the last command. */
    struct buffer result_bytes;
    struct command_result result;
    bool is_followed; /* Another entry follows: readers see neither yet. */
};

/* Add kinds of commands for the next fixture_open(). The rows are borrowed. */
void fixture_add_rows(struct catalog_fixture *fixture, const struct command_row *rows, size_t n);

/* Open the catalog in the fixture's directory, as after a restart. */
void fixture_open(struct catalog_fixture *fixture);

/* Open an empty catalog that knows the commands of store/. */
void fixture_init(struct catalog_fixture *fixture);

/* Close the catalog and remove its directory. */
void fixture_release(struct catalog_fixture *fixture);

/* A command id that was not used yet. */
struct command_id fixture_id(struct catalog_fixture *fixture);

/* Apply one command as one entry; releases the command. */
enum error fixture_apply(struct catalog_fixture *fixture, struct buffer *command);

/* Short for bytes_of_string(). */
struct bytes text_of(const char *text);

/* Its SHA-256 digest. */
struct digest digest_of_text(const char *text);

/* Start a command for fixture_apply(). */
struct buffer fixture_command(void);

/* Commit a blob with this content and the holders {1, 2}, and link it into the repository. */
enum error fixture_blob(struct catalog_fixture *fixture, const char *repository,
                        const char *content);

#define IMAGE_TYPE "application/vnd.oci.image.manifest.v1+json"
#define INDEX_TYPE "application/vnd.oci.image.index.v1+json"

/* A manifest whose text is content; tag NULL: none. */
struct manifest_put fixture_put_of(const char *repository, const char *content);

/* Apply the push of a manifest, as the user "ci". */
enum error fixture_put(struct catalog_fixture *fixture, const struct manifest_put *put);

/* Push an image with a config and a layer, with a tag unless that is NULL. */
struct digest fixture_image(struct catalog_fixture *fixture, const char *repository,
                            const char *name, const char *tag);

/* Store a user. If salt and hash are missing, it gets some. */
enum error fixture_put_user(struct catalog_fixture *fixture, const struct user_record *user);

/* Raise the cluster's feature level to that of a newly announced member. */
void fixture_set_level(struct catalog_fixture *fixture, unsigned level);

/* Check that the catalog's running hash matches its records, and return it. */
void fixture_hash(struct catalog_fixture *fixture, char text[65]);

/* Flip a bit in the catalog's file, as a bad disk would. at points into a key or a value that a
 * reader has borrowed; bit is from 0 to 7. */
void fixture_flip_bit(const uint8_t *at, unsigned bit);

/* Delete a manifest, as the user "cleaner". */
enum error fixture_delete_manifest(struct catalog_fixture *fixture, const char *repository,
                                   const struct digest *digest);

/* Unlink the blob with this content, as the user "cleaner". */
enum error fixture_unlink(struct catalog_fixture *fixture, const char *repository,
                          const char *content);

/* The digest of a tag. */
enum error fixture_tag(struct catalog_fixture *fixture, const char *repository, const char *tag,
                       struct digest *out);

/* OK: the manifest exists. */
enum error fixture_manifest(struct catalog_fixture *fixture, const char *repository,
                            const struct digest *digest);

/* Check the hash, then release the fixture. */
void fixture_end(struct catalog_fixture *fixture);

#endif
