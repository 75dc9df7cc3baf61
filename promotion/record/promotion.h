#ifndef PROMOTION_RECORD_PROMOTION_H
#define PROMOTION_RECORD_PROMOTION_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/record/closure.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

/* The record of a promotion in the replicated state: the request, its plan, approvals, rejections,
 * overrides, and its outcome. The readiness of an open promotion is not stored: it also depends on
 * the time, and is evaluated from the record each time (promotion/evaluation/evaluate.h). */

struct unpacker;

constexpr int PROMOTION_ID_SIZE = 26; /* A ULID: sorts by its time of creation. */
constexpr int PROMOTION_ITEMS_MAX =
    200; /* That enter a stage. As many may leave it in a rollback. */
constexpr int PROMOTION_SIZE_MAX = 2 * PROMOTION_ITEMS_MAX;
constexpr int PROMOTION_TAGS_MAX = 16; /* The most tags of one item. */
constexpr int PROMOTION_TEXT_MAX = 1024;
constexpr int PROMOTION_REFUSAL_MAX = 2048; /* Its text, which may be that of a gate. */
constexpr int PROMOTION_KEY_MAX = 128;
constexpr size_t ANSWERS_MAX = 8 * 1024;
constexpr int APPROVALS_MAX = 256;
constexpr int OVERRIDES_MAX = 64;
constexpr unsigned PROMOTION_RECORD_MAX = 2 * 1024 * 1024;

/* The ID and type of the built-in check that compares a plan with the stage's record. */
#define HISTORY_CHECK "history"

/* In TABLE_PROMOTIONS, the part of a record's key before its id. */
#define PROMOTION_RECORDS "p"

/* The life of a promotion; each arrow is an entry of the log:
 *
 *   promotion.create or .automatic --> open --> promotion.commit --> committed
 *
 * While it is open, it collects approvals and overrides, each for one plan. If a gate stops a
 * commit, it stays open, with the reason. If the plan has changed since people saw it, the commit
 * stores the new plan, which needs approvals of its own. Without a commit it ends as
 *
 *   rejected     by one person who may approve it (promotion/lifecycle/decide.c)
 *   cancelled    by its requester, or by a person who may approve it
 * (promotion/lifecycle/decide.c); or because its requester may no longer ask for it
 * (promotion/lifecycle/commit.c) superseded   by another promotion
 * (promotion/lifecycle/supersede.c), or because a tag that it sets has moved
 * (promotion/lifecycle/commit.c)
 *
 * All states but open are final. */
#define PROMOTION_STATE_LIST(X)                                                                    \
    X(PROMOTION_OPEN, 0, "open")                                                                   \
    X(PROMOTION_COMMITTED, 1, "committed")                                                         \
    X(PROMOTION_REJECTED, 2, "rejected")                                                           \
    X(PROMOTION_CANCELLED, 3, "cancelled")                                                         \
    X(PROMOTION_SUPERSEDED, 4, "superseded")

enum promotion_state : uint8_t {
#define X(id, number, name) id = (number),
    PROMOTION_STATE_LIST(X)
#undef X
};

/* A tag to set in the target, and the digest it must name until then. */
struct promotion_tag {
    struct bytes name;
    struct digest expect; /* Algorithm 0: must be absent. */
};

/* The kinds of promotions; records store their names. */
enum promotion_kind : uint8_t {
    KIND_PROMOTE,
    KIND_ROLLBACK,  /* Bring back earlier images of the stage, in its own repositories. */
    KIND_SYNC,      /* Bring later attachments of images already in the stage; no tags. */
    KIND_AUTOMATIC, /* Bring new images without a request: promotion/automatic/automatic.h. */
    KIND_IMPORT,    /* Images from another registry: promotion/changes/import.h. Never open. */
    KIND_N
};

