#ifndef STORE_CATALOG_COMMAND_H
#define STORE_CATALOG_COMMAND_H

#include "base/bytes.h"
#include "base/error.h"

/* Commands are the contents of the replicated log. Each is encoded as the msgpack array
 *   [version, kind, id (16 bytes), actor, request, body]
 * to which later feature levels append these fields:
 *   - from LEVEL_3 on, if a client caused the command: address
 *   - from LEVEL_4 on, if a job caused it: address, origin
 *   - from LEVEL_7 on: address, origin, auth context
 * The result of a command is the array
 *   [error name, text, index, body]
 *
 * request is the id of the client's request that caused the command (base/log.h). Each node logs
 * it with the command, and it has no other effect. address is the client's address, for the
 * audit trail. origin describes the job (store/catalog/origins.h). The command runs only if its
 * auth context is still valid (store/catalog/access/auth_context.h).
 *
 * Each kind of command is a row in a table. store/ has one table (catalog_commands), promotion/
 * has another, and node/ passes both to catalog_open(). An unknown kind or version stops the
 * node with fail_stop(), because a node must not skip a command that the others apply. */

struct catalog_txn;
struct unpacker;

constexpr int COMMAND_VERSION = 2;
constexpr int COMMAND_FIELDS = 6; /* Without the address. */
constexpr int COMMAND_ID_SIZE = 16;
constexpr int COMMAND_ID_TIME_SIZE = 6;
constexpr int ACTOR_MAX = 128;

/* These numbers are stored in the log, so never change or reuse one. Numbers below 99 belong to
 * store/ and in part to promotion/, 99 belongs to tests/next, and numbers from 100 on belong to
 * either store/ or promotion/.
 *
 * To add a kind of command:
 *   1. Give it an unused number here.
 *   2. Write its apply function next to the records that it changes, and declare it in
 *      store/catalog/apply.h or promotion/record/apply.h.
 *   3. Add its row to store/catalog/machine/catalog_commands.c or
 *      promotion/machine/command_table.c. After a release, a new kind needs a new feature level
 *      (docs/decisions/0009-levels.md).
 *   4. If it needs a new table, add the table to the end of the list in store/catalog/table.h.
 *      Each change of that table wakes up all open promotions, unless
 *      promotion/lifecycle/dependencies.c excludes the table.
 *   5. If its records claim repository names, add their table to name_kinds[] in
 *      store/catalog/config/overlaps.c. */
