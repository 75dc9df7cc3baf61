/* Fuzz target: JSON from outside. What is taken reads the same after it was written. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/controls.h"
#include "base/error.h"
#include "base/json.h"
#include "base/json_span.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Escapes and long numbers make the written form longer, never this much. */
constexpr size_t WRITTEN_MAX = 1024 * 1024;

static void write_and_read(const json_t *value)
{
    struct buffer first, second;
    json_t *again;

    buffer_init(&first, WRITTEN_MAX);
    buffer_init(&second, WRITTEN_MAX);
    json_write(&first, value);
    CHECK(buffer_status(&first) == OK);
    if (json_parse(buffer_view(&first), WRITTEN_MAX, &again, NULL) != OK) {
        IMPOSSIBLE("what was written does not parse");
    }
    json_write(&second, again);
    CHECK(bytes_equal(buffer_view(&first), buffer_view(&second)));
    json_decref(again);
    buffer_release(&first);
    buffer_release(&second);
}

static void read_spans(struct bytes value)
{
    struct bytes item = BYTES_NONE, member = json_span_at(value, "a");
    char text[16];

    CHECK(json_span_text(value, text, sizeof text).size <= value.size);
    while (json_span_next(value, &item)) {
        read_spans(item);
    }
    if (member.size > 0) {
        read_spans(member);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes text = bytes_of(data, size), span;
    struct buffer escaped;
    struct reason why;
    json_t *value;

    CHECK(json_tree_size(text) >= size);
    if (json_span_check(text, &span, &why) == OK) {
        read_spans(span);
    }
    if (json_parse(text, WRITTEN_MAX, &value, &why) == OK) {
        CHECK(span.size > 0 || bytes_find(text, 0) >= 0); /* jansson skips a NUL after a number. */
        write_and_read(value);
        json_decref(value);
    }
    buffer_init(&escaped, WRITTEN_MAX);
    buffer_append_byte(&escaped, '[');
    json_escape(&escaped, text);
    buffer_append_byte(&escaped, ']');
    CHECK(buffer_status(&escaped) == OK);
    CHECK(control_find(buffer_view(&escaped)).size == 0);
    CHECK(json_parse(buffer_view(&escaped), WRITTEN_MAX, &value, &why) == OK);
    json_decref(value);
    buffer_release(&escaped);
    return 0;
}