struct promotion_item {
    struct bytes source, target; /* Repositories. */
    struct digest root;
    struct digest closure_hash;
    uint64_t closure_n, closure_bytes;
    struct promotion_tag tags[PROMOTION_TAGS_MAX];
    size_t n_tags;
    struct closure closure; /* Set by planning; empty in a record that was only loaded. */
    /* For an item that leaves the stage: its image is not withdrawn. Only its tags are deleted, or
     * the image has another release. */
    bool keeps_release;
    struct bytes notes; /* See promotion/record/notes.h. Empty below LEVEL_12. */
};

/* The automatic promotions that a rollback holds. Records store these numbers. */
enum rollback_hold : uint8_t {
    ROLLBACK_HOLDS_STAGE = 0,
    ROLLBACK_HOLDS_REPOSITORY = 1,
    ROLLBACK_HOLDS_NONE = 2
};

/* What a rollback does besides moving tags (promotion/releases/withdrawing.h). It is all zero for
 * other promotions, and for a rollback that names only tags. */
struct rollback_terms {
    /* The log's index when its user saw the stage. The rollback is superseded if the releases of
     * one of its repositories change after that. */
    uint64_t preview_index;
    /* The revision whose releases it restores, and the time of that revision; 0: it names none. A
     * request has only the number. */
    uint64_t revision, restores_ms;
    enum rollback_hold hold;
    bool is_retirement; /* It may withdraw the last release, and keeps no image for rollbacks. */
    /* Its user chose the revision, so it may undo another rollback in spite of forward_only. Nodes
     * below LEVEL_10 cannot read terms in which this is set. */
    bool is_chosen;
};

struct approval {
    struct bytes actor, comment;
    bool is_approval; /* Otherwise a rejection. */
    struct digest plan_hash;
    uint64_t time_ms;
};

/* One person's override. */
struct override {
    struct bytes actor, reason;
    struct bytes gates; /* Ids joined by commas, as given. */
    struct digest plan_hash;
    uint64_t time_ms, until_ms;
};

/* All bytes are borrowed from memory, or from the caller that filled it in. */
struct promotion {
    struct bytes id, pipeline, from, to;
    struct bytes kind; /* promotion_kind_name(). */
    struct bytes requester, reason, key;
    /* The people behind the requester, packed (store/catalog/origins.h). Empty below LEVEL_12. */
    struct bytes origin;
    /* The request relied on a right, which has to last until the commit. Never below
     * LEVEL_7, in an open cluster, or for automatic promotions. */
    bool needs_right;
    enum promotion_state state;
    struct bytes code, text; /* The last refusal, or the reason for its end. */
    uint64_t created_ms, updated_ms;
    struct digest policy_revision;
    struct digest plan_hash;
    uint64_t plans; /* Number of times it was planned. */
    /* First the n_items images that enter the stage, and then the n_leaving that a rollback takes
     * out of it. Those have no closure, and their tags are the ones to delete. Checks of content
     * read only the first, and checks of permissions and freezes read all: promotion_size(). */
    struct promotion_item *items;
    size_t n_items, n_leaving;
    struct rollback_terms rollback;
    struct approval *approvals;
    size_t n_approvals;
    struct override *overrides;
    size_t n_overrides;
    struct bytes answers;    /* Answers to a checklist: a JSON object of strings, or "". */
    struct digest candidate; /* promotion/plans/candidate.h */
    /* If its request had several stages: the ids of all promotions of that request, including this
     * one, without separators (promotion/plans/linked.h). Otherwise empty. */
    struct bytes linked;
    /* Once committed. */
    struct bytes gates; /* Their outcomes at the commit: JSON, as the API shows them. */
    uint64_t stage_revision, commit_index, committed_ms;
    struct bytes committer;
    /* Planning has changed its items or tags since it was loaded. This is not stored. */
    bool has_new_items;
    /* Private. */
    uint8_t *memory;  /* The loaded record. */
    uint8_t *targets; /* The target names, from planning. */
    struct kept_text *texts;
};

