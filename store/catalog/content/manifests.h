#ifndef STORE_CATALOG_CONTENT_MANIFESTS_H
#define STORE_CATALOG_CONTENT_MANIFESTS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/table.h"

/* Manifests of repositories: their records, their references, and the references to them. */

struct command_context;
struct outcome;

constexpr int REFERENCES_MAX = 10000;
/* Platforms are kept only for indexes with at most this many entries, because commands have a size
 * limit. */
constexpr int PLATFORM_ENTRIES_MAX = 1000;
constexpr int PLATFORM_TEXT_MAX = 31;

struct manifest_record {
    uint64_t size;
    struct bytes media_type;
    struct bytes artifact_type; /* Empty: none. */
    struct digest subject;      /* algorithm 0: none. */
    struct bytes annotations;   /* JSON object text, "" when none. */
    struct bytes references;    /* Packed; see REFERENCE_FOR_EACH. */
    /* The time of the entry that added it to the repository. Pushing it again changes nothing;
     * deleting and then pushing it does. */
    uint64_t since_ms;
    /* The user who pushed it then; after promotions, the one who pushed it to the first stage.
     * Empty: the cluster made it. */
    struct bytes pusher;
    struct bytes origin; /* The job that pushed it then, packed (store/catalog/origins.h). */
};

enum reference_kind : uint8_t { REFERENCE_CONFIG, REFERENCE_LAYER, REFERENCE_MANIFEST };

/* A descriptor in a manifest. An index's children are REFERENCE_MANIFEST if their media type is a
 * manifest's, otherwise REFERENCE_LAYER. external: a foreign layer, which need not be pushed. */
struct reference {
    enum reference_kind kind;
    struct digest digest;
    uint64_t size;
    bool external;
    /* The platform of an index's child in the index, "linux/arm64/v8"; "": none, or a longer
     * one. */
    char platform[PLATFORM_TEXT_MAX + 1];
    /* A hash of the descriptor's annotations; 0: none. Signatures are layers with the same digest
     * that differ only in these. Some have the hash of a type instead: see artifact_kind.h. */
    uint64_t note;
    /* The media type is that of a container image's config or layer. */
    bool is_runnable;
};

/* Stored instead of annotations that are too large; not a JSON object. */
#define ANNOTATIONS_LEFT_OUT "[]"

/* A manifest made by a node, not by a client. holders and as_of_ms are as for manifest.put. */
struct made_manifest {
    struct digest digest;
    struct manifest_record facts;
    uint64_t holders[HOLDERS_MAX], as_of_ms;
    size_t n_holders;
};

/* The record of a manifest in the repository. */
enum error catalog_manifest(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest, struct manifest_record *out);

/* All manifests of the repository, by digest. */
#define MANIFEST_FOR_EACH(digest, manifest, txn, repository)                                       \
    PAIR_FOR_EACH (digest, manifest, repository_rows(txn, TABLE_REPOSITORY_MANIFESTS, repository), \
                   manifest_record_next)
/* Those from a digest on (algorithm 0: all). The repository's name must be valid. */
#define MANIFEST_FOR_EACH_FROM(digest, manifest, txn, repository, from)                            \
    PAIR_FOR_EACH (digest, manifest, manifest_cursor(txn, repository, from), manifest_record_next)
struct table_cursor manifest_cursor(struct catalog_txn *txn, struct bytes repository,
                                    const struct digest *from);
/* Those whose subject is this digest; subject NULL: all that have a subject, by subject. */
#define REFERRER_FOR_EACH(digest, manifest, txn, repository, subject)                              \
    PAIR_FOR_EACH (digest, manifest, referrer_cursor(txn, repository, subject),                    \
                   manifest_record_next)
struct table_cursor referrer_cursor(struct catalog_txn *txn, struct bytes repository,
                                    const struct digest *subject);
bool manifest_record_next(struct table_cursor *cursor, struct digest *digest,
                          struct manifest_record *out);

/* The descriptors in a manifest, in their order. They must have passed references_check(), as
 * those of the catalog's records have; otherwise the node stops. */
#define REFERENCE_FOR_EACH(reference, manifest)                                                    \
    PACKED_FOR_EACH (reference, (manifest)->references, reference_next)
bool reference_next(struct unpacker *in, struct reference *out);

/* The note of a descriptor with these annotations, a JSON object written by json_write(). */
uint64_t reference_note(struct bytes annotations);
/* Can a container engine run it: does it have an image's config and at least one image layer?
 * Signatures and BuildKit's attestations have such a config, but other layers. */
bool manifest_is_runnable(const struct manifest_record *manifest);
/* Does a manifest of the repository name the digest (as a child, a config or a layer)? */
bool catalog_is_referred(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest);

/* --- for promotion/, inside its own apply ----------------------------------------------------- */
/* Put content into a repository, ignoring its write rule; catalog_force_tag()
 * (store/catalog/content/tags.h) sets a tag in the same way. Idempotent. Skips content that the
 * registry does not have (foreign layers, gaps of a sparse manifest): promotion/ must check that a
 * closure is complete. catalog_force_manifest() does not link the manifest's references. */
void catalog_force_link(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest, uint64_t time_ms);
void catalog_force_manifest(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest, const struct command_context *context,
                            struct bytes source_repository);

/* The same for a manifest made by a node. False: the outcome has failed. */
bool catalog_force_put(const struct command_context *context, struct bytes repository,
                       const struct made_manifest *made, struct outcome *outcome);
/* Pack references for commands and records. */
void references_pack(struct buffer *out, const struct reference *references, size_t n);

/* Put a manifest into the repository. facts: derived from its bytes and media type, with packed
 * references. */
void manifest_make(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                   const struct manifest_record *facts, uint64_t time_ms);

/* Remove a manifest, which must exist, from the repository, with its referrer record but not its
 * tags. */
void manifest_remove(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);
/* The facts that follow from an existing manifest and out->media_type. */
void manifest_facts(struct catalog_txn *txn, const struct digest *digest,
                    struct manifest_record *out);
/* Forget the facts of dropped content. */
void facts_forget(struct catalog_txn *txn, const struct digest *digest);
/* Check that packed references decode, and are at most REFERENCES_MAX. */
enum error references_check(struct bytes packed);

#endif
