/* A session belongs to one thread, and blocks it. Its states:
 *
 *   empty --session_refresh()--> configured --a search--> bound as the search account
 *     ^                           |      ^                  |
 *     `--new or bad settings------'      `--an outage, another server, a test, its age
 *
 * New settings also end the connection. Passwords of people never use it: each gets its own. */

#include "node/access/directory/session.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/kept_connection.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/access/directory/bind_throttle.h"
#include "node/access/directory/groups.h"
#include "node/access/directory/ldap_link.h"
#include "node/access/directory/person.h"
#include "node/access/directory/server.h"
#include "node/access/directory/survey.h"
#include "node/core/cluster_seal.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <ldap.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct session {
    struct bind_throttle *throttle;
    char provider[PROVIDER_NAME_MAX + 1];
    uint64_t revision; /* The provider's revision; 0: not read yet. */
    json_t *object;    /* Owns the strings of the settings. */
    struct directory_settings settings;
    struct buffer password; /* The search account's. */
    struct mapped_groups groups;
    /* The connection for searches. */
    struct ldap_link *reader;
    size_t server; /* Its server, by number in the settings. */
    uint64_t opened_ms;
    struct directory_traits traits;
};

/* --- life ------------------------------------------------------------------------------------- */

struct session *session_open(const char *provider, struct bind_throttle *throttle)
{
    struct session *session = memory_zero(sizeof *session);

    session->throttle = throttle;
    snprintf(session->provider, sizeof session->provider, "%s", provider);
    buffer_init(&session->password, DIRECTORY_PASSWORD_MAX);
    return session;
}

static void hang_up(struct session *session)
{
    ldap_link_close(session->reader);
    session->reader = NULL;
}

static void forget(struct session *session)
{
    hang_up(session);
    json_decref(session->object);
    session->object = NULL;
    if (session->password.data != NULL) {
        memory_wipe(session->password.data, session->password.size);
    }
    buffer_clear(&session->password);
    session->revision = 0;
    session->groups.resolved_ms = 0;
}

void session_close(struct session *session)
{
    forget(session);
    buffer_release(&session->password);
    mapped_groups_clear(&session->groups);
    free(session);
}

const char *session_provider(const struct session *session)
{
    return session->provider;
}

uint64_t session_revision(const struct session *session)
{
    return session->revision;
}

const struct directory_settings *session_settings(const struct session *session)
{
    return &session->settings;
}

/* --- settings from the catalog ---------------------------------------------------------------- */

static bool groups_are_current(const struct mapped_groups *groups, struct catalog_txn *txn,
                               struct bytes provider)
{
    struct mapping mapping;
    size_t n = 0;

    MAPPING_FOR_EACH (mapping, txn, provider) {
        if (n == groups->n || memcmp(groups->list[n].id, mapping.id, sizeof mapping.id) != 0) {
            return false;
        }
        n++;
    }
    return n == groups->n;
}

static void refresh_groups(struct session *session, struct catalog_txn *txn)
{
    struct bytes provider = bytes_of_string(session->provider);
    struct mapping mapping;

    if (!groups_are_current(&session->groups, txn, provider)) {
        mapped_groups_clear(&session->groups);
        MAPPING_FOR_EACH (mapping, txn, provider) {
            mapped_groups_add(&session->groups, mapping.id, mapping.value);
        }
    }
}

/* Settings are checked before they are stored, so if they fail here, they are from a newer
 * version. */
static enum error read_provider(struct session *session, const struct identity_provider *provider,
                                struct reason *why)
{
    enum error error =
        json_parse(provider->settings, PROVIDER_SETTINGS_SIZE, &session->object, why);

    if (error == OK) {
        error = directory_settings_read(session->object, &session->settings, why);
    }
    session->revision = provider->revision;
    return error;
}

enum error session_refresh(struct session *session, struct catalog *catalog, struct reason *why)
{
    struct identity_provider provider;
    struct catalog_txn txn;
    struct buffer sealed;
    enum error error;
    bool is_new = false;

    buffer_init(&sealed, PROVIDER_SECRET_SIZE);
    catalog_read(catalog, &txn);
    error = catalog_provider(&txn, bytes_of_string(session->provider), &provider);
    if (error != OK || provider.kind != PROVIDER_DIRECTORY) {
        error = fail(why, ERROR_NOT_FOUND, "there is no directory %s", session->provider);
    } else {
        refresh_groups(session, &txn);
        is_new = provider.revision != session->revision;
    }
    if (error == OK && is_new) {
        forget(session);
        buffer_append(&sealed, provider.secret);
        error = read_provider(session, &provider, why);
    }
    catalog_read_end(&txn);
    if (error == OK && sealed.size > 0) {
        error = cluster_unseal(catalog, DIRECTORY_SECRET, buffer_view(&sealed), &session->password);
        if (error != OK) {
            reason_set(why, "its password cannot be decrypted: set the password again");
        }
    }
    buffer_release(&sealed);
    if (error != OK) {
        forget(session);
    }
    return error;
}

