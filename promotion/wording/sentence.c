#include "promotion/wording/sentence.h"

#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/wording/message.h"
#include "promotion/wording/migrations/remedy.h"
#include "promotion/wording/template.h"

#include <stdio.h>

const char *sentence_write(struct bytes written, char *out, size_t size)
{
    char plain[MESSAGE_SIZE];
    struct buffer text;

    if (!message_is_written(written)) {
        snprintf(plain, sizeof plain, BYTES_FMT, BYTES_ARG(written));
        return remedy_reword_detail(plain, out, size);
    }
    buffer_init(&text, 8 * SENTENCE_SIZE);
    template_fill(&template_sentences, written, &text);
    snprintf(out, size, "%s", buffer_string(&text));
    letters_mark_cut(out, size);
    buffer_release(&text);
    return out;
}

json_t *sentence_json(struct bytes written)
{
    char text[SENTENCE_SIZE] UNCLEARED;

    return json_of_text(bytes_of_string(sentence_write(written, text, sizeof text)));
}

static void restore(json_t *object, const char *member)
{
    const json_t *stored = json_object_get(object, member);
    char written[MESSAGE_SIZE];

    if (!json_is_array(stored)) {
        return;
    }
    message_of_json(stored, written);
    json_object_set_new(object, member, sentence_json(bytes_of_string(written)));
}

void sentence_restore_gate(json_t *gate)
{
    restore(gate, "detail");
    restore(gate, "fix");
}

void sentence_restore_details(json_t *details)
{
    restore(details, "text");
    restore(details, "detail");
    restore(json_object_get(details, "warning"), "text");
}
