#include "promotion/wording/migrations/remedy.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "promotion/wording/migrations/remedy_wordings.h"

#include <string.h>

constexpr int CAPTURES_MAX = 9;
/* Limits the recursion for a text that nests itself. The rest is shown as it is. */
constexpr int DEPTH_MAX = 16;

struct match {
    struct bytes captures[CAPTURES_MAX];
    const char *nested; /* The start of the capture of %r; NULL: none. */
    const char *end;    /* The end of the text, or the "; " before its next clause. */
};

struct output {
    char *text;
    size_t size, used;
};

static void put(struct output *out, struct bytes text)
{
    size_t room = out->size - 1 - out->used, n = text.size < room ? text.size : room;

    memcpy(out->text + out->used, text.data, n);
    out->used += n;
    out->text[out->used] = '\0';
}

/* The most bytes that a placeholder of this kind can match at the start of text. */
static size_t longest_capture(char kind, const char *text)
{
    const char *colon = kind == 'l' ? strstr(text, ": ") : NULL;

    return kind == 'w' ? strcspn(text, " ") : colon != NULL ? (size_t)(colon - text) : strlen(text);
}

/* n: the number of placeholders before pattern. */
static bool matches(const char *pattern, const char *text, size_t n, struct match *match)
{
    size_t longest;
    char kind;

    for (; *pattern != '\0' && *pattern != '%'; pattern++) {
        if (*pattern != '|' && *pattern != *text++) {
            return false;
        }
    }
    if (*pattern == '\0') {
        match->end = text;
        return *text == '\0' || strncmp(text, "; ", 2) == 0;
    }
    PRE(n < CAPTURES_MAX);
    kind = pattern[1];
    longest = longest_capture(kind, text);
    for (size_t i = 0; i <= longest; i++) {
        size_t size = kind == 's' || kind == 'r' ? longest - i : i;

        if ((kind != 'w' || (size > 0 && text[size - 1] != ':')) &&
            matches(pattern + 2, text + size, n + 1, match)) {
            match->captures[n] = bytes_of(text, size);
            match->nested = kind == 'r' ? text : match->nested;
            return true;
        }
    }
    return false;
}

static const char *find_in(const struct wording *table, const char *text, struct match *match)
{
    for (; table->stored != NULL; table++) {
        if (matches(table->stored, text, 0, match)) {
            return table->shown;
        }
    }
    return NULL;
}

static void reword(const struct wording *table, const char *text, unsigned depth,
                   struct output *out)
{
    struct match match = {.nested = NULL};
    const char *shown = find_in(table, text, &match);

    if (shown == NULL && table != remedy_errors) {
        shown = find_in(remedy_errors, text, &match);
    }
    if (shown == NULL || depth == DEPTH_MAX) {
        put(out, bytes_of_string(text));
        return;
    }
    for (; *shown != '\0'; shown++) {
        struct bytes part = *shown == '$' ? match.captures[*++shown - '1'] : bytes_of(shown, 1);

        if (match.nested != NULL && (const char *)part.data == match.nested) {
            reword(table, match.nested, depth + 1, out);
        } else {
            put(out, part);
        }
    }
    if (*match.end != '\0') {
        put(out, BYTES_LITERAL("; "));
        reword(table, match.end + 2, depth + 1, out);
    }
}

static const char *reword_into(const struct wording *table, const char *text, char *out,
                               size_t size)
{
    PRE(size > 0);
    out[0] = '\0';
    reword(table, text, 0, &(struct output){out, size, 0});
    return out;
}

const char *remedy_reword_detail(const char *detail, char *out, size_t size)
{
    return reword_into(remedy_details, detail, out, size);
}

const char *remedy_respell_in_error(const char *message, char *out, size_t size)
{
    return reword_into(remedy_errors, message, out, size);
}

/* --- views ------------------------------------------------------------------------------------ */

static void reword_member(json_t *object, const char *member, const struct wording *table)
{
    const char *stored = json_member_string(object, member);
    char shown[REMEDY_SIZE];

    if (stored != NULL) {
        reword_into(table, stored, shown, sizeof shown);
        json_object_set_new(object, member, json_of_text(bytes_of_string(shown)));
    }
}

void remedy_reword_gate(json_t *gate)
{
    /* It has no earlier wording, and a pattern could match the reason that it quotes. */
    if (!bytes_equal_string(json_member_bytes(gate, "type"), "history")) {
        reword_member(gate, "detail", remedy_details);
        reword_member(gate, "fix", remedy_fixes);
    }
}