/* --- steps ------------------------------------------------------------------------------------ */

[[gnu::format(printf, 4, 5)]]
static void step_end(struct directory_lookup *lookup, enum lookup_step step, uint64_t since_ns,
                     const char *format, ...);

static void step_end(struct directory_lookup *lookup, enum lookup_step step, uint64_t since_ns,
                     const char *format, ...)
{
    struct step_record *record;
    va_list values;

    if (lookup->n_steps == LOOKUP_STEPS) {
        return;
    }
    record = &lookup->steps[lookup->n_steps++];
    record->step = step;
    record->ns = clock_monotonic_ns() - since_ns;
    va_start(values, format);
    vsnprintf(record->text, sizeof record->text, format, values);
    va_end(values);
}

/* True if the server did not look at the password, so that it may be sent again at once. */
static bool is_out_of_service(const struct bind_answer *answer)
{
    return answer->code == LDAP_OPERATIONS_ERROR || answer->code == LDAP_BUSY ||
           answer->code == LDAP_UNAVAILABLE || answer->code == LDAP_OTHER;
}

/* Log in with the search account. *is_refused: the server refused the password. */
static enum error bind_reader(struct session *session, bool *is_refused, struct reason *why)
{
    const char *user = session->settings.user;
    struct bind_answer answer;
    enum error error;

    if (user[0] == '\0') {
        return OK; /* Without a login, searches are anonymous. */
    }
    if (session->password.size == 0) {
        return fail(why, ERROR_DENIED,
                    "the search account has no password: set the password again");
    }
    error = ldap_link_bind(session->reader, user, buffer_view(&session->password), &answer, why);
    if (error != OK || answer.code == LDAP_SUCCESS) {
        return error;
    }
    if (is_out_of_service(&answer)) {
        return fail(why, ERROR_UNAVAILABLE, "it is busy or out of service (LDAP result %d%s%.150s)",
                    answer.code, answer.text[0] != '\0' ? ": " : "", answer.text);
    }
    *is_refused = true;
    return fail(why, ERROR_DENIED, "it rejects the search account %.100s (LDAP result %d%s%.150s)",
                user, answer.code, answer.text[0] != '\0' ? ": " : "", answer.text);
}

/* Open a connection and log in. */
static enum error open_reader(struct session *session, const struct ldap_server *at,
                              const struct outbound_rules *rules, const struct deadline *deadline,
                              struct directory_lookup *lookup)
{
    struct reason *why = &lookup->why;
    bool is_refused = false;
    enum error error = bind_throttle_begin(session->throttle, session->provider, session->revision,
                                           lookup->is_test, deadline, why);

    if (error != OK) {
        return error;
    }
    error = ldap_link_open(at, session->settings.ca, rules, deadline, &session->reader, why);
    lookup->cannot_connect = error != OK;
    if (error == OK) {
        error = bind_reader(session, &is_refused, why);
    }
    bind_throttle_end(session->throttle, session->provider, error == OK, is_refused ? why : NULL);
    return error;
}

static enum error connect_reader(struct session *session, size_t server,
                                 const struct outbound_rules *rules,
                                 const struct deadline *deadline, struct directory_lookup *lookup)
{
    const struct ldap_server *at = &session->settings.servers[server];
    uint64_t since_ns = clock_monotonic_ns();
    enum error error;

    PRE(session->reader == NULL);
    error = open_reader(session, at, rules, deadline, lookup);
    if (error == OK) {
        error = directory_recognise(session->reader, &session->settings, &session->traits,
                                    &lookup->why);
        session->traits.is_global_catalog = session->traits.kind == DIRECTORY_AD &&
                                            (at->port == 3268 || at->port == 3269);
    }
    session->server = server;
    session->opened_ms = since_ns / 1000000;
    if (error != OK) {
        hang_up(session);
        step_end(lookup, STEP_CONNECT, since_ns, "%s:%u: %s", at->host, at->port, lookup->why.text);
        return error;
    }
    step_end(lookup, STEP_CONNECT, since_ns, "%s:%u, %s%s", at->host, at->port,
             directory_kind_text(session->traits.kind),
             at->safety == LDAP_PLAIN ? ", without TLS" : "");
    return OK;
}

/* Also notes in the lookup if the person is hidden. */
static enum error ask_groups(struct session *session, struct directory_lookup *lookup,
                             struct person *person, struct memberships *out)
{
    enum error error = person_groups(session->reader, &session->traits, person, &session->groups,
                                     out, &lookup->why);

