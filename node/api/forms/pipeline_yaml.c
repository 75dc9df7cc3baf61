#include "node/api/forms/pipeline_yaml.h"

#include "base/bytes.h"
#include "base/json.h"
#include "node/api/forms/documents.h"

#include <stdint.h>

void pipeline_yaml_add(json_t *object)
{
    json_t *named = json_deep_copy(json_object_get(object, "document")), *settings, *documents;
    struct buffer text;

    json_object_set(named, "pipeline", json_object_get(object, "name"));
    settings = json_pack("{s:[o*]}", "pipelines", named);
    documents = documents_of(settings, "pipeline", json_member_string(object, "name"));
    buffer_init(&text, SIZE_MAX / 8); /* The size of a stored document is already limited. */
    documents_write(&text, documents);
    json_object_set_new(object, "yaml", json_of_text(buffer_view(&text)));
    buffer_release(&text);
    json_decref(documents);
    json_decref(settings);
}