const char *promotion_state_name(enum promotion_state state);
const char *promotion_kind_name(enum promotion_kind kind);
bool promotion_is(const struct promotion *promotion, enum promotion_kind kind);
/* Is it a manual or automatic promotion, rather than a rollback or a sync? */
bool promotion_is_release(const struct promotion *promotion);
/* The number of all items, including those that leave. It is at least 1. */
size_t promotion_size(const struct promotion *promotion);
/* Is this the first of the items with its target? For loops over the promotion's repositories. */
bool promotion_begins_target(const struct promotion *promotion, size_t index);
/* Does it withdraw this release? That is not so if it only deletes tags of it. */
bool promotion_withdraws(const struct promotion *promotion, struct bytes repository,
                         const struct digest *digest);
/* Was it requested at this feature level or a later one? A rule that lets more promotions commit
 * asks this instead of the cluster's level, so that an upgrade moves no tag. */
bool promotion_has_rules_of(struct catalog_txn *txn, const struct promotion *promotion,
                            unsigned level);
/* Was the requester removed or disabled since the request, or has lost the right to make it? */
bool promotion_has_lapsed(struct catalog_txn *txn, const struct promotion *promotion);

/* Does the rollback or its request have terms, which need LEVEL_9? */
bool rollback_has_terms(const struct rollback_terms *terms);
void rollback_terms_pack(struct buffer *out, const struct rollback_terms *terms);
void rollback_terms_unpack(struct unpacker *in, struct rollback_terms *out);

/* Start with n_items empty items; promotion_destroy() frees them. */
void promotion_init(struct promotion *promotion, size_t n_items);
void promotion_destroy(struct promotion *promotion);

/* Returns a copy of the text, which the promotion owns. */
struct bytes promotion_keep(struct promotion *promotion, struct bytes text);
/* Adds an item of a rollback, whose source and target borrow the name. Pointers to other items
 * become invalid. NULL: there are PROMOTION_ITEMS_MAX of its kind. */
struct promotion_item *promotion_add_item(struct promotion *rollback, struct bytes repository,
                                          const struct digest *digest, bool is_leaving);
/* The later items move up. */
void promotion_remove_item(struct promotion *promotion, size_t index);

/* A copy of the record, valid after the transaction. May return ERROR_NOT_FOUND. */
enum error promotion_load(struct catalog_txn *txn, struct bytes id, struct promotion *out);
/* Does the promotion exist, and lead to this stage of this pipeline? This reads only the start of
 * the record and copies nothing, so a walk over many promotions can skip the others cheaply. */
bool promotion_leads_to(struct catalog_txn *txn, struct bytes id, struct bytes pipeline,
                        struct bytes stage);
/* Reads only the kind of a promotion, and copies nothing. May return ERROR_NOT_FOUND. */
enum error promotion_read_kind(struct catalog_txn *txn, struct bytes id, enum promotion_kind *out);
/* Far cheaper than loading the promotion. False if it does not exist. */
bool promotion_is_in_pipeline(struct catalog_txn *txn, struct bytes id, struct bytes pipeline);
/* Store the record and update the list of open promotions. In apply. */
void promotion_save(struct catalog_txn *txn, const struct promotion *promotion);
/* Delete a promotion that has ended, and its revision. In apply. */
void promotion_delete(struct catalog_txn *txn, const struct promotion *promotion);

/* Promotions in the order of their ids, that is, of their creation. */
struct promotion_range {
    bool is_open; /* Only the open ones. */
    bool is_newest_first;
    struct bytes last; /* Continue after this id; empty: from the start. */
};
/* The ids (struct bytes) of the promotions in a range. Borrowed from the transaction. */
#define PROMOTION_FOR_EACH(id, txn, range)                                                         \
    RECORD_FOR_EACH (id, promotion_cursor(txn, range), promotion_id_next)
/* The ids of the open promotions, oldest first. */
#define OPEN_PROMOTION_FOR_EACH(id, txn)                                                           \
    PROMOTION_FOR_EACH (id, txn, &(struct promotion_range){.is_open = true})
struct table_cursor promotion_cursor(struct catalog_txn *txn, const struct promotion_range *range);
bool promotion_id_next(struct table_cursor *cursor, struct bytes *out);

#endif
