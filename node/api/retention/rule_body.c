#include "node/api/retention/rule_body.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "base/text/user_value.h"
#include "node/api/pattern.h"
#include "node/api/setting.h"
#include "promotion/retention/batch.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/name.h"

#include <string.h>

#define PLACE "the rule"
constexpr unsigned LIST_SIZE = DOCUMENT_NAMES_MAX * (NAME_MAX_SIZE + 4u);

/* --- reading ---------------------------------------------------------------------------------- */

/* Allow the characters of tags, and '*'. */
static enum error check_tags(struct bytes text, struct reason *why)
{
    bool is_valid = text.size <= TAG_MAX_SIZE;

    for (size_t i = 0; i < text.size && is_valid; i++) {
        char c = (char)text.data[i];

        is_valid = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                   (c != '\0' && strchr("*._-", c) != NULL);
    }
    return is_valid ? OK
                    : fail(why, ERROR_INVALID,
                           "tags must be patterns such as pr-*, at most %d bytes", TAG_MAX_SIZE);
}

static enum error check_nothing(struct bytes text, struct reason *why)
{
    return text.size <= NAME_MAX_SIZE ? OK
                                      : fail(why, ERROR_INVALID, "stages must be names of stages");
}

/* After a typing error, a rule that exempts a kind would exempt nothing. */
static enum error check_kind(struct bytes text, struct reason *why)
{
    bool is_type = text.size <= NAME_MAX_SIZE && bytes_find(text, '/') > 0;

    for (size_t i = 0; i < text.size && is_type; i++) {
        is_type = text.data[i] > ' ' && text.data[i] <= '~' && text.data[i] != '*';
    }
    if (is_type || bytes_equal_string(text, ARTIFACT_IMAGE) || bytes_equal_string(text, "chart") ||
        bytes_equal_string(text, ARTIFACT_MODEL)) {
        return OK;
    }
    return fail(why, ERROR_INVALID,
                "kinds must be image, chart, model, or whole types such as application/wasm");
}

/* Convert a list of texts to a packed array. fallback: the only text if the list is missing; NULL:
 * the array is then empty. */
static enum error read_list(const json_t *body, const char *key, const char *what,
                            const char *fallback,
                            enum error (*check)(struct bytes text, struct reason *why),
                            struct buffer *out, struct reason *why)
{
    const json_t *list = json_object_get(body, key);
    enum error error = OK;

    if (list == NULL || json_is_null(list) ||
        (fallback == NULL && json_is_array(list) && json_array_size(list) == 0)) {
        pack_array(out, fallback != NULL ? 1 : 0);
        if (fallback != NULL) {
            pack_text(out, fallback);
        }
        return OK;
    }
    error = document_list(body, PLACE, key, what, &list, why);
    if (error == OK && json_array_size(list) > KEEP_PATTERNS_MAX) {
        error = fail(why, ERROR_INVALID, PLACE ": %s can have at most %u entries", key,
                     KEEP_PATTERNS_MAX);
    }
    pack_array(out, json_array_size(list));
    for (size_t i = 0; error == OK && i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        struct bytes text = bytes_of(json_string_value(item), json_string_length(item));

        error = check(text, why);
        pack_string(out, text);
    }
    return error;
}

static enum error read_time(const json_t *object, const char *place, const char *key, uint64_t *ms,
                            struct reason *why)
{
    enum error error = document_duration(object, place, key, ms, why);

    return error == ERROR_NOT_FOUND ? OK : error;
}

/* The newest tag stays unless the rule says otherwise, so that nobody loses all tags of a
 * repository that had no pushes for a while. */
static enum error read_keep(const json_t *body, struct retention_rule *rule, struct reason *why)
{
    static const char place[] = PLACE ": keep";
    const json_t *keep = json_object_get(body, "keep");
    enum error error;

    rule->newest = 1;
    if (!json_is_object(keep) || json_object_size(keep) == 0 ||
        (json_object_size(keep) == 1 && json_is_false(json_object_get(keep, "all")))) {
        return fail(
            why, ERROR_INVALID,
            PLACE ": keep must specify what to keep, such as {\"newest\": 5, \"within\": \"30d\"}");
    }
    rule->counts_images = json_object_get(keep, "images") != NULL;
    if (rule->counts_images && json_object_get(keep, "newest") != NULL) {
        return fail(why, ERROR_INVALID,
                    "%s: newest counts tags and images counts images: specify only one of them",
                    place);
    }
    error = setting_check_inner(KIND_RETENTION, body, "keep", place, why);
    error = error != OK ? error : document_bool(keep, place, "all", &rule->keeps_all, why);
    error = error != OK ? error
                        : document_number(keep, place, rule->counts_images ? "images" : "newest", 0,
                                          KEEP_COUNT_MAX, &rule->newest, why);
    error = error != OK
                ? error
                : document_number(keep, place, "versions", 0, KEEP_COUNT_MAX, &rule->versions, why);
    error = error != OK ? error : read_time(keep, place, "within", &rule->within_ms, why);
    return error != OK ? error : read_time(keep, place, "pulled", &rule->pulled_ms, why);
}

static enum error check_name(struct bytes name, const json_t *body, struct reason *why)
{
    const char *given = NULL;
    enum error error = document_string(body, PLACE, "retention", &given, why);

