#include "promotion/policy/policy_change.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/text/document.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/pattern_rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* TABLE_PIPELINES: "c" name -> [revision, base, document, author, time, until, [person, ...]], and
 * from ACCOUNT_LEVEL on the times of their agreement; then the author's rights, if there are any;
 * then the owner and is_delegated, if there is an owner. */

constexpr int CHANGE_FIELDS = 7;
constexpr int RESULT_FIELDS = 4; /* Without the pipeline. */
constexpr uint64_t EXPIRE_DEFAULT_MS = 7 * 24 * 3600 * 1000;
constexpr size_t DOCUMENT_MAX = (size_t)PIPELINE_SIZE_MAX * 6;

static struct table_key key_of(struct bytes name)
{
    return key_of_names(BYTES_LITERAL("c"), name);
}

void policy_change_read(struct bytes value, struct policy_change *out)
{
    struct unpacker in;
    size_t n, i;

    unpack_start(&in, value);
    n = unpack_array(&in);
    unpack_digest(&in, &out->revision);
    unpack_digest(&in, &out->base);
    out->document = unpack_string(&in, DOCUMENT_MAX);
    out->subject = BYTES_NONE;
    out->author = unpack_string(&in, ACTOR_MAX);
    out->time_ms = unpack_uint(&in);
    out->until_ms = unpack_uint(&in);
    out->n_people = unpack_array(&in);
    CHECK(out->n_people <= CHANGE_PEOPLE_MAX);
    for (i = 0; i < out->n_people; i++) {
        out->people[i] = unpack_string(&in, ACTOR_MAX);
        out->agreed_ms[i] = 0;
    }
    if (n > CHANGE_FIELDS) {
        unpack_array_of(&in, out->n_people);
        for (i = 0; i < out->n_people; i++) {
            out->agreed_ms[i] = unpack_uint(&in);
        }
    }
    out->rights = n > CHANGE_FIELDS + 1 ? unpack_bin(&in, AUTH_CONTEXT_RIGHTS_MAX) : BYTES_NONE;
    out->owner = n > CHANGE_FIELDS + 2 ? unpack_string(&in, NAME_MAX_SIZE) : BYTES_NONE;
    out->is_delegated = n > CHANGE_FIELDS + 2 && unpack_bool(&in);
    CHECK(unpack_end(&in) == OK);
}

uint64_t policy_change_end(struct catalog_txn *txn, const struct policy_change *change)
{
    return stamp_deadline(txn, change->time_ms, change->until_ms);
}

bool policy_change_has_lapsed(struct catalog_txn *txn, const struct policy_change *change)
{
    if (change->is_delegated &&
        (!catalog_account_persists(txn, change->author, change->time_ms) ||
         (pattern_rights_of_subject(txn, change->author, change->owner) & ACTION_ADMIN) == 0)) {
        return true;
    }
    return !auth_context_rights_last(txn, change->author, change->time_ms, change->rights);
}

bool policy_change_may_end(const struct command_context *context,
                           const struct policy_change *change, struct outcome *outcome)
{
    if (!context->is_delegated || bytes_equal(change->author, context->actor) ||
        policy_change_has_lapsed(context->txn, change)) {
        return true;
    }
    (void)outcome_fail(outcome, ERROR_CONFLICT,
                       "somebody else has proposed another change of this setting: wait until it "
                       "is approved or rejected (caisson pipeline show --pending)");
    return false;
}

enum error policy_change_check_owner(const struct policy_change *change, struct bytes owner,
                                     struct reason *why)
{
    return !change->is_delegated || bytes_equal(change->owner, owner)
               ? OK
               : fail(why, ERROR_CONFLICT,
                      "the setting has got another owner since a team's lead proposed this change: "
                      "reject the change");
}

enum error policy_change_find(struct catalog_txn *txn, struct bytes name, uint64_t now_ms,
                              struct policy_change *out)
{
    struct policy_record record;
    struct table_key key;
    struct bytes value;

