#include "node/core/yaml_typos.h"

#include "base/nearest.h"
#include "base/text/odd_character.h"

#include <ctype.h>
#include <string.h>

static bool ends_line(struct bytes text, size_t at)
{
    return text.data[at] == '\n' ||
           (text.data[at] == '\r' && (at + 1 == text.size || text.data[at + 1] != '\n'));
}

static size_t offset_of(struct bytes text, size_t line, size_t column)
{
    size_t at = 0;

    for (; at < text.size && line > 0; at++) {
        line -= ends_line(text, at);
    }
    for (; at < text.size && (column > 0 || (text.data[at] & 0xc0) == 0x80); at++) {
        column -= (text.data[at] & 0xc0) != 0x80;
    }
    return at;
}

/* --- in a scalar ------------------------------------------------------------------------------ */

bool yaml_key_takes_prose(const char *key)
{
    static const char *const keys[] = {"description", "comment", "reason", "text", NULL};

    return name_is_listed(key, keys);
}

/* Several words, or letters beyond ASCII: no name, pattern or number. */
static bool is_prose(struct bytes value)
{
    struct odd_character odd = odd_character_find(value, 0);

    for (size_t at = 0; at < value.size; at++) {
        if (at == odd.at) {
            at += odd.size - 1;
            odd = odd_character_find(value, at + 1);
        } else if (value.data[at] == ' ' || value.data[at] >= 0x80) {
            return true;
        }
    }
    return false;
}

/* As in the name of a directory's group, which was pasted there with a no-break space. */
static bool parts_words(struct bytes value, struct odd_character odd)
{
    size_t end = odd.at + odd.size;

    return bytes_equal(bytes_slice(value, odd.at, odd.size), BYTES_LITERAL("\u00a0")) &&
           odd.at > 0 && end < value.size && isalpha(value.data[odd.at - 1]) &&
           isalnum(value.data[end]);
}

/* Does it stand where YAML expects a space, a quote or the dash of a list? */
static bool passes_for_syntax(struct bytes value, struct odd_character odd)
{
    size_t end = odd.at + odd.size;

    if (odd.kind == ODD_INVISIBLE) {
        return odd.at == 0 || end == value.size || strchr(" :-", value.data[odd.at - 1]) != NULL ||
               value.data[end] == '#';
    }
    if (odd.at > 0) {
        return false;
    }
    return odd.kind == ODD_DASH ||
           (value.size > end && odd_character_find(value, value.size - odd.size).kind == ODD_QUOTE);
}

static bool is_typo(const struct yaml_word *word, struct odd_character odd, bool is_name)
{
    if (odd.kind == ODD_INVISIBLE) {
        return (is_name && !parts_words(word->value, odd)) || passes_for_syntax(word->value, odd);
    }
    /* Apostrophes and dashes are usual inside of names, too. */
    return !word->is_quoted && ((is_name && odd.at == 0) || passes_for_syntax(word->value, odd));
}

bool yaml_typo_in_word(struct bytes text, const struct yaml_word *word, struct reason *why)
{
    struct bytes value = word->value;
    struct odd_character odd = odd_character_find(value, 0), there;
    struct reason what;
    bool is_name;

    if (odd.kind == ODD_NONE) {
        return false;
    }
    is_name = word->is_key || !is_prose(value);
    while (odd.kind != ODD_NONE && !is_typo(word, odd, is_name)) {
        odd = odd_character_find(value, odd.at + odd.size);
    }
    if (odd.kind == ODD_NONE) {
        return false;
    }
    /* There are no escapes, so the value and the file have the same odd characters. */
    there = odd_character_find(text, offset_of(text, word->start.line, word->start.column));
    for (struct odd_character before = odd_character_find(value, 0); before.at < odd.at;
         before = odd_character_find(value, before.at + before.size)) {
        there = odd_character_find(text, there.at + there.size);
    }
    if (there.kind != odd.kind) { /* YAML also ends lines at U+0085 and U+2028. */
        there = odd_character_find(text, 0);
    }
    odd_character_describe(text, there, &what);
    reason_set(why, "%s, or put the text in double quotes if it is intended", what.text);
    return true;
}

/* --- after a failure -------------------------------------------------------------------------- */

static bool is_in_comment(struct bytes text, size_t at)
{
    for (; at > 0 && !ends_line(text, at - 1); at--) {
        if (text.data[at - 1] == '#') {
            return true;
        }
    }
    return false;
}

/* The first odd character in these lines, from 0, that is not in a comment. */
static struct odd_character find_in_lines(struct bytes text, size_t first, size_t last)
{
    struct bytes head = bytes_slice(text, 0, offset_of(text, last + 1, 0));
    struct odd_character odd = odd_character_find(head, offset_of(text, first, 0));

    while (odd.kind != ODD_NONE && is_in_comment(head, odd.at)) {
        struct bytes rest = bytes_slice(head, odd.at, head.size);

        odd = odd_character_find(head, odd.at + offset_of(rest, 1, 0));
    }
    return odd;
}

/* The column of a tab in the indentation of a line, from 1; 0: there is none. */
static size_t find_tab(struct bytes text, size_t line)
{
    size_t start = offset_of(text, line, 0), at = start;

    while (at < text.size && (text.data[at] == ' ' || text.data[at] == '-')) {
        at++;
    }
    return at < text.size && text.data[at] == '\t' ? at - start + 1 : 0;
}

/* The offset may be inside a character. */
size_t yaml_typo_in_bytes(struct bytes text, size_t offset, bool *names_line, struct reason *why)
{
    struct odd_character odd = odd_character_find(text, 0);
    size_t line = 1;

    while (odd.kind != ODD_NONE && odd.kind != ODD_NOT_UTF8 && odd.at < offset) {
        odd = odd_character_find(text, odd.at + odd.size);
    }
    *names_line = odd.kind != ODD_NONE && bytes_find(text, '\0') < 0;
    if (!*names_line) {
        reason_set(why, "this is not text, or is damaged UTF-16: save it as UTF-8");
    } else {
        odd_character_describe(text, odd, why);
        offset = odd.at;
    }
    for (size_t at = 0; at < offset && at < text.size; at++) {
        line += ends_line(text, at);
    }
    return line;
}

void yaml_typo_in_syntax(struct bytes text, const char *problem, size_t since,
                         struct yaml_place place, struct reason *why)
{
    struct odd_character odd = find_in_lines(text, since, place.line);
    size_t tab = find_tab(text, place.line);
    struct reason what;

    if (tab > 0) {
        reason_set(why, "column %zu has a tab: YAML is indented with spaces", tab);
    } else if (bytes_starts_with(bytes_slice(text, offset_of(text, place.line, place.column), 3),
                                 BYTES_LITERAL("```"))) {
        reason_set(why, "``` belongs to Markdown, not to YAML: remove this line");
    } else if (odd.kind != ODD_NONE) {
        odd_character_describe(text, odd, &what);
        reason_set(why, "%s at column %zu; %s", problem, place.column + 1, what.text);
    } else {
        reason_set(why, "%s at column %zu", problem, place.column + 1);
    }
}
