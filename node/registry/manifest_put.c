#include "node/registry/registry.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/content/last_manifest.h"
#include "node/content/manifest_parse.h"
#include "node/content/replicate.h"
#include "node/content/small_content.h"
#include "node/content/upkeep/reporter.h"
#include "node/core/config.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/job_origin.h"
#include "node/http/handler/propose.h"
#include "node/http/handler/write_rule.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/registry/commit_note.h"
#include "node/registry/expiry.h"
#include "node/registry/manifest_sizes.h"
#include "node/registry/model_check.h"
#include "node/registry/pushed_at.h"
#include "node/registry/request.h"
#include "raft/consensus.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/cached/quota_room.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/attachment_tag.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/statistics/statistics.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* PUT of a manifest. In each state, the push waits for one operation; it skips the states in
 * brackets if it does not need them:
 *
 *   READING_BODY --> [CATCHING_UP] --> [CHECKING_MODEL] --> FINDING_DATE --> [REPLICATING] --.
 *                                                                                            |
 *                          CREATED <-- [CHECKING_COPY] <-- [SETTING_EXPIRY] <-- PROPOSING <--'
 *
 * Only the steps up to PROPOSING can end in FAILED. Once the entry is applied, the answer is 201.
 * The entry sets the manifest and all tags at once, and its apply checks the repository's write
 * rule, the references and the conditions again: this node may have seen an older state.
 *
 * Two operations start after FINDING_DATE and run beside the states, to save time:
 *   - The image is searched for an expiry of its tags. If the search ends after PROPOSING, the
 *     expiry is still set, but the answer does not wait for it.
 *   - If the log knows of enough copies on other nodes, this node only checks its own copy. The
 *     answer 201 waits for that check.
 *
 * The exchange owns the push. Each operation holds the exchange until its callback ends. */

constexpr int TAGS_MAX = 100;
constexpr unsigned TRIES_MAX = 100; /* Each try lets caches make room by removing some images. */

enum push_state {
    PUSH_READING_BODY,
    PUSH_CATCHING_UP,    /* This node's catalog would refuse the manifest, but may be behind. */
    PUSH_CHECKING_MODEL, /* See node/registry/model_check.h. */
    PUSH_FINDING_DATE,   /* The date of the tags (node/registry/pushed_at.h). */
    PUSH_REPLICATING,    /* Until write_quorum nodes have the content on disk. */
    PUSH_PROPOSING,      /* manifest.put; repeated while caches make room within a quota. */
    PUSH_SETTING_EXPIRY, /* tag.expire. */
    PUSH_CHECKING_COPY,  /* Only the check of this node's copy is left. */
    PUSH_CREATED,        /* Answered with 201. */
    PUSH_FAILED,         /* Answered with an error. */
    PUSH_STATE_N
};

#define TO(state) (1u << (state))

static const unsigned transitions[PUSH_STATE_N] = {
    [PUSH_READING_BODY] = TO(PUSH_CATCHING_UP) | TO(PUSH_CHECKING_MODEL) | TO(PUSH_FINDING_DATE) |
                          TO(PUSH_FAILED),
    [PUSH_CATCHING_UP] = TO(PUSH_CHECKING_MODEL) | TO(PUSH_FINDING_DATE) | TO(PUSH_FAILED),
    [PUSH_CHECKING_MODEL] = TO(PUSH_FINDING_DATE) | TO(PUSH_FAILED),
    [PUSH_FINDING_DATE] = TO(PUSH_REPLICATING) | TO(PUSH_PROPOSING),
    [PUSH_REPLICATING] = TO(PUSH_PROPOSING) | TO(PUSH_FAILED),
    [PUSH_PROPOSING] = TO(PUSH_PROPOSING) | TO(PUSH_SETTING_EXPIRY) | TO(PUSH_CHECKING_COPY) |
                       TO(PUSH_CREATED) | TO(PUSH_FAILED),
    [PUSH_SETTING_EXPIRY] = TO(PUSH_CHECKING_COPY) | TO(PUSH_CREATED),
    [PUSH_CHECKING_COPY] = TO(PUSH_CREATED),
};

