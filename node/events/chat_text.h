#ifndef NODE_EVENTS_CHAT_TEXT_H
#define NODE_EVENTS_CHAT_TEXT_H

#include "base/bytes.h"

/* Text that stays text in a chat: it mentions nobody, links nowhere, and has no markup.
 *
 * Chats find mentions and links even in escaped text, and have no switch against that. So a space
 * of no width goes into whatever looks like one: people read the same, and parsers find nothing.
 * Names like prod/shop/web:1.4.2 stay as they are, so that they can be copied. */

enum chat_syntax {
    CHAT_PLAIN,    /* A TextRun of an Adaptive Card. */
    CHAT_ENTITIES, /* Slack's plain_text, which wants &, < and > as entities. */
    CHAT_MARKDOWN, /* Mattermost's messages: entities, and backslashes. */
};

constexpr unsigned CHAT_TEXT_MAX = 3000; /* Slack refuses a longer section. */

/* Append one line of UTF-8 without control characters. If that would take more than CHAT_TEXT_MAX
 * bytes, it ends early, with "...". */
void chat_text_append(struct buffer *out, const char *line, enum chat_syntax syntax);

#endif
