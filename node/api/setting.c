#include "node/api/setting.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/text/document.h"

static enum error check_members(const struct form_kind *kind, bool is_request, const json_t *body,
                                const char *place, struct reason *why)
{
    const char *names[DOCUMENT_NAMES_MAX + 1] = {};
    size_t n = 0;

    for (const struct form_field *field = kind->fields; field->name != NULL; field++) {
        if (form_kind_has(kind, field) && !(is_request && field->reach == FORM_REACH_FILES)) {
            CHECK(n < DOCUMENT_NAMES_MAX);
            names[n++] = form_api_name(field);
        }
    }
    return document_check_members(body, place, names, is_request ? kind->in_requests : NULL, why);
}

enum error setting_check_members(enum kind_id id, const json_t *body, const char *place,
                                 struct reason *why)
{
    return check_members(&form_kinds[id], true, body, place, why);
}

enum error setting_check_call(enum kind_id id, struct api_call *call, const char *place)
{
    return check_members(&form_kinds[id], call->exchange != NULL, call->body, place, call->why);
}

enum error setting_check_inner(enum kind_id id, const json_t *body, const char *key,
                               const char *place, struct reason *why)
{
    const struct form_field *field = form_field_find(form_kinds[id].fields, key);

    PRE(field != NULL && field->type == FORM_OBJECT);
    return check_members(&(struct form_kind){.fields = field->fields}, true,
                         json_object_get(body, key), place, why);
}

enum error setting_check_texts(enum kind_id id, const json_t *body, const char *place,
                               struct reason *why)
{
    enum error error = setting_check_members(id, body, place, why);
    struct bytes text;

    for (const struct form_field *field = form_kinds[id].fields; field->name != NULL; field++) {
        if (error == OK && (field->type == FORM_TEXT || field->type == FORM_DURATION)) {
            error = document_text(body, place, form_api_name(field), &text, why);
        }
    }
    return error;
}

const json_t *setting_find(const struct form_kind *kind, const json_t *list, struct bytes name,
                           const json_t *body)
{
    json_t *setting;
    size_t i;

    name = name.size > 0 ? name : json_member_bytes(body, "repositories");
    json_array_foreach(list, i, setting)
    {
        struct bytes own = json_member_bytes(setting, form_api_name(kind->fields));

        if (kind->is_single || (name.size > 0 && bytes_equal(own, name))) {
            return setting;
        }
    }
    return NULL;
}