struct push {
    struct exchange *exchange;
    enum push_state state;
    struct reference_name reference;
    struct bytes tags[TAGS_MAX];
    size_t n_tags;
    enum tag_condition condition;
    struct digest expected;
    struct digest digest;
    struct bytes content;
    struct manifest manifest;
    struct replicate replicate;
    struct control_propose propose;
    struct control_read read;
    struct model_check model;
    struct pushed_at pushed;
    struct expiry expiry;
    struct control_propose expire;
    bool is_new;    /* The repository did not have this manifest. */
    bool is_in_log; /* The entry has the content, which is durable with it. */
    bool is_checking_copy, is_finding_expiry; /* The operations beside the states. */
    bool is_only_new; /* The caller may not move the tag, so this node added the condition. */
    uint64_t index;   /* The log index of the push's entry; 0: not applied yet. */
    unsigned n_tries;
};

static void push_free(void *data)
{
    struct push *push = data;

    manifest_release(&push->manifest);
    free(push);
}

static void push_enter(struct push *push, enum push_state state)
{
    PRE((transitions[push->state] & TO(state)) != 0);
    push->state = state;
}

static void push_fail(struct push *push, enum error error, const struct reason *why)
{
    push_enter(push, PUSH_FAILED);
    exchange_fail(push->exchange, error, why);
}

/* --- the answer ------------------------------------------------------------------------------- */

static void answer_created(struct push *push)
{
    struct exchange *exchange = push->exchange;
    struct bytes name = exchange_named(exchange);
    char text[DIGEST_TEXT_MAX];
    struct buffer tags;
    size_t i;

    PRE(push->state == PUSH_CREATED && push->index > 0);
    digest_format(&push->digest, text);
    exchange_set_header(exchange, "Location", "/v2/" BYTES_FMT "/manifests/%s", BYTES_ARG(name),
                        text);
    exchange_set_header(exchange, "Docker-Content-Digest", "%s", text);
    exchange_set_index(exchange, push->index);
    if (push->manifest.subject.algorithm != 0) {
        digest_format(&push->manifest.subject, text);
        exchange_set_header(exchange, "OCI-Subject", "%s", text);
    }
    if (!push->reference.is_tag && push->n_tags > 0) {
        buffer_init(&tags, TAGS_MAX * (TAG_MAX_SIZE + 2));
        for (i = 0; i < push->n_tags; i++) {
            buffer_print(&tags, "%s" BYTES_FMT, i > 0 ? ", " : "", BYTES_ARG(push->tags[i]));
        }
        exchange_set_header(exchange, "OCI-Tag", "%s", buffer_string(&tags));
        buffer_release(&tags);
    }
    if (push->reference.is_tag && push->n_tags == 0) { /* See admit_parts(). */
        exchange_set_header(
            exchange, "Warning",
            "299 - \"this part of an index is stored without the tag: to tag it, send "
            "If-None-Match: * for a new tag, or ask for the retag permission\"");
    }
    /* The platforms of an image come without tags, so the whole counts once. */
    if (push->n_tags > 0 && !attachment_tag_is(push->tags[0])) {
        reporter_count(exchange_worker(exchange), STATISTIC_PUSHES, BYTES_NONE, 1);
    }
    exchange_answer(exchange, 201, NULL, BYTES_NONE);
}

/* The log has everything. Answer now, or when this node's copy has been checked. */
static void finish(struct push *push)
{
    if (push->is_checking_copy) {
        push_enter(push, PUSH_CHECKING_COPY);
        return;
    }
    push_enter(push, PUSH_CREATED);
    FAILPOINT("manifest.before_answer");
    answer_created(push);
    FAILPOINT("manifest.after_answer");
}

/* --- the expiry of the tags ------------------------------------------------------------------- */

/* The push succeeded in any case: an image that stays too long does no harm. */
static void expiry_applied_cb(struct control_propose *request, enum error error,
                              const struct command_result *result)
{
    struct push *push = request->data;

    if (error == OK && result->error == OK) {
        push->index = result->index;
    } else {
        LOG_WARN("the tags of a pushed image do not expire as requested: %s",
                 error != OK ? error_text(error) : result->why.text);
    }
    if (push->state == PUSH_SETTING_EXPIRY) {
        finish(push);
    } else {
        CHECK(push->state == PUSH_CHECKING_COPY || push->state == PUSH_CREATED);
    }
    exchange_release(push->exchange);
}

