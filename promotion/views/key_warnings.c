#include "promotion/views/key_warnings.h"

#include "base/json.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/account_search.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/name.h"
#include "store/catalog/name_set.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr size_t ROBOTS_NAMED = 10;
constexpr size_t ROBOT_NAMES_SIZE = 4096;

/* --- approvers -------------------------------------------------------------------------------- */

struct reach {
    struct bytes pattern;
    unsigned actions;
};

static void add_overlapping(void *data, struct bytes, struct bytes grants)
{
    struct reach *reach = data;
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & GRANT_DENIES) == 0 &&
            repository_globs_overlap(grant.glob, reach->pattern)) {
            reach->actions |= rights_settle(&(struct rights){.allowed = grant.bits & ACTIONS_ALL});
        }
    }
}

/* The actions that the robot is granted on some of the stage's repositories. */
static unsigned actions_in(struct catalog_txn *txn, struct bytes robot, const struct stage *stage)
{
    struct reach reach = {stage->repos.text};

    subject_walk(txn, robot, add_overlapping, &reach);
    return reach.actions;
}

/* A gate, and what a robot can do for the promotions that come to it. */
struct trial {
    struct account_search *accounts;
    struct bytes robot;
    const struct pipeline *pipeline;
    const struct stage *stage;
    const struct gate *gate;
    bool builds, requests;
};

/* Are too few approvers left without the key's holders, and the person? Either may be missing. */
static bool lacks_without(const struct trial *trial, const struct robot_key *key,
                          struct bytes person)
{
    struct account_search *accounts = trial->accounts;
    struct names people = {.n = 0};
    struct reason unused;
    struct bytes holder;
    bool lacks;

    NAME_FOR_EACH (holder, key != NULL ? key->holders : BYTES_NONE) {
        names_add(&people, catalog_person(accounts->txn, holder));
    }
    if (person.size > 0) {
        names_add(&people, person);
    }
    accounts->builders = trial->builds ? &people : NULL;
    accounts->requesters = trial->requests ? &people : NULL;
    lacks = trial->gate->kind->lacks_people(trial->gate, trial->stage, accounts, &unused);
    accounts->builders = accounts->requesters = NULL;
    free(people.more);
    return lacks && !accounts->is_cut;
}

static json_t *advise_on_newest(const struct trial *trial, const struct robot_key *key)
{
    struct bytes robot = trial->robot;

    if (lacks_without(trial, key, BYTES_NONE)) {
        return json_sprintf(
            "Ask an administrator of the cluster to run: caisson robot rotate " BYTES_FMT
            " --person USER, with a user whose approval is not needed",
            BYTES_ARG(robot));
    }
    return json_sprintf(
        "To leave an approver, run: caisson robot rotate " BYTES_FMT " --person " BYTES_FMT,
        BYTES_ARG(robot), BYTES_ARG(catalog_person(trial->accounts->txn, key->receiver)));
}

/* NULL: no key of the robot is what keeps the gate from passing. */
static json_t *warn_of_gate(const struct trial *trial)
{
    struct robot_key keys[ROBOT_KEYS_MAX];
    size_t n = catalog_robot_keys(trial->accounts->txn, trial->robot, keys);
    struct bytes person = catalog_person(trial->accounts->txn, trial->robot);
    const struct robot_key *key = NULL;
    json_t *advice, *warning;

    for (size_t i = n; i-- > 0 && key == NULL;) {
        if (keys[i].holders.size > 0 && keys[i].ends_ms > keys[n - 1].made_ms &&
            lacks_without(trial, &keys[i], person)) {
            key = &keys[i];
        }
    }
    if (key == NULL || lacks_without(trial, NULL, BYTES_NONE)) {
        return NULL;
    }
    advice = key == &keys[n - 1] && key->receiver.size > 0
                 ? advise_on_newest(trial, key)
                 : json_string("Build again with a new key what has not been approved yet");
    warning = json_sprintf(
        "warning: in pipeline %s, the gate %s of stage %s cannot pass for what " BYTES_FMT
        " pushes or requests with its %s key, because neither the robot's person, " BYTES_FMT
        ", nor whoever had that key can approve it. %s",
        trial->pipeline->name, trial->gate->id, trial->stage->name, BYTES_ARG(trial->robot),
        key == &keys[n - 1] ? "newest" : "earlier", BYTES_ARG(person), json_string_value(advice));
    json_decref(advice);
    return warning;
}

static json_t *warn_of_stage(struct trial *trial)
{
    struct catalog_txn *txn = trial->accounts->txn;
    const struct stage *stage = trial->stage;
    json_t *warning = NULL;

    trial->builds = false;
    for (const struct stage *from = stage->from; from != NULL; from = from->from) {
        trial->builds |= !from->is_promotion_only &&
                         (actions_in(txn, trial->robot, from) & ACTION_ADD) != 0;
    }
    trial->requests = stage->from != NULL &&
                      (actions_in(txn, trial->robot, stage->from) & ACTION_PROMOTE) != 0;
    for (size_t i = 0; i < stage->n_gates && warning == NULL; i++) {
        trial->gate = &stage->gates[i];
        if ((trial->builds || trial->requests) && trial->gate->mode == GATE_ENFORCE &&
            trial->gate->kind->lacks_people != NULL) {
            warning = warn_of_gate(trial);
        }
    }
    return warning;
}

