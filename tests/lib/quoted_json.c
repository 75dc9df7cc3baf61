#include "tests/lib/quoted_json.h"

#include "base/memory.h"
#include "tests/lib/test.h"

#include <stdlib.h>
#include <string.h>

char *quoted_text(const char *quoted)
{
    char *text = memory_string(quoted);

    for (char *quote = strchr(text, '\''); quote != NULL; quote = strchr(quote, '\'')) {
        *quote = '"';
    }
    return text;
}

json_t *quoted_json(const char *quoted)
{
    char *text = quoted_text(quoted);
    json_error_t error;
    json_t *value = json_loads(text, JSON_DECODE_ANY, &error);

    free(text);
    if (value == NULL) {
        fail_msg("%s: %s", error.text, quoted);
    }
    return value;
}

void assert_quoted_members(const char *row, const json_t *object, const char *quoted)
{
    json_t *members = quoted_json(quoted), *expected;
    const char *key;

    assert_true(json_is_object(members));
    json_object_foreach(members, key, expected)
    {
        const json_t *actual = json_object_get(object, key);

        if (json_is_null(expected) ? actual != NULL : !json_equal(actual, expected)) {
            fail_msg("%s: %s is %.500s", row, key,
                     actual != NULL ? json_dumps(actual, JSON_ENCODE_ANY) : "missing");
        }
    }
    json_decref(members);
}