/* Returns false if no tag is to expire, so that nothing was proposed. */
static bool propose_expiry(struct push *push)
{
    struct exchange *exchange = push->exchange;
    struct bytes tags[TAGS_MAX];
    struct command_id id;
    size_t n;

    PRE(push->index > 0 && !push->is_finding_expiry);
    if (push->expiry.in_ms == 0) {
        return false;
    }
    n = expiry_allowed_tags(exchange, push->tags, push->n_tags, push->index, tags);
    if (n == 0) {
        return false;
    }
    command_id_make(&id);
    buffer_init(&push->expire.bytes, COMMAND_SIZE_MAX);
    command_tag_expire(&push->expire.bytes, &id, exchange_actor(exchange),
                       exchange_parameter(exchange, "name"), tags, n, &push->digest,
                       push->expiry.in_ms);
    job_origin_add(exchange, &push->expire.bytes);
    push->expire.data = push;
    exchange_hold(exchange);
    exchange_propose_with(exchange, &push->expire, PROPOSE_MAY_BE_UNSEEN, expiry_applied_cb);
    return true;
}

/* Usually called before the manifest is in the log. Otherwise, for example if another node had to
 * be asked, the push does not wait for it. */
static void expiry_found_cb(struct expiry *expiry)
{
    struct push *push = expiry->data;

    PRE(push->is_finding_expiry);
    push->is_finding_expiry = false;
    if (push->index > 0) {
        (void)propose_expiry(push);
    }
    exchange_release(push->exchange);
}

static void find_expiry(struct push *push)
{
    struct exchange *exchange = push->exchange;

    push->is_finding_expiry = true;
    push->expiry.data = push;
    exchange_hold(exchange);
    expiry_find(exchange_worker(exchange), &push->expiry, exchange_parameter(exchange, "name"),
                &push->manifest, expiry_found_cb);
}

/* --- onto the disks and into the log ---------------------------------------------------------- */

static void propose_manifest(struct push *push);

/* Refuse to move the tag. If that ends a push of several platforms, say what it leaves behind. */
static void refuse_move(struct push *push, enum error error, struct reason *why)
{
    struct exchange *exchange = push->exchange;
    struct worker *worker = exchange_worker(exchange);
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    if (tag_is_being_pushed(&txn, exchange_parameter(exchange, "name"), push->tags[0],
                            exchange_actor(exchange), agreed_time_ms(worker))) {
        reason_prefix(why,
                      "you have just pushed another image under this tag, and that image keeps the "
                      "tag. If Docker 26 did that with one of several platforms, have the tag "
                      "deleted, and push with a newer Docker or a docker-container builder");
    }
    catalog_read_end(&txn);
    push_fail(push, error, why);
}

static void manifest_applied_cb(struct control_propose *request, enum error error,
                                const struct command_result *result)
{
    struct push *push = request->data;
    struct exchange *exchange = push->exchange;

    PRE(push->state == PUSH_PROPOSING);
    if (error != OK) {
        push_fail(push, error, request->why);
    } else if (result->error == OK) {
        push->index = result->index;
        if (!push->is_finding_expiry && propose_expiry(push)) {
            push_enter(push, PUSH_SETTING_EXPIRY);
        } else {
            finish(push);
        }
        commit_note(exchange, &push->digest, &push->manifest);
    } else if (result->error == ERROR_CANCELED && ++push->n_tries < TRIES_MAX) {
        propose_manifest(push); /* Caches have freed space within the quota. */
    } else if (result->error == ERROR_CONFLICT && push->is_only_new) {
        refuse_move(
            push, ERROR_DENIED,
            &(struct reason){"the tag exists, and moving it requires the retag permission"});
    } else {
        push_enter(push, PUSH_FAILED);
        exchange_fail_write(exchange, result);
    }
    exchange_release(exchange);
}

