#include "node/access/directory/request.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/json.h"
#include "node/core/secret_file.h"
#include "node/core/worker.h"

#include <stdio.h>
#include <string.h>

/* A node whose packets are dropped uses up the whole time of a lookup. The next one still gets this
 * much, which keeps a login within docker's 15 seconds. */
constexpr unsigned SPARE_MS = 3000;

/* Members exchange these by their place in the lists, so only append to them. */
static const enum lookup_kind kinds[] = {LOOKUP_PERSON, LOOKUP_PASSWORD, LOOKUP_PEOPLE};
static const enum error errors[] = {ERROR_DENIED,       OK,         ERROR_NOT_FOUND,
                                    ERROR_UNAUTHORIZED, ERROR_BUSY, ERROR_UNAVAILABLE};

constexpr size_t KINDS_N = sizeof kinds / sizeof kinds[0];
constexpr size_t ERRORS_N = sizeof errors / sizeof errors[0];

/* --- people and their groups in JSON ---------------------------------------------------------- */

static bool read_flag(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

/* Copies at most `most` bytes. False: there are more, or they are malformed. */
static bool read_bytes(const json_t *object, const char *key, void *out, size_t most, size_t *size)
{
    struct buffer bytes;
    bool is_read;

    buffer_init(&bytes, ERRAND_TEXT_MAX);
    is_read = errand_unpack(object, key, &bytes) && bytes.size <= most;
    *size = is_read ? bytes.size : 0;
    if (*size > 0) {
        memcpy(out, bytes.data, *size);
    }
    buffer_release(&bytes);
    return is_read;
}

static bool read_text(const json_t *object, const char *key, char *out, size_t size)
{
    size_t length;
    bool is_read = read_bytes(object, key, out, size - 1, &length);

    out[length] = '\0';
    return is_read;
}

static bool read_state(const json_t *object, enum person_state *out)
{
    int64_t state = json_member_int(object, "state", -1);
    bool is_known = state >= 0 && state < PERSON_STATES;

    *out = is_known ? (enum person_state)state : PERSON_HIDDEN;
    return is_known;
}

static json_t *text_json(const char *text)
{
    return errand_pack(bytes_of_string(text));
}

static json_t *groups_json(const struct memberships *groups)
{
    return json_pack("{s:o, s:b, s:b}", "mapped",
                     errand_pack(bytes_of(groups->mapped, groups->n_mapped * EXTERNAL_GROUP_SIZE)),
                     "is_hidden", groups->is_hidden, "is_full", groups->is_full);
}

static bool read_groups(const json_t *object, struct memberships *out)
{
    size_t size;
    bool is_read = read_bytes(object, "mapped", out->mapped, sizeof out->mapped, &size);

    out->n_mapped = size / EXTERNAL_GROUP_SIZE;
    out->is_hidden = read_flag(object, "is_hidden");
    out->is_full = read_flag(object, "is_full");
    return is_read && json_is_object(object);
}

/* It has what a login needs: the other fields only serve the search for groups. */
static json_t *person_json(const struct person *person)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:b, s:i}", "dn", text_json(person->dn), "name",
                     text_json(person->name), "user", text_json(person->user), "id",
                     errand_pack(bytes_of(person->id, person->id_size)), "stamp",
                     text_json(person->stamp), "is_stamp_vague", person->is_stamp_vague, "state",
                     (int)person->state);
}

static bool read_person(const json_t *object, struct person *out)
{
    *out = (struct person){.is_stamp_vague = read_flag(object, "is_stamp_vague")};
    return read_text(object, "dn", out->dn, sizeof out->dn) && out->dn[0] != '\0' &&
           read_text(object, "name", out->name, sizeof out->name) &&
           read_text(object, "user", out->user, sizeof out->user) &&
           read_bytes(object, "id", out->id, sizeof out->id, &out->id_size) &&
           read_text(object, "stamp", out->stamp, sizeof out->stamp) &&
           read_state(object, &out->state);
}

static json_t *people_json(const struct directory_lookup *lookup, bool has_results)
{
    json_t *list = json_array();

    for (size_t i = 0; i < lookup->n_people; i++) {
        const struct known_person *person = &lookup->people[i];
        json_t *item = json_pack("{s:o}", "id", errand_pack(bytes_of(person->id, person->id_size)));

        if (has_results && person->is_there) {
            json_object_set_new(item, "state", json_integer(person->state));
            json_object_set_new(item, "groups", groups_json(&person->groups));
        }
        json_array_append_new(list, item);
    }
    return list;
}

