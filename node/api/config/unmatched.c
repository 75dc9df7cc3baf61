#include "node/api/config/unmatched.h"

#include "base/bytes.h"
#include "base/json.h"
#include "node/api/config/kinds.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/pattern_matches.h"
#include "node/api/setting_patterns.h"
#include "node/core/log_time.h"
#include "promotion/holds/holds.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/name.h"

#include <string.h>

constexpr unsigned LISTED_MAX = 1000; /* The most entries in each of the two lists below. */

struct search {
    struct pattern_scope scope;
    void (*visit)(void *search, const struct setting_pattern *pattern);
    struct bytes from, to; /* The old and the new name in a rename. */
    struct pattern_search patterns;
    json_t *notes; /* By pattern, because many settings have the same one. */
    json_t *problems, *others;
    size_t n_omitted, n_unchecked;
    /* The current setting. */
    const char *kind, *one;
    struct bytes name;
};

/* The caller owns the result. It is null if there is nothing to warn of. */
static json_t *note_of(struct search *search, const struct setting_pattern *pattern)
{
    const char *glob = (const char *)pattern->glob.data;
    json_t *note;

    if (pattern->problem.text[0] != '\0') {
        return pattern_note(&search->patterns, pattern->glob, pattern->problem.text);
    }
    if (json_object_getn(search->notes, glob, pattern->glob.size) == NULL) {
        note = pattern_note(&search->patterns, pattern->glob, NULL);
        search->n_unchecked += search->patterns.is_cut;
        json_object_setn_new(search->notes, glob, pattern->glob.size,
                             note != NULL ? note : json_null());
    }
    return json_incref(json_object_getn(search->notes, glob, pattern->glob.size));
}

/* "the deny rule of the user eve", "the retention rule builds", "the quota". */
static json_t *setting_text(const struct search *search, const struct setting_pattern *pattern)
{
    if (strcmp(pattern->member, "repositories") != 0) {
        return json_sprintf("the %s of the %s " BYTES_FMT, pattern->what, search->one,
                            BYTES_ARG(search->name));
    }
    return bytes_equal(search->name, pattern->glob)
               ? json_sprintf("the %s", pattern->what)
               : json_sprintf("the %s " BYTES_FMT, pattern->what, BYTES_ARG(search->name));
}

static void visit_pattern(void *data, const struct setting_pattern *pattern)
{
    struct search *search = data;
    bool can_match = pattern->problem.text[0] == '\0';
    json_t *list = !can_match && pattern->is_protective ? search->problems : search->others, *note;

    if (can_match && !pattern->is_local) {
        return;
    }
    note = note_of(search, pattern);
    if (json_is_object(note) && json_array_size(list) == LISTED_MAX) {
        search->n_omitted++;
    } else if (json_is_object(note)) {
        json_array_append_new(list, json_pack("{s:s, s:o, s:o, s:o, s:b, s:b, s:O}", "kind",
                                              search->kind, "name", json_of_text(search->name),
                                              "setting", setting_text(search, pattern), "pattern",
                                              json_of_text(pattern->glob), "can_match", can_match,
                                              "protective", pattern->is_protective, "message",
                                              json_object_get(note, "message")));
    }
    json_decref(note);
}

/* For states that no file has. */
static void search_state(struct search *search, const char *kind, struct bytes name,
                         struct bytes glob)
{
    json_t *setting = repositories_entry(glob);

    search->kind = search->one = kind;
    search->name = name;
    setting_patterns_walk(&search->scope, kind, setting, search->visit, search);
    json_decref(setting);
}

static void search_kind(struct search *search, const struct setting_handler *handler)
{
    const struct form_kind *kind = handler->kind;
    json_t *list = handler->list(search->scope.txn), *setting;
    size_t i;

    search->kind = kind->list;
    search->one = form_kind_one(kind);
    json_array_foreach(list, i, setting)
    {
        search->name = json_member_bytes(setting, form_api_name(kind->fields));
        setting_patterns_walk(&search->scope, kind->list, setting, search->visit, search);
    }
    json_decref(list);
}

enum error unmatched_list(struct api_call *call)
{
    struct search search = {.scope = {.txn = call->txn},
                            .visit = visit_pattern,
                            .notes = json_object(),
                            .problems = json_array(),
                            .others = json_array()};
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct read_only mode;
    struct hold hold;

    pattern_search_init(&search.patterns, call->exchange, call->txn);
    HOLD_FOR_EACH_PLANNED (hold, call->txn, now_ms) {
        search_state(&search, "holds", hold.id, hold.repositories);
    }
    READ_ONLY_FOR_EACH (mode, call->txn) {
        search_state(&search, "read-only", mode.glob, mode.glob);
    }
    for (size_t i = 0; i < KINDS; i++) {
        search_kind(&search, setting_handlers[i]);
    }
    json_array_extend(search.problems, search.others);
    call->answer = json_pack("{s:o, s:I, s:I}", "patterns", search.problems, "omitted",
                             (json_int_t)search.n_omitted, "unchecked",
                             (json_int_t)search.n_unchecked);
    json_decref(search.others);
    json_decref(search.notes);
    return OK;
}

/* A rename that would leave a deny rule is refused, so that needs no warning. */
static void visit_for_rename(void *data, const struct setting_pattern *pattern)
{
    struct search *search = data;

    if (pattern->is_protective && pattern->is_local && strcmp(pattern->member, "deny") != 0 &&
        repository_glob_match(pattern->glob, search->from) &&
        !repository_glob_match(pattern->glob, search->to)) {
        json_t *setting = setting_text(search, pattern);

        json_array_append_new(search->problems,
                              json_sprintf("%s for " BYTES_FMT " does not apply to " BYTES_FMT,
                                           json_string_value(setting), BYTES_ARG(pattern->glob),
                                           BYTES_ARG(search->to)));
        json_decref(setting);
    }
}

json_t *settings_left_by_rename(struct api_call *call, struct bytes from, struct bytes to)
{
    struct search search = {.scope = {.txn = call->txn},
                            .visit = visit_for_rename,
                            .from = from,
                            .to = to,
                            .problems = json_array()};

    for (size_t i = 0; i < KINDS; i++) {
        search_kind(&search, setting_handlers[i]);
    }
    return search.problems;
}
