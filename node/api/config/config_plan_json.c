#include "node/api/config/config_plan.h"

#include "base/json.h"
#include "node/api/forms/form.h"
#include "node/api/setting.h"

/* The steps of a plan, as people see them. */

/* The members in which an object differs from another one (NULL: all), without its secret. */
static json_t *difference(const struct form_kind *kind, const json_t *object, const json_t *other)
{
    json_t *shown = json_object(), *value;
    const char *key;

    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        const json_t *there = json_object_get(other, key);

        if (there == NULL || !json_equal(value, there)) {
            json_object_set(shown, key, value);
        }
    }
    for (const struct form_field *field = kind->fields; field->name != NULL; field++) {
        if (field->is_secret && json_object_get(shown, form_api_name(field)) != NULL) {
            json_object_set_new(shown, form_api_name(field), json_string("(new)"));
        }
    }
    return shown;
}

static json_t *spelled(const struct form_kind *kind, json_t *object, bool as_document)
{
    return as_document && object != NULL ? form_write(kind, object) : json_incref(object);
}

static json_t *sides_of(const struct config_step *step, bool as_documents)
{
    const struct form_kind *kind = step->handler->kind;
    json_t *before, *after, *sides;

    if (step->action == CONFIG_WITHDRAW) {
        return json_pack("{s:{s:O}, s:{}}", "before", "pending_change",
                         json_object_get(step->before, "pending_change"), "after");
    }
    before = spelled(kind, step->before, as_documents);
    after = spelled(kind, step->after, as_documents);
    sides = json_pack("{s:o?, s:o?}", "before",
                      before != NULL ? difference(kind, before, after) : NULL, "after",
                      after != NULL ? difference(kind, after, before) : NULL);
    json_decref(before);
    json_decref(after);
    return sides;
}

json_t *config_plan_json(const struct config_plan *plan, bool as_documents)
{
    static const char *const actions[] = {[CONFIG_ADD] = "add",
                                          [CONFIG_CHANGE] = "change",
                                          [CONFIG_REMOVE] = "remove",
                                          [CONFIG_WITHDRAW] = "withdraw"};
    json_t *list = json_array();

    for (size_t i = 0; i < plan->n; i++) {
        const struct config_step *step = &plan->steps[i];
        json_t *object = json_pack("{s:s, s:o, s:s}", "kind", step->handler->kind->list, "name",
                                   json_of_text(step->name), "action", actions[step->action]);

        json_object_update_new(object, sides_of(step, as_documents));
        json_array_append_new(list, object);
    }
    return list;
}