static bool read_people(const json_t *list, struct directory_lookup *lookup)
{
    bool is_read = json_array_size(list) == lookup->n_people;

    for (size_t i = 0; is_read && i < lookup->n_people; i++) {
        const json_t *item = json_array_get(list, i), *groups = json_object_get(item, "groups");
        struct known_person *person = &lookup->people[i];

        person->is_there = groups != NULL;
        is_read = read_bytes(item, "id", person->id, sizeof person->id, &person->id_size) &&
                  (!person->is_there ||
                   (read_state(item, &person->state) && read_groups(groups, &person->groups)));
    }
    return is_read;
}

/* --- the node that asks ----------------------------------------------------------------------- */

enum errand_result directory_lookup_result(const struct directory_lookup *lookup)
{
    const enum error error = lookup->error;

    if (error == ERROR_CANCELED) {
        return ERRAND_UNCLEAR;
    }
    if (error != OK && lookup->cannot_connect) {
        return ERRAND_UNSENT;
    }
    if (error == ERROR_TIMEOUT || error == ERROR_UNAVAILABLE) {
        return lookup->n_steps == 0 ? ERRAND_UNSENT : ERRAND_UNCLEAR;
    }
    return ERRAND_ANSWERED;
}

static uint64_t attempt_ms(const struct directory_request *request)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (request->errand.until_ms == 0) {
        return request->errand.attempt_ms;
    }
    return request->until_ms > now_ms + SPARE_MS ? request->until_ms - now_ms : SPARE_MS;
}

static void tried_cb(struct directory_lookup *lookup)
{
    struct directory_request *request = lookup->data;

    errand_tried(&request->errand, directory_lookup_result(lookup), &lookup->why);
}

static enum error try_here(struct errand *errand, struct reason *)
{
    struct directory_request *request = container_of(errand, struct directory_request, errand);

    if (errand->n_tried > 1) {
        request->lookup->until_ms = clock_monotonic_ms() + attempt_ms(request);
    }
    directory_ask(request->directories, &errand->worker->mailbox, request->lookup, tried_cb);
    return OK;
}

static json_t *write_question(struct errand *errand)
{
    struct directory_request *request = container_of(errand, struct directory_request, errand);
    const struct directory_lookup *lookup = request->lookup;
    json_t *question = json_pack("{s:s, s:I}", "directory", lookup->provider, "timeout_ms",
                                 (json_int_t)attempt_ms(request));

    request->lookup->n_steps = 0; /* They were those of this node's attempt. */
    for (size_t i = 0; i < KINDS_N; i++) {
        if (kinds[i] == lookup->kind) {
            json_object_set_new(question, "kind", json_integer((json_int_t)i));
        }
    }
    if (lookup->kind == LOOKUP_PEOPLE) {
        json_object_set_new(question, "people", people_json(lookup, false));
    } else if (lookup->kind == LOOKUP_PERSON) {
        json_object_set_new(question, "text", errand_pack(lookup->typed));
    } else {
        json_object_set_new(question, "text", errand_pack(lookup->password));
        json_object_set_new(question, "person", person_json(&lookup->person));
    }
    return question;
}

static bool read_findings(const json_t *answer, struct directory_lookup *lookup)
{
    const json_t *person = json_object_get(answer, "person");

    if (lookup->kind == LOOKUP_PASSWORD) {
        return read_state(person, &lookup->person.state);
    }
    if (!read_text(answer, "hidden", lookup->hidden.text, sizeof lookup->hidden.text)) {
        return false;
    }
    if (lookup->kind == LOOKUP_PEOPLE) {
        return read_people(json_object_get(answer, "people"), lookup);
    }
    return read_person(person, &lookup->person) &&
           read_groups(json_object_get(answer, "groups"), &lookup->groups);
}

static void take_answer(const json_t *answer, struct directory_lookup *lookup)
{
    uint64_t error = (uint64_t)json_member_int(answer, "error", 0);

    lookup->error = errors[error < ERRORS_N ? error : 0];
    lookup->is_unclear = false;
    lookup->is_account_refused = read_flag(answer, "is_account_refused");
    if (lookup->error == OK && !read_findings(answer, lookup)) {
        lookup->error =
            fail(&lookup->why, ERROR_UNAVAILABLE, "another node's report on it is malformed");
    }
}

static void end(struct errand *errand, const json_t *answer, const struct reason *why)
{
    struct directory_request *request = container_of(errand, struct directory_request, errand);
    struct directory_lookup *lookup = request->lookup;

    lookup->data = request->data;
    lookup->why = *why;
    if (errand->result != ERRAND_ANSWERED) {
        /* Only an attempt of this node tells whether the directory declined to check it. */
        lookup->is_unclear = lookup->kind == LOOKUP_PASSWORD && errand->result == ERRAND_UNCLEAR &&
                             (lookup->is_unclear || lookup->n_steps == 0);
    } else if (answer != NULL) {
        take_answer(answer, lookup);
    }
    directories_set_turn(request->directories, lookup->provider, &errand->turn);
    request->cb(lookup);
}

