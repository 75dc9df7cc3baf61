#include "node/api/forms/documents.h"

#include "base/json.h"
#include "node/api/forms/form.h"
#include "node/api/forms/yaml_write.h"

#include <string.h>

static bool says_nothing(const struct form_kind *kind, const json_t *members)
{
    bool has_name = json_object_get(members, "name") != NULL;

    return kind->always != NULL && json_object_size(members) == (size_t)has_name &&
           !(has_name && kind->may_lack_name);
}

/* by_name: the documents so far, which several lists may add to. */
static void add_documents(json_t *by_name, const struct form_kind *kind, const json_t *list,
                          const char *wanted)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *members = form_write(kind, json_array_get(list, i));
        const char *name = json_member_string(members, "name");

        name = name != NULL ? name : "";
        if (wanted != NULL ? strcmp(name, wanted) == 0 : !says_nothing(kind, members)) {
            if (json_object_get(by_name, name) == NULL) {
                json_object_set_new(by_name, name, json_pack("{s:s}", "kind", kind->noun));
            }
            json_object_update(json_object_get(by_name, name), members);
        }
        json_decref(members);
    }
}

json_t *documents_of(const json_t *settings, const char *noun, const char *name)
{
    json_t *by_name = json_object(), *documents = json_array(), *document;
    const char *key;

    FORM_KIND_FOR_EACH (kind) {
        if (strcmp(kind->noun, noun) == 0) {
            add_documents(by_name, kind, json_object_get(settings, kind->list), name);
        }
    }
    json_object_foreach(by_name, key, document)
    {
        json_array_append(documents, document);
    }
    json_decref(by_name);
    return documents;
}

void documents_write(struct buffer *out, const json_t *documents)
{
    for (size_t i = 0; i < json_array_size(documents); i++) {
        buffer_append_string(out, i > 0 ? "---\n" : "");
        yaml_write(out, json_array_get(documents, i));
    }
}
