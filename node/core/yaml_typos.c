#include "node/core/yaml_typos.h"

#include "base/nearest.h"
#include "base/plain_text.h"
#include "base/text/odd_character.h"

#include <string.h>

/* Lines count from 0. */
static struct bytes from_line(struct bytes text, size_t line)
{
    for (; line > 0; line--) {
        (void)plain_text_take_line(&text);
    }
    return text;
}

/* --- in a scalar ------------------------------------------------------------------------------ */

bool yaml_key_takes_prose(const char *key)
{
    static const char *const keys[] = {"description", "comment", "reason", "text", NULL};

    return name_is_listed(key, keys);
}

/* Does it stand where YAML expects a space, a quote or the dash of a list? */
static bool passes_for_syntax(const struct yaml_word *word, struct odd_character odd)
{
    struct bytes value = word->value;
    size_t end = odd.at + odd.size;

    if (odd.kind == ODD_INVISIBLE) {
        return odd.at == 0 || end == value.size || strchr(" :-", value.data[odd.at - 1]) != NULL ||
               value.data[end] == '#';
    }
    return !word->is_quoted && odd.at == 0 &&
           (odd.kind == ODD_DASH ||
            odd_character_find(value, value.size - odd.size).kind == ODD_QUOTE);
}

bool yaml_typo_in_word(struct bytes text, const struct yaml_word *word, struct reason *why)
{
    struct odd_character odd = odd_character_find(word->value, 0);
    struct bytes rest;
    const uint8_t *there;
    struct reason what;

    while (odd.kind != ODD_NONE && !passes_for_syntax(word, odd)) {
        odd = odd_character_find(word->value, odd.at + odd.size);
    }
    if (odd.kind == ODD_NONE) {
        return false;
    }
    /* There are no escapes, so the file has the same bytes. */
    rest = from_line(text, word->line);
    there = memmem(rest.data, rest.size, word->value.data + odd.at, odd.size);
    /* YAML also ends lines at U+0085 and U+2028, so the character may be before that line. */
    odd = odd_character_find(text, there != NULL ? (size_t)(there - text.data) : 0);
    odd_character_describe(text, odd, &what);
    reason_set(why, "%s, or put the text in double quotes if it is intended", what.text);
    return true;
}

/* --- after a failure -------------------------------------------------------------------------- */

/* The first odd character in these lines that is not in a comment. */
static struct odd_character find_in_lines(struct bytes text, size_t first, size_t last)
{
    struct bytes rest = from_line(text, first);
    struct odd_character odd = {.kind = ODD_NONE};

    for (size_t i = first; i <= last && odd.kind == ODD_NONE; i++) {
        size_t start = text.size - rest.size;
        struct bytes line = plain_text_take_line(&rest);
        ptrdiff_t comment = bytes_find(line, '#');

        odd = odd_character_find(
            bytes_slice(text, 0, start + (comment < 0 ? line.size : (size_t)comment)), start);
    }
    return odd;
}

/* The offset may be inside a character. */
size_t yaml_typo_in_bytes(struct bytes text, size_t offset, bool *names_line, struct reason *why)
{
    struct odd_character odd = odd_character_find(text, 0);
    struct bytes before;
    size_t line = 0;

    while (odd.kind != ODD_NONE && odd.kind != ODD_NOT_UTF8 && odd.at < offset) {
        odd = odd_character_find(text, odd.at + odd.size);
    }
    *names_line = odd.kind != ODD_NONE && bytes_find(text, '\0') < 0;
    if (*names_line) {
        odd_character_describe(text, odd, why);
        offset = odd.at;
    } else {
        reason_set(why, PLAIN_TEXT_REFUSAL);
    }
    for (before = bytes_slice(text, 0, offset + 1); before.size > 0; line++) {
        (void)plain_text_take_line(&before);
    }
    return line;
}

void yaml_typo_in_syntax(struct bytes text, const char *problem, size_t since,
                         struct yaml_place place, struct reason *why)
{
    struct odd_character odd = find_in_lines(text, since, place.line);
    struct bytes line = from_line(text, place.line);
    struct reason what;
    size_t indent = 0;

    while (indent < line.size && (line.data[indent] == ' ' || line.data[indent] == '-')) {
        indent++;
    }
    if (indent < line.size && line.data[indent] == '\t') {
        reason_set(why, "column %zu has a tab: YAML is indented with spaces", indent + 1);
    } else if (bytes_starts_with(bytes_slice(line, indent, 3), BYTES_LITERAL("```"))) {
        reason_set(why, "``` belongs to Markdown, not to YAML: remove this line");
    } else if (odd.kind != ODD_NONE) {
        odd_character_describe(text, odd, &what);
        reason_set(why, "%s at column %zu; %s", problem, place.column + 1, what.text);
    } else {
        reason_set(why, "%s at column %zu", problem, place.column + 1);
    }
}