    if (error == OK && given != NULL && !bytes_equal_string(name, given)) {
        return fail(why, ERROR_INVALID,
                    PLACE ": retention must be the rule's name, " BYTES_FMT
                          ", and names cannot be changed",
                    name.size > 64 ? 64 : (int)name.size, (const char *)name.data);
    }
    return error;
}

enum error rule_body_read(struct bytes name, const json_t *body, struct rule_body *out,
                          struct reason *why)
{
    const json_t *kinds = json_object_get(body, "kinds");
    const json_t *owner = json_object_get(body, "owner");
    enum error error = setting_check_members(KIND_RETENTION, body, PLACE, why);

    buffer_init(&out->repositories, LIST_SIZE);
    buffer_init(&out->tags, LIST_SIZE);
    buffer_init(&out->stages, LIST_SIZE);
    buffer_init(&out->kinds, LIST_SIZE);
    out->rule = (struct retention_rule){.name = name, .undo_ms = UNDO_PERIOD_MS};
    error = error != OK ? error : check_name(name, body, why);
    /* A preview does not use the owner, but must refuse a wrong type too. "" removes it. */
    if (error == OK && owner != NULL && !json_is_null(owner) && !json_is_string(owner)) {
        error = fail(why, ERROR_INVALID, PLACE ": owner must be a string");
    }
    if (error == OK && json_is_null(json_object_get(body, "repositories"))) {
        error = fail(why, ERROR_INVALID, PLACE ": repositories must not be null");
    }
    if (error == OK && json_object_get(body, "repositories") == NULL) {
        error = fail(
            why, ERROR_INVALID,
            PLACE
            ": repositories must be a list of patterns, such as [\"dev/**\"], or [\"**\"] for all");
    }
    error = error != OK ? error
                        : read_list(body, "repositories", "patterns", "**", repositories_check,
                                    &out->repositories, why);
    error = error != OK ? error
                        : read_list(body, "tags", "patterns", "*", check_tags, &out->tags, why);
    error = error != OK
                ? error
                : read_list(body, "stages", "names", NULL, check_nothing, &out->stages, why);
    if (error == OK && kinds != NULL && !json_is_null(kinds)) {
        error = read_list(body, "kinds", "kinds", ARTIFACT_IMAGE, check_kind, &out->kinds, why);
    }
    error = error != OK ? error : read_keep(body, &out->rule, why);
    error = error != OK ? error : read_time(body, PLACE, "undo", &out->rule.undo_ms, why);
    if (error == OK && buffer_status(&out->repositories) != OK) {
        error = fail(why, ERROR_TOO_LARGE, PLACE ": repositories is too long");
    }
    out->rule.repositories = buffer_view(&out->repositories);
    out->rule.tags = buffer_view(&out->tags);
    out->rule.stages = buffer_view(&out->stages);
    out->rule.kinds = buffer_view(&out->kinds);
    return error;
}

void rule_body_expand(json_t *body)
{
    static const char *const lists[] = {"repositories", "tags", "kinds", "stages"};

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        user_list_read_member(body, lists[i]);
    }
    if (bytes_equal_string(json_member_bytes(body, "keep"), "all")) {
        json_object_set_new(body, "keep", json_pack("{s:b}", "all", 1));
    }
}

void rule_body_release(struct rule_body *body)
{
    buffer_release(&body->repositories);
    buffer_release(&body->tags);
    buffer_release(&body->stages);
    buffer_release(&body->kinds);
}

/* --- showing ---------------------------------------------------------------------------------- */

static json_t *list_json(struct bytes packed)
{
    json_t *list = json_array();
    struct bytes text;

    NAME_FOR_EACH (text, packed) {
        json_array_append_new(list, json_of_text(text));
    }
    return list;
}

/* Never rounded: a client may change one member of the rule, and put the others back. */
static void add_time(json_t *object, const char *key, uint64_t ms)
{
    char text[DURATION_TEXT_MAX];
    struct reason why;
    uint64_t shown;

    if (ms > 0) {
        duration_format(ms, text);
        if (duration_parse(bytes_of_string(text), &shown, &why) != OK || shown != ms) {
            duration_format_exact(ms, text);
        }
        json_object_set_new(object, key, json_string(text));
    }
}

static json_t *keep_json(const struct retention_rule *rule)
{
    json_t *keep = json_object();

    if (rule->keeps_all) {
        json_object_set_new(keep, "all", json_true());
    }
    json_object_set_new(keep, rule->counts_images ? "images" : "newest",
                        json_integer((json_int_t)rule->newest));
    if (rule->versions > 0) {
        json_object_set_new(keep, "versions", json_integer((json_int_t)rule->versions));
    }
    add_time(keep, "within", rule->within_ms);
    add_time(keep, "pulled", rule->pulled_ms);
    return keep;
}

json_t *rule_json(const struct retention_rule *rule)
{
    json_t *object = json_pack("{s:o, s:o, s:o, s:o, s:o}", "retention", json_of_text(rule->name),
                               "repositories", list_json(rule->repositories), "tags",
                               list_json(rule->tags), "stages", list_json(rule->stages), "keep",
                               keep_json(rule));

    if (rule->kinds.size > 0) {
        json_object_set_new(object, "kinds", list_json(rule->kinds));
    }
    add_time(object, "undo", rule->undo_ms);
    return object;
}