#define COMMAND_LIST(X)                                                                            \
    X(COMMAND_CLUSTER_CREATE, 1, "cluster.create")                                                 \
    X(COMMAND_MEMBER_PUT, 2, "member.put")                                                         \
    X(COMMAND_MEMBER_DEPART, 177, "member.depart")                                                 \
    X(COMMAND_MEMBER_REMOVE, 3, "member.remove")                                                   \
    X(COMMAND_MEMBER_UPDATE, 250, "member.update")                                                 \
    X(COMMAND_SITE_PUT, 251, "site.put")                                                           \
    X(COMMAND_SITE_DELETE, 252, "site.delete")                                                     \
    X(COMMAND_SITE_SWITCH_OVER, 253, "site.switch-over")                                           \
    X(COMMAND_FENCE_END, 254, "fence.end")                                                         \
    X(COMMAND_OLD_NODE_REPORT, 174, "old-node.report")                                             \
    X(COMMAND_OLD_NODE_FORGET, 175, "old-node.forget")                                             \
    X(COMMAND_JOIN_TOKEN_PUT, 4, "join-token.put")                                                 \
    X(COMMAND_JOIN_TOKEN_DELETE, 199, "join-token.delete")                                         \
    X(COMMAND_MEMBER_ANNOUNCE, 5, "member.announce")                                               \
    X(COMMAND_MEMBER_CERTIFICATES, 6, "member.certificates")                                       \
    X(COMMAND_CA_REPLACE, 7, "ca.replace")                                                         \
    X(COMMAND_CA_FORGET, 8, "ca.forget")                                                           \
    X(COMMAND_CLUSTER_RECOVER, 9, "cluster.recover")                                               \
    X(COMMAND_USER_PUT, 10, "user.put")                                                            \
    X(COMMAND_USER_DELETE, 11, "user.delete")                                                      \
    X(COMMAND_GROUP_PUT, 12, "group.put")                                                          \
    X(COMMAND_GROUP_DELETE, 13, "group.delete")                                                    \
    X(COMMAND_ROBOT_PUT, 14, "robot.put")                                                          \
    X(COMMAND_ROBOT_ROTATE, 15, "robot.rotate")                                                    \
    X(COMMAND_ROBOT_DELETE, 16, "robot.delete")                                                    \
    X(COMMAND_USER_IMPORT, 17, "user.import")                                                      \
    X(COMMAND_USER_REHASH, 18, "user.rehash")                                                      \
    X(COMMAND_USER_REINSTATE, 189, "user.reinstate")                                               \
    X(COMMAND_BLOB_COMMIT, 20, "blob.commit")                                                      \
    X(COMMAND_BLOB_MOUNT, 21, "blob.mount")                                                        \
    X(COMMAND_BLOB_UNLINK, 22, "blob.unlink")                                                      \
    X(COMMAND_BLOB_HOLDERS, 23, "blob.holders")                                                    \
    X(COMMAND_RETENTION_RULE_PUT, 24, "keep-rule.put")                                             \
    X(COMMAND_RETENTION_RULE_DELETE, 25, "keep-rule.delete")                                       \
    X(COMMAND_TAG_EXPIRE, 26, "tag.expire")                                                        \
    X(COMMAND_UNDELETE, 27, "manifest.undelete")                                                   \
    X(COMMAND_SCANNER_SET, 28, "scanner.set")                                                      \
    X(COMMAND_MIRROR_DATED, 29, "mirror.dated")                                                    \
    X(COMMAND_MANIFEST_PUT, 30, "manifest.put")                                                    \
    X(COMMAND_MANIFEST_DELETE, 31, "manifest.delete")                                              \
    X(COMMAND_TAG_DELETE, 32, "tag.delete")                                                        \
    X(COMMAND_TAG_ORDER, 97, "tag.order")                                                          \
    X(COMMAND_IMAGE_COMMIT, 98, "image.commit")                                                    \
    X(COMMAND_CACHE_PUT, 35, "cache.put")                                                          \
    X(COMMAND_CACHE_DELETE, 36, "cache.delete")                                                    \
    X(COMMAND_REPOSITORY_RENAME, 37, "repository.rename")                                          \
    X(COMMAND_REPOSITORY_DELETE, 190, "repository.delete")                                         \
    X(COMMAND_HISTORY_MOVE, 171, "history.move")                                                   \
    X(COMMAND_ALIAS_DELETE, 38, "alias.delete")                                                    \
    X(COMMAND_REMOTE_PUT, 43, "remote.put")                                                        \
    X(COMMAND_REMOTE_DELETE, 44, "remote.delete")                                                  \
    X(COMMAND_REMOTE_FREEZE, 45, "remote.freeze")                                                  \
    X(COMMAND_REMOTE_DROP, 46, "remote.drop")                                                      \
    X(COMMAND_REMOTE_EVICT, 47, "remote.evict")                                                    \
    X(COMMAND_REMOTE_USED, 48, "remote.used")                                                      \
    X(COMMAND_REMOTE_MANIFEST, 33, "remote.manifest")                                              \
    X(COMMAND_REMOTE_TAG, 34, "remote.tag")                                                        \
    X(COMMAND_REMOTE_LISTED, 229, "remote.listed")                                                 \
    X(COMMAND_REMOTE_PUBLIC, 188, "remote.public")                                                 \
    X(COMMAND_VIRTUAL_PUT, 93, "virtual.put")                                                      \
    X(COMMAND_VIRTUAL_DELETE, 94, "virtual.delete")                                                \
    X(COMMAND_VIRTUAL_OWNER, 95, "virtual.owner")                                                  \
    X(COMMAND_MIRROR_PUT, 64, "mirror.put")                                                        \
    X(COMMAND_MIRROR_DELETE, 65, "mirror.delete")                                                  \
    X(COMMAND_MIRROR_RUN, 66, "mirror.run")                                                        \
    X(COMMAND_MIRROR_SYNCED, 67, "mirror.looked")                                                  \
    X(COMMAND_MIRROR_RECEIPT, 68, "mirror.receipt")                                                \
    X(COMMAND_SETTINGS_PUT, 40, "settings.put")                                                    \
    X(COMMAND_QUOTA_PUT, 41, "quota.put")                                                          \
    X(COMMAND_QUOTA_DELETE, 42, "quota.delete")                                                    \
    X(COMMAND_COPIES_BAD, 75, "copies.bad")                                                        \
    X(COMMAND_READ_ONLY_PUT, 76, "read-only.put")                                                  \
    X(COMMAND_READ_ONLY_DELETE, 77, "read-only.delete")                                            \
    X(COMMAND_SETTINGS_BUNDLE, 78, "settings.bundle")                                              \
    X(COMMAND_ACME_PUT, 79, "acme.put")                                                            \
    X(COMMAND_COLLECT, 50, "gc.collect")                                                           \
    X(COMMAND_GRACE_RENEW, 51, "lease.renew")                                                      \
    X(COMMAND_DROP_UNKNOWN, 52, "gc.unknown")                                                      \
    X(COMMAND_COLLECTION_RELEASE, 178, "gc.release")                                               \
    X(COMMAND_PUSH_NOTE, 184, "push.note")                                                         \
    X(COMMAND_COLLECTION_PUT, 53, "gc.settings")                                                   \
    X(COMMAND_HISTORY_LIFETIMES_PUT, 172, "history.settings")                                      \
    X(COMMAND_MANIFEST_EXPIRE, 54, "manifest.expire")                                              \
    X(COMMAND_UNTAGGED_LIFETIME_PUT, 55, "retention.put")                                          \
    X(COMMAND_UNTAGGED_LIFETIME_DELETE, 56, "retention.delete")                                    \
    X(COMMAND_LEASE_PUT, 57, "pin.put")                                                            \
    X(COMMAND_LEASE_DELETE, 58, "pin.delete")                                                      \
    X(COMMAND_BACKUP_PUT, 59, "backup.put")                                                        \
    X(COMMAND_BLOB_RELEASE, 60, "blob.release")                                                    \
    X(COMMAND_PROOF_ASK, 61, "proof.ask")                                                          \
    X(COMMAND_PROOF_ANSWER, 62, "proof.answer")                                                    \
    X(COMMAND_BLOB_COPIES, 63, "blob.copies")                                                      \
    X(COMMAND_TOKEN_KEY_PUT, 70, "token-key.put")                                                  \
    X(COMMAND_KEY_PUT, 90, "key.put")                                                              \
    X(COMMAND_KEY_DELETE, 91, "key.delete")                                                        \
    X(COMMAND_SESSION_END, 92, "session.end")                                                      \
    X(COMMAND_PROVIDER_PUT, 80, "source.put")                                                      \
    X(COMMAND_PROVIDER_DELETE, 81, "source.delete")                                                \
    X(COMMAND_PROVIDER_KEYS, 82, "source.keys")                                                    \
    X(COMMAND_PROVIDER_STATE, 83, "source.state")                                                  \
    X(COMMAND_EXTERNAL_PUT, 84, "outside.put")                                                     \
    X(COMMAND_EXTERNAL_CHECK, 85, "outside.check")                                                 \
    X(COMMAND_EXTERNAL_LINK, 86, "outside.link")                                                   \
    X(COMMAND_EXTERNAL_UNLINK, 87, "outside.unlink")                                               \
    X(COMMAND_EXTERNAL_CONFIRM, 181, "outside.confirm")                                            \
    X(COMMAND_TRUST_PUT, 88, "trust.put")                                                          \
    X(COMMAND_TRUST_DELETE, 89, "trust.delete")                                                    \
    X(COMMAND_GROUP_MAP, 19, "group.map")                                                          \
    X(COMMAND_TRANSFER_NOTE, 180, "transfer.note")                                                 \
    X(COMMAND_WEBHOOK_PUT, 200, "webhook.put")                                                     \
    X(COMMAND_WEBHOOK_DELETE, 201, "webhook.delete")                                               \
    X(COMMAND_WEBHOOK_PROGRESS, 202, "webhook.progress")                                           \
    X(COMMAND_WEBHOOK_RESEND, 203, "webhook.resend")                                               \
    X(COMMAND_SCANNER_PUT, 210, "scanner.put")                                                     \
    X(COMMAND_SCAN_RECORD, 211, "scan.record")                                                     \
    X(COMMAND_SCAN_SAME, 212, "scan.same")                                                         \
    X(COMMAND_SCANNER_LOADED, 213, "scanner.loaded")                                               \
    X(COMMAND_STATISTICS_ADD, 220, "statistics.add")                                               \
    X(COMMAND_BUCKET_PUT, 230, "bucket.put")                                                       \
    X(COMMAND_BUCKET_DELETE, 231, "bucket.delete")                                                 \
    X(COMMAND_BUCKET_BEGIN, 232, "bucket.begin")                                                   \
    X(COMMAND_BUCKET_STORED, 233, "bucket.stored")                                                 \
    X(COMMAND_BUCKET_ABANDON, 234, "bucket.abandon")                                               \
    X(COMMAND_BUCKET_LOST, 235, "bucket.lost")                                                     \
    X(COMMAND_BUCKET_FOUND, 236, "bucket.found")                                                   \
    X(COMMAND_BUCKET_GONE, 237, "bucket.gone")                                                     \
    X(COMMAND_BUCKET_ADOPT, 238, "bucket.adopt")                                                   \
    X(COMMAND_BUCKET_UNREADABLE, 243, "bucket.unreadable")                                         \
    X(COMMAND_BUCKET_LIFECYCLE, 244, "bucket.lifecycle")                                           \
    X(COMMAND_BLOB_FORGET, 209, "blob.forget")                                                     \
    X(COMMAND_BLOB_REPAIR, 248, "blob.repair")                                                     \
    X(COMMAND_BACKUP_PARTIAL, 249, "backup.partial")                                               \
    X(COMMAND_PIPELINE_PUT, 100, "pipeline.put")                                                   \
    X(COMMAND_PIPELINE_DELETE, 101, "pipeline.delete")                                             \
    X(COMMAND_PROMOTION_CREATE, 110, "promotion.create")                                           \
    X(COMMAND_PROMOTION_APPROVE, 111, "promotion.approve")                                         \
    X(COMMAND_PROMOTION_COMMIT, 112, "promotion.commit")                                           \
    X(COMMAND_PROMOTION_CANCEL, 113, "promotion.cancel")                                           \
    X(COMMAND_PROMOTION_AWAIT, 114, "promotion.await")                                             \
    X(COMMAND_PROMOTION_CREATE_LINKED, 115, "promotion.create-linked")                             \
    X(COMMAND_PROMOTION_DECIDE_LINKED, 116, "promotion.decide-linked")                             \
    X(COMMAND_PROMOTION_CREATE_ROLLBACK, 117, "promotion.create-rollback")                         \
    X(COMMAND_PROMOTION_SYNC_EVIDENCE, 129, "promotion.sync-evidence")                             \
    X(COMMAND_STATUS_PUT, 120, "status.put")                                                       \
    X(COMMAND_HOLD_PUT, 121, "hold.put")                                                           \
    X(COMMAND_HOLD_LIFT, 122, "hold.lift")                                                         \
    X(COMMAND_EXCEPTION_PUT, 123, "exception.put")                                                 \
    X(COMMAND_EXCEPTION_DELETE, 124, "exception.delete")                                           \
    X(COMMAND_EXCEPTION_NOTICE, 125, "exception.notice")                                           \
    X(COMMAND_PROMOTION_OVERRIDE, 130, "promotion.override")                                       \
    X(COMMAND_PIPELINE_DECIDE, 131, "pipeline.decide")                                             \
    X(COMMAND_SIGNING_KEY_PUT, 140, "signing-key.put")                                             \
    X(COMMAND_SIGNING_KEY_PREPARE, 146, "signing-key.prepare")                                     \
    X(COMMAND_SIGNING_KEY_ROTATE, 147, "signing-key.rotate")                                       \
    X(COMMAND_SIGNING_KEY_FORGET, 148, "signing-key.forget")                                       \
    X(COMMAND_KNOWN_KEY_PUT, 142, "known-key.put")                                                 \
    X(COMMAND_DRILL_RESULT, 141, "drill.result")                                                   \
    X(COMMAND_EVIDENCE_RECORD, 150, "evidence.record")                                             \
    X(COMMAND_EXCERPT_RECORD, 151, "excerpt.record")                                               \
    X(COMMAND_PROMOTION_AUTOMATIC, 160, "promotion.automatic")                                     \
    X(COMMAND_WEBHOOK_ANSWER, 161, "webhook.answer")                                               \
    X(COMMAND_ATTACHMENT_MERGE, 162, "attachment.merge")                                           \
    X(COMMAND_CANDIDATE_PUT, 163, "candidate.put")                                                 \
    X(COMMAND_STAGE_IMPORT, 164, "stage.import")                                                   \
    X(COMMAND_STAGE_RECEIPT, 165, "stage.receipt")                                                 \
    X(COMMAND_RELEASES_MIGRATE, 166, "releases.migrate")                                           \
    X(COMMAND_ACCOUNTS_USED, 71, "accounts.used")                                                  \
    X(COMMAND_LOGINS_NOTE, 72, "logins.note")                                                      \
    X(COMMAND_CLOCK_CHECK, 39, "clock.check")                                                      \
    X(COMMAND_LEASE_SYNC, 49, "lease.sync")                                                        \
    X(COMMAND_HISTORY_PRUNE, 173, "history.cut")                                                   \
    X(COMMAND_RETENTION_BATCH, 170, "tags.sweep")

