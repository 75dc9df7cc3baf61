#include "node/api/lists/front_matter.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "node/core/yaml_json.h"

#define FENCE "---"
constexpr size_t ENTRY_MAX = 4096; /* In bytes. */

/* A text may also begin with a horizontal rule, so the next line must have a key. */
static bool begins_with_key(struct bytes text)
{
    const struct bytes line = plain_text_take_line(&text);
    const ptrdiff_t colon = bytes_find(line, ':');

    return colon > 0 && bytes_find(bytes_slice(line, 0, (size_t)colon), ' ') < 0;
}

struct bytes front_matter_take(struct bytes *text)
{
    struct bytes rest = *text, yaml;

    if (!bytes_equal_string(plain_text_take_line(&rest), FENCE) || !begins_with_key(rest)) {
        return BYTES_NONE;
    }
    for (yaml = rest; rest.size > 0;) {
        const size_t size = yaml.size - rest.size;

        if (bytes_equal_string(plain_text_take_line(&rest), FENCE)) {
            *text = rest;
            return bytes_slice(yaml, 0, size);
        }
    }
    return BYTES_NONE;
}

/* The lines of one top-level key. Only they are parsed, because the results of a model's tests can
 * take hundreds of kilobytes. */
static struct bytes entry_of(struct bytes yaml, const char *start)
{
    struct bytes rest;

    while (yaml.size > 0 && !bytes_starts_with(yaml, bytes_of_string(start))) {
        (void)plain_text_take_line(&yaml);
    }
    rest = yaml;
    do {
        (void)plain_text_take_line(&rest);
    } while (rest.size > 0 && (rest.data[0] == ' ' || rest.data[0] == '-'));
    return bytes_slice(yaml, 0, yaml.size - rest.size);
}

json_t *front_matter_licenses(struct bytes front_matter)
{
    const struct bytes entry = entry_of(front_matter, "license:");
    json_t *names = json_array(), *document, *value;

    if (entry.size > 0 && entry.size <= ENTRY_MAX && yaml_to_json(entry, &document, NULL) == OK) {
        value = json_object_get(document, "license");
        if (json_is_string(value)) {
            json_array_append(names, value);
        }
        for (size_t i = 0; json_is_string(json_array_get(value, i)); i++) {
            json_array_append(names, json_array_get(value, i));
        }
        json_decref(document);
    }
    if (json_array_size(names) == 0) {
        json_decref(names);
        return NULL;
    }
    return names;
}
