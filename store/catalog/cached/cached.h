#ifndef STORE_CATALOG_CACHED_CACHED_H
#define STORE_CATALOG_CACHED_CACHED_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Content of a remote, from its upstream. Manifests in its repositories may be incomplete: an index
 * may have only the one platform that was pulled. The rest may follow later, or never.
 *
 * Each command belongs to one repository of a remote; ERROR_NOT_FOUND: no remote owns it (any
 * more), so content that was fetched meanwhile is not stored. */

struct command_id;
struct made_manifest;

constexpr unsigned REMOTE_MANIFESTS_MAX = 64;
constexpr unsigned REMOTE_TAGS_MAX = 64;
constexpr unsigned REMOTE_BLOBS_MAX = 1000;
constexpr unsigned REMOTE_LISTED_MAX = 256;

/* A config or layer that is here now. */
struct cached_blob {
    struct digest digest;
    uint64_t size;
    const uint64_t *holders; /* Nodes that have stored it durably, as of the entry's as_of_ms. */
    size_t n_holders;        /* 0: another repository of the same remote has it already. */
};

struct cached_tag {
    struct bytes name;
    struct digest digest;
};

/* One entry for all parts of an image that have arrived; any list may be empty. */
struct cached_image {
    struct bytes repository;
    const struct made_manifest *manifests; /* Children before indexes, or not at all. Each with its
                                              own holders and as_of_ms. */
    size_t n_manifests;
    const struct cached_tag *tags; /* On manifests of the repository, including those above. */
    size_t n_tags;
    const struct cached_blob *blobs; /* Skipped if no manifest of the repository names them. */
    size_t n_blobs;
    uint64_t as_of_ms; /* When the blobs' holders were known to have them, as for blob.commit. */
};

/* Store an image. ERROR_DENIED: a digest is blocked (blocked.h), or a quota has no room even after
 * evicting all unused images of remotes: then the image may be served, but is not stored.
 * ERROR_CONFLICT: the remote is frozen, and one of the tags names another image. The entry takes
 * effect as a whole or not at all. */
void command_remote_manifest(struct buffer *out, const struct command_id *id, struct bytes actor,
                             const struct cached_image *image);

/* The upstream's answer about a tag that is here. */
struct cached_tag_update {
    struct bytes repository, tag;
    struct digest digest; /* The tag's manifest, which is here; algorithm 0: the tag is gone. */
    /* For a tag that is gone: since this time, by the node that asked. The tag stays, and is listed
     * as gone. 0: remove the tag, because it has been gone for as long as the settings allow. */
    uint64_t gone_ms;
};

/* ERROR_MANIFEST_UNKNOWN: the manifest or the tag is not here. ERROR_CONFLICT: frozen.
 * ERROR_DENIED: blocked. */
void command_remote_tag(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct cached_tag_update *news);

/* A cached tag, and whether the upstream's tag list has it. */
struct listed_tag {
    struct bytes name;
    bool is_listed;
};

/* Lists or unlists at most REMOTE_LISTED_MAX tags (store/catalog/content/unlisted_tags.h), and
 * skips those that are not here. Needs LEVEL_12. ERROR_CONFLICT: the remote is frozen. */
void command_remote_listed(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes repository, const struct listed_tag *tags, size_t n);

/* The time since when the upstream no longer has the tag; 0: it has it, as far as is known. */
uint64_t catalog_tag_gone(struct catalog_txn *txn, struct bytes repository, struct bytes tag);

struct gone_tag {
    struct bytes repository, tag;
    uint64_t gone_ms;
};
/* Tags of the remote that are gone from its upstream, after this one (NULL, or its repository
 * empty: from the start). */
#define GONE_TAG_FOR_EACH(gone, txn, remote, after)                                                \
    RECORD_FOR_EACH (gone, gone_tag_cursor(txn, remote, after), gone_tag_next)
struct table_cursor gone_tag_cursor(struct catalog_txn *txn, struct bytes remote,
                                    const struct gone_tag *after);
bool gone_tag_next(struct table_cursor *cursor, struct gone_tag *out);

/* Does a repository of the remote have the content, as a blob or a manifest? Only then may another
 * one of its repositories link it without a download. */
bool catalog_remote_has(struct catalog_txn *txn, struct bytes remote, const struct digest *digest);

#endif