enum command_kind : uint32_t {
#define X(id, number, name) id = (number),
    COMMAND_LIST(X)
#undef X
};

/* The input of apply, in addition to the command's body. */
struct command_context {
    struct catalog_txn *txn;
    uint64_t index;
    uint64_t now_ms;   /* The time of day, for deadlines. It follows a clock that is set back. */
    uint64_t stamp_ms; /* Records when and in which order things happen (store/catalog/stamps.h). */
    struct bytes actor;
    struct bytes request; /* The id of the client's request, for logs, or empty. */
    struct bytes from;    /* The client's IP address; empty: unknown, or no client. */
    /* Describes the job that acts (store/catalog/origins.h), or is empty. */
    struct bytes origin;
    /* The permissions in the auth context. Empty if the command relies on none. */
    struct bytes rights;
    /* Also from the auth context (store/catalog/config/owners.h): the stated owners, whether the
     * actor is judged as a team's lead, and the hash of the key that was presented, if any. */
    struct bytes owners;
    bool is_delegated;
    struct bytes key;
    /* The id of the acting promotion for the tag history, or empty. promotion/ sets it in a copy
     * of the context. */
    struct bytes promotion;
    /* The command shares a bundle (store/catalog/config/bundle.h) with others. If its work takes
     * several commands, this one does only a small part. */
    bool is_carried;
    /* Set in a bundle (store/catalog/access/leavers.h), and NULL otherwise. */
    struct buffer *leavers;
};