void directory_request_send(struct directory_request *request, struct worker *worker,
                            struct directories *directories, struct directory_lookup *lookup,
                            lookup_cb cb)
{
    static const struct errand_kind kind = {DIRECTORY_ERRAND_PATH, try_here, write_question, end};
    const uint64_t now_ms = clock_monotonic_ms();
    struct reason why;

    PRE(lookup->kind != LOOKUP_SURVEY && lookup->until_ms != 0);
    *request = (struct directory_request){.directories = directories,
                                          .lookup = lookup,
                                          .data = lookup->data,
                                          .cb = cb,
                                          .until_ms = lookup->until_ms};
    request->errand =
        (struct errand){.worker = worker,
                        .may_repeat = lookup->kind != LOOKUP_PASSWORD,
                        .attempt_ms = lookup->until_ms > now_ms ? lookup->until_ms - now_ms : 0,
                        .turn = directories_turn(directories, lookup->provider)};
    /* No client waits for a recheck, so each member gets the full time for that. */
    if (lookup->kind != LOOKUP_PEOPLE) {
        request->errand.until_ms = lookup->until_ms + SPARE_MS / 2;
    }
    lookup->data = request;
    /* These remain if this node never tries. */
    lookup->error = ERROR_UNAVAILABLE;
    lookup->names_ms = 0;
    CHECK(errand_start(&request->errand, &kind, &why) == OK);
}

bool directory_request_cancel(struct directory_request *request)
{
    return errand_cancel(&request->errand);
}

/* --- the member that tries -------------------------------------------------------------------- */

static bool read_subject(struct directory_favor *favor, const json_t *question)
{
    struct directory_lookup *lookup = &favor->lookup;
    const json_t *people = json_object_get(question, "people");

    if (lookup->kind == LOOKUP_PEOPLE) {
        lookup->people = favor->people;
        lookup->n_people = json_array_size(people);
        return lookup->n_people <= RECHECK_PEOPLE && read_people(people, lookup);
    }
    if (!errand_unpack(question, "text", &favor->text) || favor->text.size == 0) {
        return false;
    }
    if (lookup->kind == LOOKUP_PERSON) {
        lookup->typed = buffer_view(&favor->text);
        return lookup->typed.size <= ACCOUNT_TYPED_MAX;
    }
    lookup->password = buffer_view(&favor->text);
    return read_person(json_object_get(question, "person"), &lookup->person);
}

enum error directory_favor_read(struct directory_favor *favor, const json_t *question,
                                struct reason *why)
{
    struct directory_lookup *lookup = &favor->lookup;
    uint64_t kind = (uint64_t)json_member_int(question, "kind", -1);

    buffer_init(&favor->text, ERRAND_TEXT_MAX);
    snprintf(lookup->provider, sizeof lookup->provider, BYTES_FMT,
             BYTES_ARG(json_member_bytes(question, "directory")));
    lookup->until_ms = clock_monotonic_ms() + (uint64_t)json_member_int(question, "timeout_ms", 0);
    lookup->kind = kinds[kind < KINDS_N ? kind : 0];
    return kind < KINDS_N && read_subject(favor, question)
               ? OK
               : fail(why, ERROR_INVALID, "this is not a lookup in a directory");
}

json_t *directory_favor_answer(const struct directory_favor *favor)
{
    const struct directory_lookup *lookup = &favor->lookup;
    json_t *answer = errand_answer(directory_lookup_result(lookup), &lookup->why);

    for (size_t i = 0; i < ERRORS_N; i++) {
        if (errors[i] == lookup->error) {
            json_object_set_new(answer, "error", json_integer((json_int_t)i));
        }
    }
    json_object_set_new(answer, "is_account_refused", json_boolean(lookup->is_account_refused));
    if (lookup->error != OK) {
        return answer;
    }
    json_object_set_new(answer, "hidden", text_json(lookup->hidden.text));
    if (lookup->kind == LOOKUP_PEOPLE) {
        json_object_set_new(answer, "people", people_json(lookup, true));
    } else {
        json_object_set_new(answer, "person", person_json(&lookup->person));
        json_object_set_new(answer, "groups", groups_json(&lookup->groups));
    }
    return answer;
}

void directory_favor_release(struct directory_favor *favor)
{
    secret_release(&favor->text);
}
