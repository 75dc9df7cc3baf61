#ifndef STORE_CATALOG_REPOSITORIES_MANIFEST_COMMANDS_H
#define STORE_CATALOG_REPOSITORIES_MANIFEST_COMMANDS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/content/tags.h"

/* Encoders of the commands on manifests and tags; their bodies are documented in
 * store/catalog/repositories/manifest_commands.c. */

struct catalog;
struct command_id;
struct command_result;
struct reference;

/* Stored in the log. */
enum tag_condition : uint8_t {
    CONDITION_NONE,
    CONDITION_ABSENT, /* If-None-Match: * */
    CONDITION_MATCH   /* If-Match: expected */
};

struct manifest_put {
    struct bytes repository;
    struct digest digest;
    uint64_t size;
    struct bytes media_type, artifact_type, annotations;
    struct digest subject;
    const struct reference *references;
    size_t n_references;
    const struct bytes *tags; /* All set by the same entry. */
    size_t n_tags;
    const uint64_t *holders;
    size_t n_holders;
    uint64_t as_of_ms;            /* As for blob.commit. */
    bool allow_missing;           /* Sparse: referenced content may be missing. */
    enum tag_condition condition; /* On the one tag. */
    struct digest expected;
    struct tag_date date; /* The date for the tags of a copied image. It needs LEVEL_7. */
    /* Instead of holders and as_of_ms: store/catalog/content/unfiled.h. */
    struct bytes content;
};
/* manifest.delete removes a manifest with its tags, but at most this many, so that one command does
 * not hold up all others. If there are more (manifest_delete_has_more()), the manifest stays with
 * those, and the command must be sent again. So no reader ever sees a tag without its manifest, and
 * an interrupted deletion can be repeated. */
constexpr unsigned MANIFEST_DELETE_TAGS = 1000;

/* The cost of applying the command, as the size of a plain command with the same cost (struct
 * machine, raft/consensus.h). From any thread. */
size_t command_cost(struct catalog *catalog, struct bytes command);

void command_manifest_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct manifest_put *put);
void command_manifest_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes repository, const struct digest *digest);
/* The same from LEVEL_10 on, but it fails with ERROR_CONFLICT unless untagged_since() is
 * still since_ms. */
void command_manifest_delete_untagged(struct buffer *out, const struct command_id *id,
                                      struct bytes actor, struct bytes repository,
                                      const struct digest *digest, uint64_t since_ms);
bool manifest_delete_has_more(const struct command_result *result);
/* expected: the tag must point at this digest (If-Match); NULL: at any. */
void command_tag_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes repository, struct bytes tag, const struct digest *expected);

#endif
