#ifndef CLI_TRANSFER_LAYOUT_H
#define CLI_TRANSFER_LAYOUT_H

#include "base/bytes.h"
#include "base/error.h"

/* OCI image layouts as a source of `caisson image import`: those of `caisson export`, with a list
 * signed by a cluster, and those of skopeo, podman, crane, oras, docker, containerd, buildx and
 * cosign.
 *
 * An image's name is in the annotation org.opencontainers.image.ref.name:
 *
 * dev/web:1.0               the repository dev/web
 * dev/web@sha256:...        the same, without a tag
 * 1.0                       a tag in the repository "", which the user has to name
 * none                      an image of that repository; "latest" if it is the only one
 *
 * Docker has the full name in io.containerd.image.name. Without a signed list, a registry's host at
 * the start of a name is removed, such as "docker.io/" or "localhost/". */

struct digest;
struct layout;
struct manifest;
struct signed_key;
struct source;
struct source_options;

/* A source_open (cli/transfer/source.h). ERROR_UNSUPPORTED: the location is neither a file nor
 * a directory with an index.json. */
enum error layout_open(const struct source_options *given, struct source **out, struct reason *why);
/* Accept lists signed with this key, too, unless the user named another key. Call it before the
 * source's check(). */
void layout_trust(struct source *source, const struct signed_key *key);
/* Does it have a signed list? False for other kinds of sources. */
bool layout_is_signed(const struct source *source);

/* --- for the other layout files --------------------------------------------------------------- */

/* Read a manifest and compare it with its digest. Initializes out, which the caller always
 * releases. ERROR_NOT_FOUND, without a reason. */
enum error layout_read_manifest(const struct layout *layout, const struct digest *digest,
                                struct buffer *out, struct reason *why);
/* Read and parse a manifest, which the caller releases after OK. ERROR_CORRUPT: it is missing. */
enum error layout_parse_manifest(const struct layout *layout, const struct digest *digest,
                                 struct manifest *out, struct reason *why);

#endif
