#include "node/api/setting_patterns.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/forms/form.h"
#include "promotion/policy/stage_sources.h"
#include "store/catalog/glob_check.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/resolution.h"

#include <string.h>

/* A member that has patterns. */
struct place {
    const char *kind;
    const char *member;
    struct form_patterns patterns;
};

/* Bodies that are not settings. For settings, the fields of form_kinds[] say the same. */
static const struct place places[] = {
    {"subjects", "grant", {"grant"}},
    {"subjects", "deny", {"deny rule", FORM_PROTECTS | FORM_MAY_BE_BACKED}},
    {"keys", "limits", {"limit"}},
    {"holds", "repositories", {"freeze", FORM_PROTECTS}},
    {"quarantines", "repositories", {"quarantine", FORM_PROTECTS}},
    {"read-only", "repositories", {"read-only mode", FORM_PROTECTS}},
};

/* --- one pattern ------------------------------------------------------------------------------ */

struct walk {
    const struct pattern_scope *scope;
    const struct place *place;
    const json_t *list; /* The value of the place's member. */
    void (*visit)(void *data, const struct setting_pattern *pattern);
    void *data;
};

/* The virtual repository in the same files that the pattern is below; NULL: none. */
static const json_t *virtual_in_files(const struct pattern_scope *scope, struct bytes glob)
{
    ptrdiff_t slash = bytes_find(glob, '/');
    json_t *virtual;
    size_t i;

    json_array_foreach(json_object_get(scope->files, "virtuals"), i, virtual)
    {
        if (slash > 0 &&
            bytes_equal(json_member_bytes(virtual, "name"), bytes_slice(glob, 0, (size_t)slash))) {
            return virtual;
        }
    }
    return NULL;
}

static enum error check_names(const struct pattern_scope *scope, struct bytes glob,
                              struct reason *why)
{
    const json_t *virtual = virtual_in_files(scope, glob);

    if (virtual != NULL) {
        return name_pattern_refuse_virtual(glob, json_member_bytes(virtual, "name"), why);
    }
    return scope->txn != NULL ? name_pattern_check(scope->txn, glob, why) : OK;
}

static bool is_backed_by(const struct pattern_scope *scope, struct bytes glob, struct bytes other)
{
    const json_t *virtual = virtual_in_files(scope, glob);
    json_t *member;
    size_t i;

    json_array_foreach(json_object_get(virtual, "members"), i, member)
    {
        if (json_is_string(member) &&
            repository_glob_reaches(other, bytes_of_string(json_string_value(member)))) {
            return true;
        }
    }
    return virtual == NULL && name_pattern_is_backed(scope->txn, glob, other);
}

static bool is_backed(const struct walk *walk, struct bytes glob)
{
    json_t *entry;
    size_t i;

    json_array_foreach(walk->list, i, entry)
    {
        struct bytes other = json_member_bytes(entry, "repositories");

        if (glob_check_can_match(other, NULL) == OK && is_backed_by(walk->scope, glob, other)) {
            return true;
        }
    }
    return false;
}

/* owns_names: virtual, old and short names give way to this setting. */
static void visit_text(const struct walk *walk, const json_t *text, bool owns_names)
{
    unsigned flags = walk->place->patterns.flags;
    struct setting_pattern pattern = {
        .glob = bytes_of(json_string_value(text), json_string_length(text)),
        .member = walk->place->member,
        .what = walk->place->patterns.what,
        .is_protective = (flags & FORM_PROTECTS) != 0,
        .is_local = (flags & FORM_FOREIGN) == 0};

    if (pattern.glob.size == 0) {
        return;
    }
    if (glob_check_can_match(pattern.glob, &pattern.problem) == OK && pattern.is_local &&
        !owns_names && check_names(walk->scope, pattern.glob, &pattern.problem) != OK &&
        (flags & FORM_MAY_BE_BACKED) != 0 && is_backed(walk, pattern.glob)) {
        pattern.is_protective = false;
    }
    walk->visit(walk->data, &pattern);
}

/* --- one setting ------------------------------------------------------------------------------ */