/* The warning about the first such gate, or NULL. */
static json_t *warn_of_robot(struct account_search *accounts, struct bytes robot)
{
    struct policy_record policy;
    json_t *warning = NULL;

    POLICY_FOR_EACH (policy, accounts->txn) {
        struct pipeline *pipeline;

        if (policy_load(accounts->txn, policy.name, &pipeline, NULL) != OK) {
            continue;
        }
        for (size_t i = 0; i < pipeline->n_stages && warning == NULL; i++) {
            warning =
                warn_of_stage(&(struct trial){accounts, robot, pipeline, &pipeline->stages[i]});
        }
        pipeline_release(pipeline);
        if (warning != NULL) {
            break;
        }
    }
    return warning;
}

static bool has_holders(struct catalog_txn *txn, struct bytes robot)
{
    struct robot_key keys[ROBOT_KEYS_MAX];
    size_t n = catalog_robot_keys(txn, robot, keys);

    while (n > 0 && keys[n - 1].holders.size == 0) {
        n--;
    }
    return n > 0;
}

void key_warnings_of_approvers(const json_t *difference, json_t *warnings)
{
    (void)json_array_extend(warnings, json_object_get(difference, "key_shortfalls"));
}

/* --- keys that stop writing ------------------------------------------------------------------- */

/* {ROBOT: [KEY NAME]} */
static json_t *find_demoted(struct catalog_txn *txn)
{
    json_t *robots = json_object();

    TABLE_FOR_EACH (row, txn, TABLE_ROBOT_KEYS) {
        struct robot_key key;
        const char *robot;

        robot_key_unpack(row.key, row.value, &key);
        if (key.receiver.size == 0 || !key_is_demoted(txn, key.hash)) {
            continue;
        }
        robot = (const char *)key.owner.data;
        if (json_object_getn(robots, robot, key.owner.size) == NULL) {
            json_object_setn_new(robots, robot, key.owner.size, json_array());
        }
        json_array_append_new(json_object_getn(robots, robot, key.owner.size),
                              json_of_text(key.name));
    }
    return robots;
}

static bool has_writing_key(struct catalog_txn *txn, struct bytes robot, const json_t *names,
                            uint64_t now_ms)
{
    struct robot_key keys[ROBOT_KEYS_MAX];
    size_t n = catalog_robot_keys(txn, robot, keys);

    for (size_t i = 0; i < n; i++) {
        if (keys[i].ends_ms > now_ms && json_list_has(names, keys[i].name) &&
            !key_is_demoted(txn, keys[i].hash)) {
            return true;
        }
    }
    return false;
}

void key_warnings_of_demotion(struct catalog_txn *before, const json_t *difference, uint64_t now_ms,
                              json_t *warnings)
{
    struct buffer robots;
    const char *robot;
    json_t *names;
    size_t n = 0;

    buffer_init(&robots, ROBOT_NAMES_SIZE);
    json_object_foreach(json_object_get(difference, "demoted_keys"), robot, names)
    {
        if (has_writing_key(before, bytes_of_string(robot), names, now_ms) && n++ < ROBOTS_NAMED) {
            buffer_print(&robots, "%s%s", n > 1 ? ", " : "", robot);
        }
    }
    if (n > ROBOTS_NAMED) {
        buffer_print(&robots, " and %zu more", n - ROBOTS_NAMED);
    }
    if (n > 0) {
        json_array_append_new(
            warnings,
            json_sprintf("warning: keys of the robot%s %s stop writing, because the account that "
                         "received them no longer leads the team: another lead must replace "
                         "them with caisson robot rotate",
                         n > 1 ? "s" : "", buffer_string(&robots)));
    }
    buffer_release(&robots);
}

/* --- the state after the command -------------------------------------------------------------- */

void key_warnings_note(struct account_search *accounts, json_t *difference)
{
    const json_t *changes = json_object_get(difference, "changes");
    json_t *shortfalls = json_array();

    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *change = json_array_get(changes, i);
        struct bytes name = json_member_bytes(change, "name");
        json_t *warning = bytes_equal_string(json_member_bytes(change, "kind"), "robot") &&
                                  has_holders(accounts->txn, name)
                              ? warn_of_robot(accounts, name)
                              : NULL;

        if (warning != NULL) {
            json_array_append_new(shortfalls, warning);
        }
    }
    json_object_set_new(difference, "key_shortfalls", shortfalls);
    json_object_set_new(difference, "demoted_keys", find_demoted(accounts->txn));
}
