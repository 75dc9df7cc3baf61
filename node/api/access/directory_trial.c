#include "node/api/access/directory_trial.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/access/access.h"
#include "node/access/directory/directories.h"
#include "node/access/directory/survey.h"
#include "node/access/directory_admission.h"
#include "node/access/directory_login.h"
#include "node/access/login_providers.h"
#include "node/access/logins.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/catalog_read.h"

#include <stdlib.h>
#include <string.h>

struct trial {
    struct exchange *exchange;
    json_t *body;
    struct directory_lookup lookup, aside; /* The person; the lookups after that. */
    struct survey survey;
    struct login_providers providers;
    size_t provider;   /* Index of the next one to ask. */
    const char *rival; /* The directory that a login would find the name in first, or NULL. */
};

static void trial_free(void *data)
{
    struct trial *trial = data;

    json_decref(trial->body);
    free(trial);
}

/* --- the answer ------------------------------------------------------------------------------- */

/* The groups here that the person is in, each with the directory's group that is mapped to it. */
static json_t *groups_json(struct catalog_txn *txn, const struct directory_lookup *lookup)
{
    const struct memberships *found = &lookup->groups;
    json_t *list = json_array();
    struct mapping mapping;

    MAPPING_FOR_EACH (mapping, txn, bytes_of_string(lookup->provider)) {
        for (size_t i = 0; i < found->n_mapped; i++) {
            if (memcmp(found->mapped + i * EXTERNAL_GROUP_SIZE, mapping.id, EXTERNAL_GROUP_SIZE) ==
                0) {
                json_array_append_new(list,
                                      json_pack("{s:o, s:o}", "group", json_of_text(mapping.group),
                                                "through", json_of_text(mapping.value)));
            }
        }
    }
    return list;
}

/* Long texts may have been cut within a character, which JSON does not allow. */
static json_t *text_json(const char *text)
{
    size_t size = strlen(text);
    json_t *value = json_stringn(text, size);

    while (value == NULL && size > 0) {
        value = json_stringn(text, --size);
    }
    return value;
}

static bool has_mappings(struct catalog_txn *txn, const char *provider)
{
    struct mapping mapping;

    MAPPING_FOR_EACH (mapping, txn, bytes_of_string(provider)) {
        return true;
    }
    return false;
}

static void add_person(const struct directory_lookup *lookup, struct catalog_txn *txn,
                       json_t *answer)
{
    char user[ACTOR_MAX + 1];
    struct reason why = {""};
    enum admission admission = directory_admission(txn, lookup, user, &why);

    json_object_set_new(answer, "entry", text_json(lookup->person.dn));
    json_object_set_new(answer, "user", text_json(user));
    json_object_set_new(answer, "account", json_string(person_state_text(lookup->person.state)));
    json_object_set_new(answer, "groups", groups_json(txn, lookup));
    if (why.text[0] == '\0' && lookup->person.state == PERSON_LOCKED) {
        reason_set(&why, "the account is locked until the directory unlocks it");
    }
    if (why.text[0] == '\0') {
        return;
    }
    reason_prefix(&why, "a login is refused");
    json_object_set_new(answer, "refusal", text_json(why.text));
    /* A new directory is tested before its first group is mapped. */
    if (admission != ADMISSION_NO_GROUP || has_mappings(txn, lookup->provider)) {
        json_object_set_new(answer, "works", json_false());
        json_object_set_new(answer, "problem", text_json(why.text));
    }
}

static json_t *warnings_json(const struct trial *trial)
{
    const struct survey *survey = &trial->survey;
    json_t *list = json_array();

    for (size_t i = 0; i < survey->n_warnings && i < SURVEY_WARNINGS; i++) {
        json_array_append_new(list, text_json(survey->warnings[i].text));
    }
    if (survey->n_warnings > SURVEY_WARNINGS) {
        json_array_append_new(list, json_sprintf("%zu more mapped groups have errors",
                                                 survey->n_warnings - SURVEY_WARNINGS));
    }
    if (survey->n_skipped > 0) {
        json_array_append_new(
            list, json_sprintf("there was no time to check %zu mapped groups", survey->n_skipped));
    }
    if (trial->lookup.groups.is_full) {
        json_array_append_new(list,
                              json_sprintf("the user is in more than %u mapped groups: the grants "
                                           "and deny rules of the other groups are ignored",
                                           EXTERNAL_GROUPS_MAX));
    }
    if (trial->rival != NULL) {
        json_array_append_new(
            list,
            json_sprintf("a login with this name uses the directory %s, which also has the name",
                         trial->rival));
    }
    return list;
}