static void propose_manifest(struct push *push)
{
    struct exchange *exchange = push->exchange;
    struct manifest_put put = manifest_put_of(&push->manifest, &push->digest, push->content.size);
    struct command_id id;

    /* REPLICATING may be skipped only if the content is durable without it. */
    ERGO(push->state == PUSH_FINDING_DATE, push->is_in_log || push->replicate.is_known);
    push_enter(push, PUSH_PROPOSING);
    put.repository = exchange_parameter(exchange, "name");
    put.tags = push->tags;
    put.n_tags = push->n_tags;
    put.holders = push->replicate.holders;
    put.n_holders = push->replicate.is_known ? 0 : push->replicate.n_holders;
    put.as_of_ms = push->replicate.as_of_ms;
    put.content = push->is_in_log ? push->content : BYTES_NONE;
    put.allow_missing = exchange_worker(exchange)->self->config->allow_sparse;
    put.condition = push->condition;
    put.expected = push->expected;
    put.date = push->pushed.date;
    command_id_make(&id);
    buffer_init(&push->propose.bytes, COMMAND_SIZE_MAX);
    command_manifest_put(&push->propose.bytes, &id, exchange_actor(exchange), &put);
    job_origin_add(exchange, &push->propose.bytes);
    if (buffer_status(&push->propose.bytes) != OK) {
        buffer_release(&push->propose.bytes);
        push_enter(push, PUSH_FAILED);
        exchange_fail_as(exchange, 413, "MANIFEST_INVALID", NULL,
                         "the manifest has too many references to fit in one Raft log entry");
        return;
    }
    push->propose.data = push;
    exchange_hold(exchange);
    FAILPOINT("manifest.before_propose");
    exchange_propose_with(exchange, &push->propose,
                          PROPOSE_MAY_BE_UNSEEN | (push->is_new ? PROPOSE_ANNOUNCED : 0),
                          manifest_applied_cb);
}

static void replicated_cb(struct replicate *request, enum error error, const struct reason *why)
{
    struct push *push = request->data;

    if (push->is_checking_copy) {
        CHECK(error == OK); /* The other nodes' copies suffice, whatever the check found. */
        push->is_checking_copy = false;
        if (push->state == PUSH_CHECKING_COPY) {
            finish(push);
        }
    } else {
        CHECK(push->state == PUSH_REPLICATING);
        if (error == OK) {
            propose_manifest(push);
        } else {
            push_fail(push, error, why);
        }
    }
    exchange_release(push->exchange);
}

/* Make the content durable: inside the entry if it is small (node/content/small_content.h), and
 * otherwise as files, unless enough other nodes have it already. */
static void store_content(struct push *push)
{
    struct worker *worker = exchange_worker(push->exchange);
    struct bytes name = exchange_parameter(push->exchange, "name");

    push->is_in_log = small_content_goes_in_log(worker, name, &push->digest, push->content.size);
    if (push->is_in_log) {
        propose_manifest(push);
        return;
    }
    push->replicate.data = push;
    exchange_hold(push->exchange);
    replicate_start(worker, &push->replicate, name, &push->digest, push->content, replicated_cb);
    if (push->replicate.is_known) {
        push->is_checking_copy = true;
        propose_manifest(push);
    } else {
        push_enter(push, PUSH_REPLICATING);
    }
}

static void date_found_cb(struct pushed_at *pushed)
{
    struct push *push = container_of(pushed, struct push, pushed);

    PRE(push->state == PUSH_FINDING_DATE);
    find_expiry(push);
    store_content(push);
    exchange_release(push->exchange);
}

static void find_date(struct push *push)
{
    push_enter(push, PUSH_FINDING_DATE);
    exchange_hold(push->exchange);
    pushed_at_settle(push->exchange, &push->pushed, &push->manifest, date_found_cb);
}

static void model_checked_cb(struct model_check *check, enum error error)
{
    struct push *push = container_of(check, struct push, model);

    PRE(push->state == PUSH_CHECKING_MODEL);
    if (error == OK) {
        find_date(push);
    } else {
        push_fail(push, error, &(struct reason){"no node can read the model's layers: try again"});
    }
    exchange_release(push->exchange);
}

