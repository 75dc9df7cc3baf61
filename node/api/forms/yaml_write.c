#include "node/api/forms/yaml_write.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/controls.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/nearest.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>
#include <unistr.h>
#include <yaml.h>

constexpr unsigned FLOW_MAX = 80; /* Longest list, in bytes, that is written in one line. */

/* --- texts ------------------------------------------------------------------------------------ */

/* Without quotes, some YAML parsers would read these words as other values. */
static bool is_word_of_yaml(const char *text)
{
    static const char *const words[] = {"true", "false", "null", "yes", "no",
                                        "on",   "off",   "y",    "n"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcasecmp(text, words[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* libyaml knows no types, and would write 007 or ~ without quotes. */
static bool is_plain(struct bytes text)
{
    const char *letters = (const char *)text.data;

    if (text.size == 0 || (!isalpha(text.data[0]) && letters[0] != '/' && letters[0] != '_')) {
        return false;
    }
    for (size_t i = 0; i < text.size; i++) {
        if (!isalnum(text.data[i]) && bytes_find(BYTES_LITERAL("/._*@+-"), text.data[i]) < 0) {
            return false;
        }
    }
    return !is_word_of_yaml(letters);
}

/* Certificates, for example, are more readable as a block of lines. A block has no escapes, and one
 * with empty lines at its end would need "..." after its document. */
static bool is_block(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] != '\n' && (text.data[i] < ' ' || text.data[i] > '~')) {
            return false;
        }
    }
    return bytes_find(text, '\n') > 0 && !bytes_ends_with(text, BYTES_LITERAL("\n\n"));
}

/* --- values ----------------------------------------------------------------------------------- */

/* is_made: the result of the function that initialized the event. */
static void emit(yaml_emitter_t *emitter, yaml_event_t *event, int is_made)
{
    CHECK(is_made == 1 && yaml_emitter_emit(emitter, event) == 1);
}

static void write_scalar(yaml_emitter_t *emitter, struct bytes text, yaml_scalar_style_t style)
{
    yaml_event_t event;

    emit(emitter, &event,
         yaml_scalar_event_initialize(&event, NULL, NULL, text.data, (int)text.size, 1, 1, style));
}

static void write_text(yaml_emitter_t *emitter, struct bytes text)
{
    /* A file name, for example, may have bytes that libyaml refuses. */
    uint8_t *valid = memory_alloc(3 * text.size + 1);
    size_t size = 0;

    for (size_t at = 0; at < text.size;) {
        ucs4_t code;

        at += (size_t)u8_mbtouc(&code, text.data + at, text.size - at);
        size += (size_t)u8_uctomb(valid + size, code, 4);
    }
    write_scalar(emitter, bytes_of(valid, size),
                 is_plain(text)   ? YAML_PLAIN_SCALAR_STYLE
                 : is_block(text) ? YAML_LITERAL_SCALAR_STYLE
                                  : YAML_DOUBLE_QUOTED_SCALAR_STYLE);
    free(valid);
}

static void write_value(yaml_emitter_t *emitter, const json_t *value);

static void write_object(yaml_emitter_t *emitter, const json_t *object)
{
    static const char *const first[] = {"kind",     "name",         "id", "type",
                                        "pipeline", "repositories", NULL};
    yaml_event_t event;
    const char *key;
    json_t *value;

    emit(emitter, &event,
         yaml_mapping_start_event_initialize(&event, NULL, NULL, 1, YAML_BLOCK_MAPPING_STYLE));
    for (size_t i = 0; first[i] != NULL; i++) {
        value = json_object_get(object, first[i]);
        if (value != NULL) {
            write_text(emitter, bytes_of_string(first[i]));
            write_value(emitter, value);
        }
    }
    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        if (!name_is_listed(key, first)) {
            write_text(emitter, bytes_of_string(key));
            write_value(emitter, value);
        }
    }
    emit(emitter, &event, yaml_mapping_end_event_initialize(&event));
}

/* A short list of short texts takes one line, as in [pull, push]. */
static yaml_sequence_style_t style_of(const json_t *list)
{
    size_t size = 0;

    for (size_t i = 0; i < json_array_size(list); i++) {
        struct bytes text = json_bytes(json_array_get(list, i));

        size += text.size + 2;
        if (!is_plain(text) || size > FLOW_MAX) {
            return YAML_BLOCK_SEQUENCE_STYLE;
        }
    }
    return YAML_FLOW_SEQUENCE_STYLE;
}

static void write_value(yaml_emitter_t *emitter, const json_t *value)
{
    yaml_event_t event;

    if (json_is_object(value)) {
        write_object(emitter, value);
    } else if (json_is_array(value)) {
        emit(emitter, &event,
             yaml_sequence_start_event_initialize(&event, NULL, NULL, 1, style_of(value)));
        for (size_t i = 0; i < json_array_size(value); i++) {
            write_value(emitter, json_array_get(value, i));
        }
        emit(emitter, &event, yaml_sequence_end_event_initialize(&event));
    } else if (json_is_string(value)) {
        write_text(emitter, json_bytes(value));
    } else {
        char word[32]; /* As in JSON, which keeps 7.0 a real number. */
        size_t size = json_dumpb(value, word, sizeof word, JSON_ENCODE_ANY);

        write_scalar(emitter, bytes_of(word, size), YAML_PLAIN_SCALAR_STYLE);
    }
}

/* libyaml does not escape the characters that change the direction of text. They occur only within
 * double quotes, and a piece has whole characters. */
static int append_piece(void *out, unsigned char *piece, size_t size)
{
    for (struct bytes rest = bytes_of(piece, size); rest.size > 0;) {
        ptrdiff_t end = bytes_find(rest, '\n');
        struct bytes line = bytes_slice(rest, 0, end < 0 ? rest.size : (size_t)end);

        controls_escape(out, line);
        buffer_append_string(out, end < 0 ? "" : "\n");
        rest = bytes_slice(rest, line.size + 1, SIZE_MAX);
    }
    return 1;
}

void yaml_write(struct buffer *out, const json_t *value)
{
    yaml_emitter_t emitter;
    yaml_event_t event;

    CHECK(yaml_emitter_initialize(&emitter) == 1);
    yaml_emitter_set_output(&emitter, append_piece, out);
    yaml_emitter_set_unicode(&emitter, 1);
    yaml_emitter_set_width(&emitter, -1);
    emit(&emitter, &event, yaml_stream_start_event_initialize(&event, YAML_UTF8_ENCODING));
    emit(&emitter, &event, yaml_document_start_event_initialize(&event, NULL, NULL, NULL, 1));
    write_value(&emitter, value);
    emit(&emitter, &event, yaml_document_end_event_initialize(&event, 1));
    yaml_emitter_delete(&emitter);
}
