#include "base/text/odd_character.h"

#include "base/assert.h"
#include "base/controls.h"

#include <stdio.h>

#define RETYPE "replace it with the plain ASCII character"
#define REMOVE "remove it"

static const struct known {
    const char *text;
    enum odd_kind kind;
    const char *name, *advice;
} known[] = {
    {"\u00a0", ODD_INVISIBLE, "a no-break space (U+00A0)", RETYPE},
    {"\u00ad", ODD_INVISIBLE, "a soft hyphen (U+00AD)", REMOVE},
    {"\u2002", ODD_INVISIBLE, "an en space (U+2002)", RETYPE},
    {"\u2003", ODD_INVISIBLE, "an em space (U+2003)", RETYPE},
    {"\u2007", ODD_INVISIBLE, "a no-break space (U+2007)", RETYPE},
    {"\u2009", ODD_INVISIBLE, "a thin space (U+2009)", RETYPE},
    {"\u200a", ODD_INVISIBLE, "a hair space (U+200A)", RETYPE},
    {"\u200b", ODD_INVISIBLE, "a zero-width space (U+200B)", REMOVE},
    {"\u200c", ODD_INVISIBLE, "a zero-width non-joiner (U+200C)", REMOVE},
    {"\u200d", ODD_INVISIBLE, "a zero-width joiner (U+200D)", REMOVE},
    {"\u202f", ODD_INVISIBLE, "a narrow no-break space (U+202F)", RETYPE},
    {"\u2060", ODD_INVISIBLE, "a zero-width word joiner (U+2060)", REMOVE},
    {"\u3000", ODD_INVISIBLE, "an ideographic space (U+3000)", RETYPE},
    {"\ufeff", ODD_INVISIBLE, "a zero-width byte-order mark (U+FEFF)", REMOVE},
    {"\u2018", ODD_QUOTE, "a typographic quote (U+2018)", RETYPE},
    {"\u2019", ODD_QUOTE, "a typographic quote (U+2019)", RETYPE},
    {"\u201a", ODD_QUOTE, "a typographic quote (U+201A)", RETYPE},
    {"\u201c", ODD_QUOTE, "a typographic quote (U+201C)", RETYPE},
    {"\u201d", ODD_QUOTE, "a typographic quote (U+201D)", RETYPE},
    {"\u201e", ODD_QUOTE, "a typographic quote (U+201E)", RETYPE},
    {"\u2010", ODD_DASH, "a typographic hyphen (U+2010)", RETYPE},
    {"\u2011", ODD_DASH, "a no-break hyphen (U+2011)", RETYPE},
    {"\u2013", ODD_DASH, "a typographic dash (U+2013)", RETYPE},
    {"\u2014", ODD_DASH, "a typographic dash (U+2014)", RETYPE},
    {"\u2212", ODD_DASH, "a typographic minus (U+2212)", RETYPE},
};

static const struct known *known_at(struct bytes text, size_t at)
{
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (bytes_starts_with(bytes_slice(text, at, text.size), bytes_of_string(known[i].text))) {
            return &known[i];
        }
    }
    return NULL;
}

static bool continues(uint8_t byte)
{
    return (byte & 0xc0) == 0x80;
}

/* The length that the first byte of a character announces. */
static size_t length_of(uint8_t byte)
{
    return byte < 0xc0 ? 1 : byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4;
}

static struct control control_at(struct bytes text, size_t at)
{
    return control_find(bytes_slice(text, at, length_of(text.data[at])));
}

struct odd_character odd_character_find(struct bytes text, size_t from)
{
    for (size_t at = from; at < text.size; at += length_of(text.data[at])) {
        uint8_t byte = text.data[at];
        const struct known *one;
        struct control control;

        if ((byte >= ' ' && byte <= '~') || byte == '\t' || byte == '\r' || byte == '\n') {
            continue;
        }
        one = known_at(text, at);
        if (one != NULL) {
            return (struct odd_character){one->kind, at, strlen(one->text)};
        }
        control = control_at(text, at);
        if (control.size > 0) {
            return (struct odd_character){
                control.code == CONTROL_NOT_UTF8 ? ODD_NOT_UTF8 : ODD_INVISIBLE, at, control.size};
        }
    }
    return (struct odd_character){ODD_NONE, text.size, 0};
}

void odd_character_describe(struct bytes text, struct odd_character odd, struct reason *out)
{
    const struct known *one = known_at(text, odd.at);
    size_t line = 1, column = 1, n;

    PRE(odd.kind != ODD_NONE && odd.at < text.size);
    for (size_t i = 0; i < odd.at; i++) {
        bool ends = text.data[i] == '\n' || (text.data[i] == '\r' && text.data[i + 1] != '\n');

        line += ends;
        column = ends ? 1 : column + !continues(text.data[i]);
    }
    out->code = 0;
    n = (size_t)snprintf(out->text, sizeof out->text, "line %zu, column %zu has ", line, column);
    if (one != NULL) {
        snprintf(out->text + n, sizeof out->text - n, "%s: %s", one->name, one->advice);
    } else if (odd.kind == ODD_NOT_UTF8) {
        snprintf(out->text + n, sizeof out->text - n,
                 "a byte that is not UTF-8, as in Latin-1 or Windows-1252: save the file as UTF-8");
    } else {
        snprintf(out->text + n, sizeof out->text - n, "a control character (U+%04X): " REMOVE,
                 control_at(text, odd.at).code);
    }
}
