#ifndef CLI_TRANSFER_TARGET_H
#define CLI_TRANSFER_TARGET_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "cli/client.h"
#include "cli/transfer/source.h"

#include <stdint.h>

/* The cluster that receives the images, through the same routes as for any client. Thread-safe. */

struct endpoint;
struct progress_item;
struct target;

/* Connects with the client's server and login, and checks both. Errors of endpoint_ask() and
 * endpoint_refused(). */
enum error target_open(const struct cli_client *client, struct target **out, struct reason *why);
void target_close(struct target *target);
/* The connection, owned by the target. */
struct endpoint *target_endpoint(const struct target *target);
/* For dry runs: while is_on, all that would write succeeds without a request. Not thread-safe. */
void target_pretend(struct target *target, bool is_on);
bool target_pretends(const struct target *target);

/* From now on, let the cluster adopt layers that are in its bucket already, and send only the
 * others. Not thread-safe. ERROR_NOT_FOUND: it has no bucket; ERROR_DENIED. */
enum error target_adopt_layers(struct target *target, struct reason *why);
struct target_adoption {
    uint64_t n, bytes;
    uint64_t n_absent; /* Layers that were large enough, but not in the bucket. */
};
struct target_adoption target_adopted(const struct target *target);

struct target_image {
    struct digest digest; /* Algorithm 0: there is none. */
    bool is_whole;        /* With all its platforms and layers. */
};

/* All reads are answered by what the cluster stores, never by the registry behind a remote. */

/* Look for a tag or a digest. OK also if there is none. *out is set in any case. */
enum error target_find(struct target *target, const char *repository, const char *reference,
                       struct target_image *out, struct reason *why);
/* The digest of a tag; for a digest, check that it exists. ERROR_NOT_FOUND. */
enum error target_resolve(struct target *target, const char *repository, const char *reference,
                          struct digest *out, struct reason *why);
/* Append the body of a manifest to out. ERROR_NOT_FOUND. */
enum error target_manifest(struct target *target, const char *repository,
                           const struct digest *digest, struct buffer *out, struct reason *why);
/* True if the manifest exists and its content can be read; appends the body to out. Does not wait
 * for nodes that may have it. */
bool target_can_read(struct target *target, const char *repository, const struct digest *digest,
                     struct buffer *out);

struct target_blob {
    const char *repository; /* In the cluster. */
    struct source *source;
    const char *source_repository;
    struct digest digest;
    uint64_t size;
    struct progress_item *progress; /* NULL: none. */
};

/* Bring the blob into the repository, by adoption, by a mount from another repository, or else from
 * the source. *sent: bytes that had to be sent. Resumes after short failures. */
enum error target_put_blob(struct target *target, const struct target_blob *blob, uint64_t *sent,
                           struct reason *why);

/* Send the bytes of a blob or manifest that the cluster knows, once, without linking it to any
 * repository. Borrows the stream. ERROR_DIGEST: they are other bytes; ERROR_NOT_FOUND: the cluster
 * does not know the content; ERROR_DENIED: only administrators may; ERROR_FULL. */
enum error target_repair(struct target *target, const struct digest *digest, uint64_t size,
                         struct source_stream *stream, struct reason *why);
/* From now on, if a repository refuses a push of content that it has lost, as a promotion-only one
 * does, try target_repair(). Not thread-safe. */
void target_allow_repairs(struct target *target);

/* expect: the tag's current digest; algorithm 0: the tag must not exist; NULL: any. ERROR_CONFLICT:
 * the tag has another digest. */
enum error target_put_manifest(struct target *target, const char *repository, const char *reference,
                               const struct source_manifest *manifest, const struct digest *expect,
                               struct reason *why);

/* Remove a tag, or by its digest a manifest with its tags, if it still exists. */
void target_remove(struct target *target, const char *repository, const char *reference);

#endif
