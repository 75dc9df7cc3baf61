#include "node/api/forms/pipeline_yaml.h"

#include "base/json.h"
#include "node/api/forms/documents.h"
#include "node/api/forms/form.h"
#include "node/api/forms/form_file.h"
#include "node/core/yaml_json.h"

#include <stdint.h>

json_t *pipeline_yaml_write(struct bytes name, const json_t *document, struct bytes owner)
{
    json_t *named = json_deep_copy(document), *settings, *documents, *yaml;
    struct buffer text;

    json_object_set_new(named, "pipeline", json_of_text(name));
    json_object_set_new(named, "owner", json_of_text(owner));
    settings = json_pack("{s:[o*]}", "pipelines", named);
    documents = documents_of(settings, "pipeline", NULL);
    buffer_init(&text, SIZE_MAX / 8); /* The size of a stored document is already limited. */
    documents_write(&text, documents);
    yaml = json_of_text(buffer_view(&text));
    buffer_release(&text);
    json_decref(documents);
    json_decref(settings);
    return yaml;
}

static enum error check_is_pipeline(const json_t *documents, struct reason *why)
{
    const json_t *document = json_array_get(documents, 0);

    if (json_array_size(documents) > 1) {
        return fail(why, ERROR_INVALID,
                    "this text has several documents: keep only the pipeline, or apply them "
                    "together with `caisson apply -f FILE`");
    }
    if (!bytes_equal_string(json_member_bytes(document, "kind"), "pipeline")) {
        return fail(why, ERROR_INVALID, "the document must have the line `kind: pipeline`");
    }
    return OK;
}

/* Only the command line can read the files beside a pipeline's own. */
static enum error check_has_no_files(const json_t *pipeline, struct reason *why)
{
    const char *id;
    json_t *root;

    json_object_foreach(json_object_get(pipeline, "roots"), id, root)
    {
        if (json_object_get(root, "trusted_root_file") != NULL) {
            return fail(why, ERROR_INVALID,
                        "roots.%.64s.trusted_root_file: the registry cannot read your files; put "
                        "the file's content under trusted_root, or use `caisson apply -f FILE`",
                        id);
        }
    }
    return OK;
}

static enum error read_document(struct bytes text, const struct yaml_json *file, json_t **out,
                                struct reason *why)
{
    const struct form_kind *kind = &form_kinds[KIND_PIPELINE];
    json_t *document = json_array_get(file->written, 0);
    enum error error = check_is_pipeline(file->written, why);

    if (error != OK) {
        return error;
    }
    form_convert_scalars(kind->fields, document, json_array_get(file->typed, 0));
    error = form_file_translate(&(struct form_file){text, file->written}, kind, document, out, why);
    if (error == OK && json_member_string(*out, "pipeline") == NULL) {
        return fail(why, ERROR_INVALID, "the pipeline has no name: add \"name: ...\"");
    }
    return error != OK ? error : check_has_no_files(*out, why);
}

enum error pipeline_yaml_read(struct bytes text, json_t **out, struct reason *why)
{
    struct yaml_json file;
    enum error error = yaml_json_read("pipeline.yaml", text, YAML_READ_ALL, &file, why);

    *out = NULL;
    error = error != OK ? error : read_document(text, &file, out, why);
    if (error != OK) {
        json_decref(*out);
        *out = NULL;
    }
    yaml_json_release(&file);
    return error;
}
