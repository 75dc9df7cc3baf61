#ifndef STORE_CATALOG_ACCESS_JOINING_H
#define STORE_CATALOG_ACCESS_JOINING_H

#include "base/bytes.h"
#include "store/catalog/members.h"

/* Members join and leave: commands on the cluster, its members and join tokens. */

struct catalog_txn;
struct command_context;
struct command_id;
struct outcome;
struct user_record;

/* Would a member.put with this token (SHA-256 of its secret, 32 bytes) succeed now? A quick check
 * for the node that answers a join; apply decides. Takes the same time for any wrong token. */
bool catalog_join_token_is_good(struct catalog_txn *txn, const uint8_t sha256[32], uint64_t now_ms);
/* ERROR_EXISTS: the token was not made for a member with this id and name. An unknown token passes.
 */
enum error catalog_join_token_check_name(struct catalog_txn *txn, const uint8_t sha256[32],
                                         const struct member_record *member, struct reason *why);

/* A new member gets the labels of the member that it replaces, changed by labels. A present member
 * keeps its own. labels may be NULL, and must be empty below LEVEL_8. The result may have
 * the errors of member.update. */
void command_member_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct member_record *member, struct bytes join_token_sha256,
                        const struct label_change *labels);
/* The result has ERROR_NOT_FOUND for an unknown member, and ERROR_DENIED if a witness or the last
 * voter would lose its vote. Only the member of a cluster of one can rename its site. */
void command_member_update(struct buffer *out, const struct command_id *id, struct bytes actor,
                           uint64_t member, const struct label_change *labels);
/* n_left: catalog_members_left() at the time when the member was found dispensable. ERROR_BUSY if
 * more have left since: two members may each be dispensable, but not both. ERROR_DENIED for
 * the last voter. */
void command_member_remove(struct buffer *out, const struct command_id *id, struct bytes actor,
                           uint64_t member, uint64_t n_left);
void command_join_token_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes token_sha256, uint64_t expires_ms, uint64_t uses);
/* The same for a token that admits only certain nodes, as in its record. level: the cluster's.
 * Below LEVEL_12, nodes is ignored, and the token admits any node. */
void command_join_token_put_for(struct buffer *out, const struct command_id *id, struct bytes actor,
                                struct bytes token_sha256, uint64_t expires_ms, uint64_t uses,
                                struct bytes nodes, unsigned level);
/* ERROR_NOT_FOUND. */
void command_join_token_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes token_sha256);
/* admin may be NULL. The cluster begins at the level, but LEVEL_FIRST leaves the level as it is,
 * which a restore needs (store/catalog/recovery/adoption.h). */
void command_cluster_create(struct buffer *out, const struct command_id *id,
                            const struct cluster_record *cluster, const struct member_record *first,
                            const struct user_record *admin, unsigned level);

/* The size of the names of all members, each with a space. */
constexpr unsigned JOIN_TOKEN_NODES_MAX = MEMBERS_MAX * 64;
/* The uses of the token of a new cluster, which then has three nodes. */
constexpr unsigned JOIN_TOKEN_FIRST_USES = 2;

struct join_token_record {
    uint64_t expires_ms, uses; /* uses: the remaining ones. */
    /* From LEVEL_9 on: the stamp of join-token.put, and the administrator who asked for it.
     * The name is borrowed. It is empty for the token of a new cluster, and if the caller was not
     * logged in. */
    uint64_t created_ms;
    struct bytes creator;
    /* From LEVEL_12 on. Other tokens admit any node, even in place of a member with its name. */
    bool is_limited;
    /* The names that it admits, separated by spaces and borrowed. If there are none, it admits any
     * name that no member has. */
    struct bytes nodes;
};

/* Can another node join with it at this time of day? A token counts only while its creator's
 * account exists and administers the cluster. */
bool join_token_counts(struct catalog_txn *txn, const struct join_token_record *token,
                       uint64_t now_ms);

constexpr int JOIN_TOKEN_SHA256_SIZE = 32;
constexpr int JOIN_TOKEN_ID_SIZE = 12; /* Hex digits. */

/* The name of a token in lists: the start of its hash, which lets nobody join. */
void join_token_id(struct bytes sha256, char id[JOIN_TOKEN_ID_SIZE + 1]);

/* Read a record of TABLE_JOIN_TOKENS; its key is the token's hash. */
void join_token_record_unpack(struct bytes value, struct join_token_record *out);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Fails the outcome unless the member's record is complete. */
bool member_check(const struct member_record *member, struct outcome *outcome);
/* In apply: add or update a member, and retire its namesake. */
void member_join(const struct command_context *context, struct member_record *member,
                 struct outcome *outcome);
/* Remove a member, which must exist. Its id is never reused. */
void member_retire(const struct command_context *context, uint64_t id);
/* Without uses, it removes the token, which must exist. */
void join_token_store(struct catalog_txn *txn, struct bytes sha256,
                      const struct join_token_record *token);
/* Stores the token of a recovered cluster, with which the n_left nodes that it has lost can return,
 * or at least JOIN_TOKEN_FIRST_USES. */
void join_token_store_first(struct catalog_txn *txn, struct bytes sha256, uint64_t expires_ms,
                            size_t n_left);
/* Removes the tokens that were created before this stamp, or at an unknown time. */
void join_tokens_forget(struct catalog_txn *txn, uint64_t stamp_ms);

#endif
