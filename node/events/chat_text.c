#include "node/events/chat_text.h"

#include "base/bytes.h"

#include <ctype.h>
#include <strings.h>

#define NO_WIDTH "\xe2\x80\x8b" /* U+200B. */
constexpr int END_ROOM = 16;    /* For one more character, and the dots. */

static bool is_letter(char c)
{
    return isalpha((unsigned char)c) || (unsigned char)c >= 0x80;
}

static bool follows(const char *line, const char *at, const char *word)
{
    size_t n = strlen(word);

    return (size_t)(at - line) >= n && strncasecmp(at - n, word, n) == 0;
}

/* As in "https://host", "mailto:name", or at the end of ":emoji:". */
static bool is_live_colon(const char *line, const char *at)
{
    static const char *const schemes[] = {"http", "https", "ftp", "mailto", "tel"};
    const char *start = at;

    for (size_t i = 0; i < sizeof schemes / sizeof schemes[0]; i++) {
        if (follows(line, at, schemes[i])) {
            return true;
        }
    }
    while (start > line && start[-1] != ' ' && start[-1] != ':') {
        start--;
    }
    return at[1] == '/' || (start > line && start[-1] == ':');
}

/* Does a space of no width go in front of this byte? */
static bool is_break(const char *line, const char *at)
{
    /* @person, #channel, ~channel and ~strike~; {{DATE()}} in a card. */
    if (at > line && strchr("@#~{", at[-1]) != NULL) {
        return true;
    }
    if (*at == '.') { /* Top-level domains have two letters or more. */
        return (is_letter(at[1]) && is_letter(at[2])) || follows(line, at, "www");
    }
    return *at == ':' && is_live_colon(line, at);
}

static bool is_markdown(const char *line, const char *at)
{
    if (*at == '_') { /* Inside a word it is a letter. */
        return at == line || !isalnum((unsigned char)at[-1]) || !isalnum((unsigned char)at[1]);
    }
    return strchr("\\`*[]$", *at) != NULL;
}

void chat_text_append(struct buffer *out, const char *line, enum chat_syntax syntax)
{
    size_t end = out->size + CHAT_TEXT_MAX - END_ROOM;

    for (const char *at = line; *at != '\0'; at++) {
        if (out->size >= end && (*at & 0xc0) != 0x80) {
            buffer_append_string(out, "...");
            return;
        }
        if (is_break(line, at)) {
            buffer_append_string(out, NO_WIDTH);
        }
        if (syntax == CHAT_MARKDOWN && is_markdown(line, at)) {
            buffer_append_byte(out, '\\');
        }
        if (syntax != CHAT_PLAIN && strchr("&<>", *at) != NULL) {
            buffer_append_string(out, *at == '&' ? "&amp;" : *at == '<' ? "&lt;" : "&gt;");
        } else {
            buffer_append_byte(out, (uint8_t)*at);
        }
    }
}
