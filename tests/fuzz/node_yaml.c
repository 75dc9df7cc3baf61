/* Fuzz target: a policy file as a person wrote it, from YAML to JSON. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/plain_text.h"
#include "node/api/forms/form.h"
#include "node/api/forms/pipeline_yaml.h"
#include "node/api/forms/sentence_line.h"
#include "node/api/forms/yaml_write.h"
#include "node/api/lint.h"
#include "node/core/yaml_json.h"
#include "node/core/yaml_tree.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* As a document of every kind. Translating a good pipeline leaves it good. */
static void translate(const json_t *document)
{
    FORM_KIND_FOR_EACH (kind) {
        bool is_good;
        struct reason why = {""};
        json_t *object, *written;

        is_good = form_check(kind, document, &why) == OK;
        if (form_read(kind, document, &object, &why) == OK) {
            written = form_write(kind, object);
            CHECK(written != NULL);
            CHECK(!is_good || !kind->is_verbatim || form_check(kind, written, &why) == OK);
            json_decref(written);
            json_decref(object);
        }
    }
}

/* Any text reads back as it was written. */
static void write_and_read(struct bytes input)
{
    json_t *value = json_pack("{s:s%}", "text", (const char *)input.data, input.size), *back = NULL;
    struct reason why = {""};
    struct buffer text;

    buffer_init(&text, SIZE_MAX / 8);
    if (value != NULL && bytes_find(input, '\0') < 0) {
        yaml_write(&text, value);
        CHECK(yaml_to_json(buffer_view(&text), &back, &why) == OK && json_equal(value, back));
    }
    json_decref(value);
    json_decref(back);
    buffer_release(&text);
}

/* A refusal is about one of the text's lines. libyaml may begin a line after any byte. */
static void find_line(struct bytes text, const char *sentence)
{
    struct yaml_tree tree;
    struct reason why;

    if (yaml_tree_read(text, &tree, &why) == OK && strncmp(sentence, "line ", 5) != 0) {
        CHECK(sentence_line(tree.root, sentence) <= text.size + 1);
    }
    yaml_tree_release(&tree);
}

/* As the text in the web UI's editor. A good pipeline that is shown and saved stays the same. */
static void edit(struct bytes text)
{
    json_t *pipeline, *shown, *saved;
    struct reason why = {""};

    if (pipeline_yaml_read(text, &pipeline, &why) != OK ||
        lint_pipeline(pipeline, NULL, &why) != OK) {
        find_line(text, why.text);
    } else {
        json_object_del(pipeline, "owner");
        shown = pipeline_yaml_write(json_member_bytes(pipeline, "pipeline"), pipeline, BYTES_NONE);
        CHECK(pipeline_yaml_read(json_bytes(shown), &saved, &why) == OK);
        CHECK(json_equal(pipeline, saved));
        json_decref(saved);
        json_decref(shown);
    }
    json_decref(pipeline);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct reason why;
    struct buffer text;
    json_t *value;

    write_and_read(bytes_of(data, size));
    buffer_init(&text, size + 1);
    buffer_append(&text, bytes_of(data, size));
    plain_text_decode(&text);
    edit(buffer_view(&text));
    if (yaml_to_json(buffer_view(&text), &value, &why) == OK) {
        CHECK(value != NULL);
        translate(value);
        json_decref(value);
    }
    for (int is_json = 0; is_json <= 1; is_json++) {
        struct yaml_json file;

        if (yaml_json_read(is_json ? "a.json" : "a.yaml", buffer_view(&text), YAML_READ_FOREIGN,
                           &file, &why) == OK) {
            CHECK(json_is_array(file.written) && json_is_array(file.typed));
            form_convert_scalars(form_pipeline_fields, json_array_get(file.written, 0),
                                 json_array_get(file.typed, 0));
        }
        yaml_json_release(&file);
    }
    buffer_release(&text);
    return 0;
}