/* The result of a command. Set error and why with outcome_fail(). body may receive one msgpack
 * value. */
struct outcome {
    enum error error;
    struct reason why;
    struct buffer body;
};

/* Fail the command; all its changes so far are undone at its end (see catalog_apply()). */
[[gnu::format(printf, 3, 4)]]
enum error outcome_fail(struct outcome *outcome, enum error error, const char *format, ...);
/* Returns true if the body was decoded to its end. Otherwise fails the outcome with
 * ERROR_INVALID. */
bool body_check(const struct unpacker *body, struct outcome *outcome);

/* A row of a table of commands. apply decodes the body and changes tables through context->txn. It
 * must be deterministic, so it uses no clock, random numbers or I/O. The writes of a failed command
 * are undone, so apply may check a rule after it has written. A malformed body fails with
 * ERROR_INVALID, although proposers are checked beforehand and Caisson's nodes never send one. */
struct command_row {
    enum command_kind kind;
    const char *name;
    void (*apply)(const struct command_context *context, struct unpacker *body,
                  struct outcome *outcome);
    /* The required feature level (store/catalog/level.h). 0 means that the first release had the
     * command. */
    unsigned level;
    /* Returns the highest level that parts of the body may need. apply itself checks that level.
     * May be NULL. */
    unsigned (*body_level)(void);
    /* Runs in each log entry that raises the cluster's level, after the new level is stored. May be
     * NULL. */
    void (*upgrade)(const struct command_context *context, unsigned former_level);
};