static void check_model(struct push *push)
{
    if (!push->is_new || !push->manifest.claims_docker_model) {
        find_date(push);
        return;
    }
    push_enter(push, PUSH_CHECKING_MODEL);
    exchange_hold(push->exchange);
    model_check_start(exchange_worker(push->exchange), &push->model,
                      exchange_parameter(push->exchange, "name"), &push->manifest,
                      model_checked_cb);
}

/* --- checks ----------------------------------------------------------------------------------- */

/* Compute the body's digest, and compare it with the one that the reference or ?digest= names.
 * Without one, it is a sha256. False: an error was answered. */
static bool check_digest(struct push *push)
{
    struct exchange *exchange = push->exchange;
    struct digest wanted = push->reference.digest;
    struct bytes text;

    if (push->reference.is_tag && exchange_query(exchange, "digest", 0, &text) &&
        digest_parse(text, &wanted) != OK) {
        push_enter(push, PUSH_FAILED);
        exchange_fail_as(exchange, 400, "DIGEST_INVALID", NULL, "?digest= is not a digest");
        return false;
    }
    digest_of(wanted.algorithm == 0 ? DIGEST_SHA256 : wanted.algorithm, push->content,
              &push->digest);
    if (wanted.algorithm != 0 && !digest_equal(&wanted, &push->digest)) {
        push_fail(push, ERROR_DIGEST, NULL);
        return false;
    }
    return true;
}

/* False: an error was answered. */
static bool parse_body(struct push *push)
{
    struct bytes type = exchange_header(push->exchange, "Content-Type");
    struct reason why;
    enum error error = last_manifest_parse(exchange_worker(push->exchange)->content->last_manifest,
                                           &push->digest, push->content, type, &push->manifest,
                                           &why);

    if (error != OK) {
        push_fail(push, error, &why);
    }
    return error == OK;
}

/* Check sizes and quotas before the manifest is written to any disk, so that a refusal leaves
 * nothing behind. ERROR_MANIFEST_BLOB_UNKNOWN: this node lacks some of the manifest's
 * references. */
static enum error check_catalog(struct push *push, struct reason *why)
{
    struct bytes name = exchange_parameter(push->exchange, "name");
    struct manifest_record known;
    struct catalog_txn txn;
    enum error error = OK;

    catalog_read(exchange_worker(push->exchange)->catalog, &txn);
    push->is_new = catalog_manifest(&txn, name, &push->digest, &known) != OK;
    if (push->is_new) {
        error = catalog_quota_manifest_room(&txn, name, push->content.size,
                                            push->manifest.references, push->manifest.n_references,
                                            agreed_time_ms(exchange_worker(push->exchange)), why);
        if (error == OK) {
            error = manifest_check_sizes(&push->manifest, &txn, name, why);
        }
    }
    catalog_read_end(&txn);
    return error;
}

/* --- narrower rights than push ---------------------------------------------------------------- */

/* Signatures and SBOMs have a subject and no tag, or tags that only such manifests have. */
static bool is_attachment(const struct push *push)
{
    size_t i;

    for (i = 0; i < push->n_tags && attachment_tag_is(push->tags[i]); i++) {
    }
    return i == push->n_tags && (i > 0 || push->manifest.subject.algorithm != 0);
}

/* Docker 26 pushes an image, its attestation and their index under one tag
 * (store/catalog/content/index_parts.h). For a caller who may add tags but not move them, the
 * attestation is stored without the tag, and the index may take the tag from the image. When buildx
 * has just tagged the index, and Docker pushes it once more, all its parts are stored without the
 * tag. None of this holds for a tag of an earlier push or of another user. True: this is the index
 * that takes the tag, and the push has the condition for it. */