    /* Losing all groups cancels a person's promotions, so an empty answer alone is not enough. */
    if (error == OK && out->n_found == 0 && session->groups.n > 0 && !lookup->is_test &&
        !out->is_hidden && !person_is_gone(person->state)) {
        error = groups_are_visible(session->reader, &session->traits, &lookup->why);
    }
    person_explain_hidden(person, session->traits.kind, &lookup->hidden);
    if (error == OK && out->is_full) {
        LOG_WARN(
            "%s is in more than %u mapped groups of the directory %s: the other groups are ignored",
            person->user, EXTERNAL_GROUPS_MAX, lookup->provider);
    }
    return error;
}

static enum error ask_person(struct session *session, struct directory_lookup *lookup)
{
    uint64_t since_ns = clock_monotonic_ns();
    enum error error = person_find(session->reader, &session->traits, lookup->typed,
                                   &lookup->person, &lookup->why);

    /* A directory that shows nobody is no evidence that this person is missing. */
    if (error == ERROR_NOT_FOUND && !lookup->is_test) {
        enum error seen = people_are_visible(session->reader, &session->traits,
                                             session->settings.user, &lookup->why);

        error = seen == OK ? error : seen;
    }
    step_end(lookup, STEP_SEARCH, since_ns, "%s",
             error == OK ? lookup->person.dn : lookup->why.text);
    if (error != OK) {
        return error;
    }
    since_ns = clock_monotonic_ns();
    error = ask_groups(session, lookup, &lookup->person, &lookup->groups);
    if (error == OK && session->groups.n == 0) {
        step_end(lookup, STEP_GROUPS, since_ns,
                 "not queried, because no group is mapped yet (caisson group create --directory)");
        return OK;
    }
    if (error == OK) {
        step_end(lookup, STEP_GROUPS, since_ns, "in %zu groups, %zu of which are mapped%s",
                 lookup->groups.n_found, lookup->groups.n_mapped,
                 lookup->groups.is_cut ? "; the lookup limit was reached" : "");
        return OK;
    }
    step_end(lookup, STEP_GROUPS, since_ns, "%s", lookup->why.text);
    return error == ERROR_NOT_FOUND ? ERROR_DENIED : error;
}

static enum error ask_people(struct session *session, struct directory_lookup *lookup)
{
    struct person *found = memory_zero_array(PEOPLE_MAX, sizeof *found);
    struct bytes ids[PEOPLE_MAX];
    size_t i, n_found = 0;
    enum error error;

    PRE(lookup->n_people <= PEOPLE_MAX);
    for (i = 0; i < lookup->n_people; i++) {
        ids[i] = bytes_of(lookup->people[i].id, lookup->people[i].id_size);
    }
    error =
        people_find(session->reader, &session->traits, ids, lookup->n_people, found, &lookup->why);
    for (i = 0; i < lookup->n_people && error == OK; i++) {
        struct known_person *person = &lookup->people[i];

        person->is_there = found[i].id_size > 0;
        n_found += person->is_there;
        if (person->is_there) {
            error = ask_groups(session, lookup, &found[i], &person->groups);
            person->state = found[i].state;
        }
    }
    /* No one was found: find out whether all have left, or the account can no longer read them. */
    if (error == OK && n_found == 0) {
        error = people_are_visible(session->reader, &session->traits, session->settings.user,
                                   &lookup->why);
    }
    free(found);
    return error == ERROR_NOT_FOUND ? ERROR_DENIED : error;
}

/* --- a password ------------------------------------------------------------------------------- */

/* Turn a refusal into ERROR_UNAUTHORIZED with the server's message, for the log and for tests by
 * administrators. */
static enum error judge_bind(const struct bind_answer *answer, struct directory_lookup *lookup)
{
    static const struct {
        const char *mark, *text;
    } details[] = {
        {"data 525", "no such user"},
        {"data 530", "may not log in at this hour"},
        {"data 531", "may not log in from here"},
        {"data 532", "the password has expired"},
        {"data 533", "disabled"},
        {"data 701", "the account has expired"},
        {"data 773", "must choose a new password first"},
        {"data 775", "locked after wrong passwords"},
        {"assword expired", "the password has expired"}, /* 389ds, as the next two. */
        {"Account inactivated", "disabled"},
        {"Exceed password retry limit", "locked after wrong passwords"},
    };
    struct reason *why = &lookup->why;