    if (policy_find(txn, name, &record) != OK) {
        return ERROR_NOT_FOUND;
    }
    key = key_of(name);
    if (table_get(txn, TABLE_PIPELINES, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    policy_change_read(value, out);
    return digest_equal(&out->base, &record.revision) && now_ms < policy_change_end(txn, out)
               ? OK
               : ERROR_NOT_FOUND;
}

unsigned policy_change_count(struct catalog_txn *txn, const struct policy_change *change,
                             const struct people_rule *rule)
{
    bool asks_accounts = !replays_below(txn, ACCOUNT_LEVEL);
    struct bytes people[CHANGE_PEOPLE_MAX];
    size_t n = 0, i;

    for (i = 0; i < change->n_people; i++) {
        if (approvers_include(txn, rule, change->people[i]) &&
            (!asks_accounts ||
             catalog_account_stands(txn, change->people[i], change->agreed_ms[i]))) {
            n = people_add(txn, change->people[i], people, n);
        }
    }
    return (unsigned)n;
}

struct people_setting policy_change_setting(const struct pipeline *pipeline)
{
    return (struct people_setting){"", "", &pipeline->changes, 1, pipeline->changes.states_min};
}

unsigned policy_change_quorum(struct catalog_txn *txn, const struct pipeline *pipeline)
{
    const struct people_setting vote = policy_change_setting(pipeline);

    if (pipeline->changes.min == 0 || vote.is_stated ||
        (txn != NULL && (catalog_level(txn) < LEVEL_12 || kept_meanings_have(txn, &vote)))) {
        return pipeline->changes.min;
    }
    return CHANGE_QUORUM_DEFAULT;
}

json_t *policy_change_people(const struct policy_change *change)
{
    json_t *people = json_array();

    for (size_t i = 0; i < change->n_people; i++) {
        json_array_append_new(
            people, json_stringn((const char *)change->people[i].data, change->people[i].size));
    }
    return people;
}

bool policy_change_agree(const struct command_context *context, struct policy_change *change,
                         struct outcome *outcome)
{
    size_t place = 0;

    while (place < change->n_people && !bytes_equal(change->people[place], context->actor)) {
        place++;
    }
    if (place == CHANGE_PEOPLE_MAX) {
        (void)outcome_fail(outcome, ERROR_TOO_LARGE, "%d people have already approved this change",
                           CHANGE_PEOPLE_MAX);
        return false;
    }
    change->n_people += place == change->n_people;
    change->people[place] = context->actor;
    change->agreed_ms[place] = context->stamp_ms;
    return true;
}

void policy_change_put(struct catalog_txn *txn, const struct table_key *key,
                       const struct policy_change *change)
{
    bool has_times = !replays_below(txn, ACCOUNT_LEVEL);
    bool has_owner = change->owner.size > 0;
    bool has_rights = has_times && (change->rights.size > 0 || has_owner);
    struct buffer value;
    size_t i;

    buffer_init(&value, DOCUMENT_MAX + AUTH_CONTEXT_RIGHTS_MAX +
                            (size_t)CHANGE_PEOPLE_MAX * (ACTOR_MAX + 16) + NAME_MAX_SIZE + 1024);
    pack_array(&value,
               CHANGE_FIELDS + (size_t)has_times + (size_t)has_rights + (has_owner ? 2 : 0));
    pack_digest(&value, &change->revision);
    pack_digest(&value, &change->base);
    pack_string(&value, change->document);
    pack_string(&value, change->author);
    pack_uint(&value, change->time_ms);
    pack_uint(&value, change->until_ms);
    pack_array(&value, change->n_people);
    for (i = 0; i < change->n_people; i++) {
        pack_string(&value, change->people[i]);
    }
    if (has_times) {
        pack_array(&value, change->n_people);
        for (i = 0; i < change->n_people; i++) {
            pack_uint(&value, change->agreed_ms[i]);
        }
    }
    if (has_rights) {
        pack_bin(&value, change->rights);
    }
    if (has_owner) {
        pack_string(&value, change->owner);
        pack_bool(&value, change->is_delegated);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_PIPELINES, table_key_view(key), buffer_view(&value));
    buffer_release(&value);
}

void policy_change_save(struct catalog_txn *txn, struct bytes name,
                        const struct policy_change *change)
{
    struct table_key key = key_of(name);

    policy_change_put(txn, &key, change);
}

void policy_change_drop(struct catalog_txn *txn, struct bytes name)
{
    struct table_key key = key_of(name);

    (void)table_delete(txn, TABLE_PIPELINES, table_key_view(&key));
}

enum error policy_changes_parse(const json_t *object, struct pipeline *out, struct reason *why)
{
    static const char *const allowed[] = {"group", "users", "min", "expire", NULL};
    enum error error;

    if (object == NULL) {
        return OK;
    }
    out->changes_ms = EXPIRE_DEFAULT_MS;
    error = document_check_members(object, "changes", allowed, NULL, why);
    if (error == OK) {
        error = people_parse(object, "changes", out->document, &out->changes, why);
    }
    if (error == OK && out->changes.users == NULL) {
        error = fail(why, ERROR_INVALID,
                     "changes: specify who must approve changes: a group or a list of users, and "
                     "how many of them (min)");
    }
    if (error == OK) {
        error = pipeline_duration(out->level, object, "changes", "expire", &out->changes_ms, why);
        error = error == ERROR_NOT_FOUND ? OK : error;
    }
    if (error == OK && out->changes_ms == 0) {
        error = fail(why, ERROR_INVALID, "changes: expire must be greater than zero");
    }
    return error;
}

void policy_result_write(struct buffer *out, const struct policy_result *result)
{
    bool has_pipeline = result->pipeline[0] != '\0';

    pack_array(out, has_pipeline ? RESULT_FIELDS + 1 : RESULT_FIELDS);
    pack_uint(out, result->number);
    pack_digest(out, &result->revision);
    pack_uint(out, result->given);
    pack_uint(out, result->wanted);
    if (has_pipeline) {
        pack_text(out, result->pipeline);
    }
}

enum error policy_result_read(struct bytes body, struct policy_result *out)
{
    struct bytes pipeline = BYTES_LITERAL("");
    struct unpacker in;
    size_t n;

    unpack_start(&in, body);
    n = unpack_array(&in);
    out->number = unpack_uint(&in);
    unpack_digest(&in, &out->revision);
    out->given = unpack_uint(&in);
    out->wanted = unpack_uint(&in);
    if (n > RESULT_FIELDS) {
        pipeline = unpack_string(&in, PIPELINE_NAME_MAX);
    }
    snprintf(out->pipeline, sizeof out->pipeline, BYTES_FMT, BYTES_ARG(pipeline));
    return unpack_end(&in);
}

bool policy_result_waits(struct bytes body, struct policy_result *out)
{
    return policy_result_read(body, out) == OK && out->revision.algorithm != 0 &&
           out->given < out->wanted;
}

void command_pipeline_decide(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes name, const struct digest *revision, bool is_approval)
{
    command_begin(out, COMMAND_PIPELINE_DECIDE, id, actor);
    pack_array(out, 3);
    pack_string(out, name);
    pack_digest(out, revision);
    pack_bool(out, is_approval);
}