static bool admit_parts(struct push *push, struct bytes name)
{
    struct worker *worker = exchange_worker(push->exchange);
    struct manifest_record pushed = {.artifact_type = bytes_of_string(push->manifest.artifact_type),
                                     .subject = push->manifest.subject};
    struct buffer references;
    struct catalog_txn txn;
    struct tag_record tag;
    bool has_tag, is_own, is_index;

    buffer_init(&references, (REFERENCES_MAX + 1) * sizeof(struct reference));
    references_pack(&references, push->manifest.references, push->manifest.n_references);
    CHECK(buffer_status(&references) == OK);
    pushed.references = buffer_view(&references);
    catalog_read(worker->catalog, &txn);
    has_tag = catalog_tag(&txn, name, push->tags[0], &tag) == OK;
    is_own = has_tag && tag_is_being_pushed(&txn, name, push->tags[0],
                                            exchange_actor(push->exchange), agreed_time_ms(worker));
    is_index = is_own && index_only_attests(&txn, name, &pushed, &tag.digest);
    if (is_index) {
        push->is_only_new = true;
        push->condition = CONDITION_MATCH;
        push->expected = tag.digest;
    } else if (tag_has_just_got_part(&txn, name, push->tags[0], &push->digest,
                                     exchange_actor(push->exchange), agreed_time_ms(worker))) {
        push->is_only_new = false;
        push->condition = CONDITION_NONE;
        push->n_tags = 0;
    } else if (push->condition == CONDITION_NONE && (!has_tag || is_own) &&
               manifest_is_build_attestation(&txn, &pushed)) {
        push->n_tags = 0;
    }
    catalog_read_end(&txn);
    buffer_release(&references);
    return is_index;
}

/* The action needed by a caller who may not both add and move tags. If there are several tags, some
 * may be moved. */
static enum action wanted_action(struct push *push, struct bytes name, bool *has_tag)
{
    struct tag_record tag;
    struct catalog_txn txn;
    bool is_moved = push->n_tags > 1;

    *has_tag = false;
    if (is_attachment(push) && exchange_may(push->exchange, ACTION_ATTACH, name)) {
        return ACTION_ATTACH;
    }
    if (push->reference.is_tag && push->condition == CONDITION_NONE && !is_attachment(push) &&
        exchange_may(push->exchange, ACTION_ADD, name) && admit_parts(push, name)) {
        return ACTION_ADD;
    }
    if (push->n_tags == 1) {
        catalog_read(exchange_worker(push->exchange)->catalog, &txn);
        *has_tag = catalog_tag(&txn, name, push->tags[0], &tag) == OK;
        /* If-Match with another digest moves the tag, even if this node does not know the tag
         * yet. */
        is_moved =
            (*has_tag && !digest_equal(&tag.digest, &push->digest)) ||
            (push->condition == CONDITION_MATCH && !digest_equal(&push->expected, &push->digest));
        catalog_read_end(&txn);
    }
    return is_moved ? ACTION_RETAG : ACTION_ADD;
}

/* False: an error was answered. */
static bool may_put(struct push *push)
{
    struct bytes name = exchange_parameter(push->exchange, "name");
    enum action action;
    struct reason why;
    enum error error;
    bool has_tag;

    /* Not ACTION_PUSH: the push would then rely on its other parts, such as deleting. */
    if (exchange_may(push->exchange, ACTION_RETAG, name) &&
        exchange_may(push->exchange, ACTION_ADD, name)) {
        return true;
    }
    action = wanted_action(push, name, &has_tag);
    error = exchange_check_action(push->exchange, action, name, &why);
    if (error == OK && action == ACTION_RETAG && push->n_tags > 1) { /* Some tags may be new. */
        error = exchange_check_action(push->exchange, ACTION_ADD, name, &why);
    }
    if (error != OK && action == ACTION_RETAG) {
        refuse_move(push, error, &why);
        return false;
    }
    if (error != OK) {
        push_fail(push, error, &why);
        return false;
    }
    /* Another node may set the tag meanwhile, and this push would then move it, so the log checks
     * the condition again. */
    if (action == ACTION_ADD && push->n_tags == 1 && push->condition == CONDITION_NONE &&
        !exchange_may(push->exchange, ACTION_RETAG, name)) {
        push->is_only_new = true;
        push->condition = has_tag ? CONDITION_MATCH : CONDITION_ABSENT;
        push->expected = push->digest;
    }
    return true;
}

/* --- the request ------------------------------------------------------------------------------ */

/* Is it the push of a caller who may only add tags, to a tag that this node does not know? */
static bool adds_unknown_tag(const struct push *push)
{
    return push->is_only_new && push->condition == CONDITION_ABSENT && push->reference.is_tag;
}

