#include "tests/lib/manual.h"

constexpr unsigned MANUAL_SIZE_MAX = 1024 * 1024;

void manual_read(const char *path, struct buffer *out)
{
    FILE *file = fopen(path, "re");
    char piece[4096];
    size_t n;

    if (file == NULL) {
        fail_msg("%s is missing: run this test at the root of the tree", path);
        return;
    }
    buffer_init(out, MANUAL_SIZE_MAX);
    while ((n = fread(piece, 1, sizeof piece, file)) > 0) {
        buffer_append(out, bytes_of(piece, n));
    }
    fclose(file);
}

struct bytes manual_section(const struct buffer *page, const char *heading)
{
    const char *from = strstr(buffer_string(page), heading), *to;

    assert_non_null(from);
    to = strstr(from + strlen(heading), "\n## ");
    return bytes_of(from, to != NULL ? (size_t)(to - from) : strlen(from));
}

bool manual_has(struct bytes text, const char *word)
{
    size_t size = strlen(word);

    for (size_t i = 1; i + size < text.size; i++) {
        if (memcmp(text.data + i, word, size) == 0 && isalnum(text.data[i - 1]) == 0 &&
            isalnum(text.data[i + size]) == 0) {
            return true;
        }
    }
    return false;
}

bool manual_names(struct bytes text, const char *name)
{
    char code[80];

    snprintf(code, sizeof code, "`%s`", name);
    return manual_has(text, code);
}