struct command_id {
    uint8_t bytes[COMMAND_ID_SIZE];
};

/* Creates an id whose first COMMAND_ID_TIME_SIZE bytes are the time. The other bytes are random. */
void command_id_make(struct command_id *id);

/* Begin a command in out, for the request that this thread is serving; the caller then packs
 * exactly one value, the body. */
void command_begin(struct buffer *out, enum command_kind kind, const struct command_id *id,
                   struct bytes actor);

/* Add the address of the client that this thread is working for, if there is one and the buffer has
 * room. Only when the cluster's level is at least LEVEL_3. */
void command_add_address(struct buffer *command);
/* If the client is a job: add its address, or "", and its packed origin. Call it before
 * command_add_address(), which then adds nothing, and only if the cluster's level is at least
 * LEVEL_4. */
void command_add_origin(struct buffer *command, struct bytes origin);
/* Add a packed auth context, last of all, and only if the cluster's level is at least
 * LEVEL_7. */
void command_add_auth_context(struct buffer *command, struct bytes auth);

/* Reads the kind of an encoded command. Returns ERROR_INVALID if the bytes are not a command. */
enum error command_kind_of(struct bytes command, enum command_kind *out);
/* Append a result with an error and a sentence, in the form of apply's results. */
void command_result_write(struct buffer *out, enum error error, const char *text, uint64_t index,
                          struct bytes body);

/* command_result_read() decodes a result, from which body is borrowed. It returns ERROR_INVALID
 * if the result is malformed. */
struct command_result {
    enum error error;
    struct reason why;
    uint64_t index;
    struct bytes body;
};

enum error command_result_read(struct bytes result, struct command_result *out);

#endif