static void caught_up_cb(struct control_read *read, enum error status)
{
    struct push *push = read->data;
    struct reason why;
    enum error error = check_catalog(push, &why);

    PRE(push->state == PUSH_CATCHING_UP);
    (void)status; /* Without a quorum, the push fails later. */
    /* The tag may be known now. */
    if (adds_unknown_tag(push)) {
        (void)admit_parts(push, exchange_parameter(push->exchange, "name"));
    }
    /* If references are still missing, the log refuses them with a list of all digests, unless gaps
     * are allowed. */
    if (error == OK || error == ERROR_MANIFEST_BLOB_UNKNOWN) {
        check_model(push);
    } else {
        push_fail(push, error, &why);
    }
    exchange_release(push->exchange);
}

/* This node's catalog may be behind: meanwhile there may be more space or content. */
static void catch_up(struct push *push)
{
    push_enter(push, PUSH_CATCHING_UP);
    push->read.data = push;
    exchange_hold(push->exchange);
    control_read(exchange_worker(push->exchange), &push->read, caught_up_cb);
}

static void body_read_cb(struct exchange *exchange, struct bytes body)
{
    struct push *push = exchange_data(exchange);
    struct reason why;

    PRE(push->state == PUSH_READING_BODY);
    push->content = body;
    if (!check_digest(push) || !parse_body(push) || !may_put(push)) {
        return;
    }
    /* Another node may just have taken the index whose part this is: see admit_parts(). */
    if (check_catalog(push, &why) == OK && !adds_unknown_tag(push)) {
        check_model(push);
    } else {
        catch_up(push);
    }
}

static bool add_tag(struct push *push, struct bytes tag)
{
    size_t i;

    for (i = 0; i < push->n_tags; i++) {
        if (bytes_equal(push->tags[i], tag)) {
            return true;
        }
    }
    if (push->n_tags == TAGS_MAX) {
        exchange_fail_as(push->exchange, 414, "UNSUPPORTED", NULL,
                         "at most %d tags can be pushed with one manifest", TAGS_MAX);
        return false;
    }
    push->tags[push->n_tags++] = tag;
    return true;
}

static bool read_tags(struct push *push)
{
    struct exchange *exchange = push->exchange;
    struct bytes tag;
    size_t i;

    if (push->reference.is_tag) {
        return add_tag(push, push->reference.tag);
    }
    for (i = 0; exchange_query(exchange, "tag", i, &tag); i++) {
        if (!tag_is_valid(tag)) {
            exchange_fail_as(exchange, 400, "NAME_INVALID", NULL, "?tag= is not a tag");
            return false;
        }
        if (!add_tag(push, tag)) {
            return false;
        }
    }
    return true;
}

/* For tags: If-None-Match: * only creates; If-Match: "digest" only replaces that digest. */
static bool read_condition(struct push *push)
{
    struct exchange *exchange = push->exchange;
    struct bytes none_match = exchange_header(exchange, "If-None-Match");
    struct bytes match = exchange_header(exchange, "If-Match");

    /* An empty header is a condition, too: scripts send it if a variable is unset. */
    if (none_match.data == NULL && match.data == NULL) {
        return true;
    }
    push->condition = none_match.data != NULL ? CONDITION_ABSENT : CONDITION_MATCH;
    if (push->n_tags != 1 || (none_match.data != NULL && match.data != NULL) ||
        (none_match.data != NULL && !bytes_equal_string(none_match, "*")) ||
        !if_match_read(exchange, &push->expected)) {
        exchange_fail_as(
            exchange, 400, "UNSUPPORTED", NULL,
            "send either If-None-Match: * or If-Match: \"<digest>\", and only with a single tag");
        return false;
    }
    return true;
}

void manifest_put_handler(struct exchange *exchange)
{
    struct push *push;

    if (!write_rule_allows(exchange, manifest_put_handler)) {
        return;
    }
    push = memory_zero(sizeof *push);
    push->exchange = exchange;
    push->state = PUSH_READING_BODY;
    exchange_set_data(exchange, push, push_free);
    if (reference_read(exchange, &push->reference) && read_tags(push) && read_condition(push) &&
        (push->n_tags == 0 || pushed_at_read(exchange, &push->pushed))) {
        exchange_read_body(exchange, MANIFEST_SIZE_MAX, body_read_cb);
    }
}