static void answer_trial(struct trial *trial)
{
    const struct directory_lookup *lookup = &trial->lookup;
    struct catalog_txn txn;
    struct exchange *exchange = trial->exchange;
    json_t *steps = json_array(), *answer;

    for (size_t i = 0; i < lookup->n_steps; i++) {
        const struct step_record *step = &lookup->steps[i];

        json_array_append_new(
            steps, json_pack("{s:s, s:f, s:o}", "step", lookup_step_name(step->step), "ms",
                             (double)step->ns / 1e6, "result", text_json(step->text)));
    }
    answer = json_pack("{s:b, s:o, s:o}", "works", lookup->error == OK, "steps", steps, "warnings",
                       warnings_json(trial));
    if (lookup->error == OK) {
        catalog_read(exchange_worker(exchange)->catalog, &txn);
        add_person(lookup, &txn, answer);
        catalog_read_end(&txn);
    } else {
        json_object_set_new(answer, "problem", text_json(lookup->why.text));
    }
    exchange_answer_json(exchange, 200, answer);
    exchange_release(exchange);
}

/* --- the lookups ------------------------------------------------------------------------------ */

static void ask(struct trial *trial, struct directory_lookup *lookup, lookup_cb cb)
{
    struct worker *worker = exchange_worker(trial->exchange);

    lookup->data = trial;
    directory_ask(directory_logins_directories(logins_directory(access_logins(worker->access))),
                  &worker->mailbox, lookup, cb);
}

static void rival_cb(struct directory_lookup *lookup);

static void ask_rival(struct trial *trial)
{
    const char *name =
        trial->provider < trial->providers.n ? trial->providers.names[trial->provider] : NULL;

    if (trial->lookup.error != OK || name == NULL || strcmp(name, trial->lookup.provider) == 0) {
        answer_trial(trial);
        return;
    }
    trial->aside = (struct directory_lookup){.kind = LOOKUP_PERSON,
                                             .typed = trial->lookup.typed,
                                             .until_ms = clock_monotonic_ms() +
                                                         LOOKUP_MS / trial->providers.n};
    memcpy(trial->aside.provider, name, sizeof trial->aside.provider);
    ask(trial, &trial->aside, rival_cb);
}

static void rival_cb(struct directory_lookup *lookup)
{
    struct trial *trial = lookup->data;

    if (lookup->error == OK) {
        trial->rival = lookup->provider;
        answer_trial(trial);
    } else {
        trial->provider++;
        ask_rival(trial);
    }
}

static void surveyed_cb(struct directory_lookup *lookup)
{
    struct trial *trial = lookup->data;

    if (lookup->error != OK) {
        trial->survey.warnings[0] = lookup->why;
        trial->survey.n_warnings = 1;
    }
    ask_rival(trial);
}

static void found_cb(struct directory_lookup *lookup)
{
    struct trial *trial = lookup->data;

    if (lookup->n_steps <= 1) { /* It did not get beyond the connection. */
        answer_trial(trial);
        return;
    }
    trial->aside =
        (struct directory_lookup){.kind = LOOKUP_SURVEY, .is_test = true, .survey = &trial->survey};
    memcpy(trial->aside.provider, lookup->provider, sizeof lookup->provider);
    ask(trial, &trial->aside, surveyed_cb);
}

static void test_body_cb(struct exchange *exchange, struct bytes bytes)
{
    struct trial *trial = exchange_data(exchange);
    static const char *const texts[] = {"user", NULL};
    struct directory_lookup *lookup = &trial->lookup;
    struct identity_provider provider;
    struct catalog_txn txn;
    struct reason why = {""};
    enum error error = json_parse(bytes, API_BODY_MAX, &trial->body, &why);

    if (error == OK) {
        error = json_body_check_texts(trial->body, "the test", texts, NULL, &why);
    }
    if (error == OK) {
        error = document_text(trial->body, "the test", "user", &lookup->typed, &why);
    }
    if (error == OK && (lookup->typed.size == 0 || lookup->typed.size > ACCOUNT_TYPED_MAX)) {
        error = fail(&why, ERROR_INVALID, "\"user\" must be a login name");
    }
    if (error == OK) {
        catalog_read(exchange_worker(exchange)->catalog, &txn);
        if (catalog_provider(&txn, exchange_parameter(exchange, "directory"), &provider) == OK &&
            provider.kind == PROVIDER_DIRECTORY) {
            memcpy(lookup->provider, provider.name.data, provider.name.size);
            login_providers_find(&txn, lookup->typed, &trial->providers);
        } else {
            error = fail(&why, ERROR_NOT_FOUND, "there is no such directory");
        }
        catalog_read_end(&txn);
    }
    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return;
    }
    lookup->kind = LOOKUP_PERSON;
    lookup->is_test = true;
    exchange_hold(exchange);
    ask(trial, lookup, found_cb);
}

void directory_trial_start(struct exchange *exchange)
{
    struct trial *trial = memory_zero(sizeof *trial);

    trial->exchange = exchange;
    exchange_set_data(exchange, trial, trial_free);
    exchange_read_body(exchange, API_BODY_MAX, test_body_cb);
}