/* The log itself keeps other names away from promotion-only stages. */
static bool is_promotion_only(const struct walk *walk, const json_t *list, size_t i)
{
    const char *write = strcmp(walk->place->member, "stages") == 0 ? stage_document_write(list, i)
                                                                   : NULL;

    return write != NULL && strcmp(write, "promotion-only") == 0;
}

/* A text, or a list of texts, grants or stages. */
static void visit_list(const struct walk *walk, const json_t *list)
{
    json_t *entry;
    size_t i;

    visit_text(walk, list, false);
    json_array_foreach(list, i, entry)
    {
        visit_text(walk, entry, false);
        visit_text(walk, json_object_get(entry, "repositories"), is_promotion_only(walk, list, i));
        visit_text(walk, json_object_get(entry, "repos"), is_promotion_only(walk, list, i));
    }
}

static void visit_member(struct walk walk, const struct place *place, const json_t *setting)
{
    json_t *value = json_object_get(setting, place->member), *list;
    const char *key;

    walk.place = place;
    walk.list = value;
    visit_list(&walk, value);
    json_object_foreach(value, key, list) /* Claims are a list for each member. */
    {
        visit_list(&walk, list);
    }
}

void setting_patterns_walk(const struct pattern_scope *scope, const char *kind,
                           const json_t *setting,
                           void (*visit)(void *data, const struct setting_pattern *pattern),
                           void *data)
{
    const struct walk walk = {.scope = scope, .visit = visit, .data = data};
    const struct form_kind *form = form_kind_find(kind);

    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        if (strcmp(places[i].kind, kind) == 0) {
            visit_member(walk, &places[i], setting);
        }
    }
    if (form == NULL) {
        return;
    }
    for (const struct form_field *field = form->fields; field->name != NULL; field++) {
        if (field->patterns.what != NULL && form_kind_has(form, field)) {
            visit_member(walk, &(struct place){kind, form_api_name(field), field->patterns},
                         setting);
        }
    }
}

/* --- a change --------------------------------------------------------------------------------- */

struct check {
    const char *kind;
    const json_t *stored;
    json_t *seen;
    struct reason *why;
    enum error error;
    const struct setting_pattern *sought; /* In stored; NULL once it is found. */
};

static void find_stored(void *data, const struct setting_pattern *pattern)
{
    struct check *check = data;

    if (check->sought != NULL && strcmp(pattern->member, check->sought->member) == 0 &&
        bytes_equal(pattern->glob, check->sought->glob)) {
        check->sought = NULL;
    }
}

static bool is_stored(struct check *check, const struct setting_pattern *pattern)
{
    static const struct pattern_scope no_names = {NULL, NULL};

    check->sought = pattern;
    setting_patterns_walk(&no_names, check->kind, check->stored, find_stored, check);
    return check->sought == NULL;
}

static void check_pattern(void *data, const struct setting_pattern *pattern)
{
    struct check *check = data;
    const char *problem = pattern->problem.text, *glob = (const char *)pattern->glob.data;

    if (check->error != OK) {
        return;
    }
    if (problem[0] == '\0') {
        if (pattern->is_local && json_object_getn(check->seen, glob, pattern->glob.size) == NULL) {
            json_object_setn_new(check->seen, glob, pattern->glob.size, json_null());
        }
    } else if (pattern->is_local && glob_check_characters(pattern->glob, check->why) != OK) {
        check->error = ERROR_INVALID;
    } else if (pattern->is_protective && !is_stored(check, pattern)) {
        check->error = fail(check->why, ERROR_INVALID, "this %s would have no effect: %s",
                            pattern->what, problem);
    } else {
        json_object_setn_new(check->seen, glob, pattern->glob.size,
                             json_of_text(bytes_of_string(problem)));
    }
}

enum error setting_patterns_check(const struct pattern_scope *scope, const char *kind,
                                  const json_t *setting, const json_t *stored, json_t *seen,
                                  struct reason *why)
{
    struct check check = {kind, stored, seen, why};

    setting_patterns_walk(scope, kind, setting, check_pattern, &check);
    return check.error;
}