    if (is_out_of_service(answer)) {
        return fail(why, ERROR_UNAVAILABLE, "it did not check the password (LDAP result %d)",
                    answer->code);
    }
    switch (answer->code) {
    case LDAP_SUCCESS:
        if (answer->must_change && !person_is_gone(lookup->person.state)) {
            lookup->person.state = PERSON_RENEWAL;
        }
        return OK;
    case LDAP_STRONG_AUTH_REQUIRED:
    case LDAP_CONFIDENTIALITY_REQUIRED:
        return fail(why, ERROR_DENIED, "it accepts passwords only over TLS");
    default:
        break;
    }
    lookup->is_account_refused = true;
    for (size_t i = 0; i < sizeof details / sizeof details[0]; i++) {
        if (strstr(answer->text, details[i].mark) != NULL) {
            return fail(why, ERROR_UNAUTHORIZED, "%s", details[i].text);
        }
    }
    if (lookup->person.state == PERSON_LOCKED) { /* OpenLDAP does not say so. */
        return fail(why, ERROR_UNAUTHORIZED, "%s", person_state_text(PERSON_LOCKED));
    }
    lookup->is_account_refused = answer->code != LDAP_INVALID_CREDENTIALS;
    if (strstr(answer->text, "data 52e") != NULL) {
        return fail(why, ERROR_UNAUTHORIZED, "wrong password");
    }
    return fail(why, ERROR_UNAUTHORIZED, "wrong password, or locked (LDAP result %d%s%.150s)",
                answer->code, answer->text[0] != '\0' ? ": " : "", answer->text);
}

/* Uses a connection of its own, since a login changes the identity of a connection. *is_sent: no
 * server must see the password again. */
static enum error ask_password(struct session *session, size_t server,
                               const struct outbound_rules *rules, const struct deadline *deadline,
                               struct directory_lookup *lookup, bool *is_sent)
{
    uint64_t since_ns = clock_monotonic_ns();
    struct ldap_link *link;
    struct bind_answer answer;
    enum error error = ldap_link_open(&session->settings.servers[server], session->settings.ca,
                                      rules, deadline, &link, &lookup->why);

    PRE(lookup->person.dn[0] != '\0' && lookup->password.size > 0);
    lookup->cannot_connect = error != OK;
    if (error == OK) {
        *is_sent = true;
        error = ldap_link_bind(link, lookup->person.dn, lookup->password, &answer, &lookup->why);
        lookup->is_unclear = error != OK;
        ldap_link_close(link);
    }
    if (error == OK) {
        error = judge_bind(&answer, lookup);
    }
    step_end(lookup, STEP_PASSWORD, since_ns, "%s", error == OK ? "right" : lookup->why.text);
    return error;
}

/* --- one lookup ------------------------------------------------------------------------------- */

static enum error ask_reader(struct session *session, const struct deadline *deadline,
                             struct directory_lookup *lookup)
{
    if (lookup->is_test) {
        session->groups.resolved_ms = 0;
    }
    if (lookup->kind == LOOKUP_SURVEY) { /* It ends early enough not to look like an outage. */
        return survey_take(session->reader, &session->traits, &session->groups,
                           clock_monotonic_ms() + deadline_left_ms(deadline) / 2, lookup->survey,
                           &lookup->why);
    }
    return lookup->kind == LOOKUP_PERSON ? ask_person(session, lookup)
                                         : ask_people(session, lookup);
}

static bool is_silence(enum error error)
{
    return error == ERROR_TIMEOUT || error == ERROR_UNAVAILABLE;
}

enum error session_ask(struct session *session, size_t server, const struct outbound_rules *rules,
                       const struct deadline *deadline, struct directory_lookup *lookup,
                       bool *is_final)
{
    const struct ldap_server *at = &session->settings.servers[server];
    bool is_sent = false, is_old;
    enum error error = ERROR_UNAVAILABLE;

    PRE(session->object != NULL && server < session->settings.n_servers);
    if (lookup->kind == LOOKUP_PASSWORD) {
        error = ask_password(session, server, rules, deadline, lookup, &is_sent);
        *is_final = is_sent || !is_silence(error);
        return error;
    }
    if (session->reader != NULL && (session->server != server || lookup->is_test ||
                                    clock_monotonic_ms() - session->opened_ms >=
                                        kept_connection_age_max_ms(at->host, at->port))) {
        hang_up(session);
    }
    is_old = session->reader != NULL;
    if (is_old) { /* The server may have closed it meanwhile. */
        ldap_link_until(session->reader, deadline->until_ms);
        error = ask_reader(session, deadline, lookup);
        if (is_silence(error)) {
            hang_up(session);
        } else {
            bind_throttle_note_search(session->throttle, session->provider,
                                      error == OK || error == ERROR_NOT_FOUND);
        }
    }
    if (session->reader == NULL && deadline_left_ms(deadline) > 0) {
        lookup->n_steps = 0;
        error = connect_reader(session, server, rules, deadline, lookup);
        error = error == OK ? ask_reader(session, deadline, lookup) : error;
        if (is_silence(error)) {
            hang_up(session);
        }
    }
    if (error == ERROR_TIMEOUT) {
        kept_connections_doubt(at->host, at->port);
    }
    *is_final = !is_silence(error);
    return error;
}
