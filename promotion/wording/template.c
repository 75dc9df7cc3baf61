#include "promotion/wording/template.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/text/byte_size.h"
#include "base/text/duration.h"
#include "base/text/letters.h"
#include "promotion/wording/migrations/remedy.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr size_t SHORT_DIGEST_SIZE = 19; /* "sha256:" and 12 digits. */
#define CUT_MARK "..."

static const char *find_sentence(const struct template_set *, enum message_code code)
{
    static const char *const sentences[MESSAGE_CODES_N] = {
#define SENTENCE(code, sentence) [code] = (sentence),
#include "promotion/wording/sentences.def"
#undef SENTENCE
    };

    return sentences[code];
}

const struct template_set template_sentences = {.find = find_sentence};

struct filling {
    const struct template_set *set;
    struct buffer *out;
    unsigned depth;
    bool is_cut; /* The message ends here, before its sentence does. */
};

/* "{2/RULE?FIRST|SECOND}". */
struct placeholder {
    size_t number;
    struct bytes rule;
    char operator; /* '}' if it has none. */
    struct bytes first, second;
};

/* text: after the opening brace. Returns what follows the closing one. */
static const char *read_placeholder(const char *text, struct placeholder *out)
{
    const char *end = strchr(text, '}');

    PRE(end != NULL && text[0] >= '0' && text[0] <= '9');
    *out = (struct placeholder){.number = (size_t)(*text++ - '0')};
    if (*text == '/') {
        out->rule = bytes_of(text + 1, strcspn(text + 1, "+:|?}"));
        text += 1 + out->rule.size;
    }
    out->operator = *text;
    if (text < end) {
        out->first = bytes_of(text + 1, strcspn(text + 1, "|}"));
        text += 1 + out->first.size;
    }
    if (text < end) {
        out->second = bytes_of(text + 1, (size_t)(end - text) - 1);
    }
    return end + 1;
}

static void add_number(struct bytes format, uint64_t number, struct buffer *out)
{
    char text[DURATION_TEXT_MAX];

    static_assert(sizeof text >= CLOCK_TEXT_MAX && sizeof text >= BYTE_SIZE_TEXT_MAX);
    if (bytes_equal_string(format, "duration")) {
        duration_format(number, text);
    } else if (bytes_equal_string(format, "time")) {
        clock_format(number, text);
    } else if (bytes_equal_string(format, "size")) {
        byte_size_format(number, text);
    } else {
        buffer_print(out, "%" PRIu64, number);
        return;
    }
    buffer_append_string(out, text);
}

static void add_error(struct bytes error, struct buffer *out)
{
    char stored[MESSAGE_SIZE], shown[REMEDY_SIZE];

    snprintf(stored, sizeof stored, BYTES_FMT, BYTES_ARG(error));
    buffer_append_string(out, remedy_respell_in_error(stored, shown, sizeof shown));
}

static void add_message(struct filling *filling, struct bytes written, struct bytes separator);

static void add_value(struct filling *filling, const struct placeholder *place,
                      const struct message_value *value)
{
    const struct bytes format = place->operator == ':' ? place->first : BYTES_NONE;
    const size_t start = filling->out->size;

    if (value->kind == VALUE_NUMBER) {
        add_number(format, value->number, filling->out);
    } else if (value->kind == VALUE_WRITTEN) {
        add_message(filling, value->text,
                    place->operator == '+' ? place->first : BYTES_LITERAL("; "));
    } else if (bytes_equal_string(format, "error")) {
        add_error(value->text, filling->out);
    } else {
        buffer_append(filling->out, bytes_equal_string(format, "digest")
                                        ? letters_start(value->text, SHORT_DIGEST_SIZE)
                                        : value->text);
    }
    if (place->rule.size > 0) {
        filling->set->cut(filling->set, place->rule, start, filling->out);
    }
}

static void add_placeholder(struct filling *filling, const struct placeholder *place,
                            const struct message_clause *clause)
{
    const struct message_value *value = &clause->values[place->number - 1];
    const bool is_number = value->kind == VALUE_NUMBER;
    const bool is_cut = clause->is_cut && place->number == clause->n_values;

    if (place->number > clause->n_values) {
        filling->is_cut = true;
    } else if (place->operator == '|') {
        buffer_append(filling->out, is_number && value->number == 1 ? place->first : place->second);
    } else if (place->operator != '?') {
        add_value(filling, place, value);
    } else if (is_number || value->text.size > 0) {
        buffer_append(filling->out, place->first);
        add_value(filling, place, value);
        /* A cut may split a character, so nothing may follow it. */
        buffer_append(filling->out, is_cut || filling->is_cut ? BYTES_NONE : place->second);
    }
    filling->is_cut |= is_cut;
}

static void add_template(struct filling *filling, const char *template,
                         const struct message_clause *clause)
{
    const size_t start = filling->out->size;
    struct placeholder place;

    while (*template != '\0' && !filling->is_cut) {
        if (*template != '{') {
            const size_t n = strcspn(template, "{");

            buffer_append(filling->out, bytes_of(template, n));
            template += n;
            continue;
        }
        template = read_placeholder(template + 1, &place);
        PRE(place.number <= MESSAGE_VALUES_MAX);
        if (place.number == 0) {
            filling->set->cut(filling->set, place.rule, start, filling->out);
        } else {
            add_placeholder(filling, &place, clause);
        }
    }
}

/* A newer program of the same feature level may know more codes. */
static void add_unknown(struct filling *filling, const struct message_clause *clause)
{
    buffer_append(filling->out, clause->code);
    for (size_t i = 0; i < clause->n_values && !filling->is_cut; i++) {
        buffer_append_byte(filling->out, ' ');
        add_value(filling, &(struct placeholder){}, &clause->values[i]);
    }
}

static void add_message(struct filling *filling, struct bytes written, struct bytes separator)
{
    struct message_clause clause;

    filling->is_cut |= ++filling->depth > MESSAGE_DEPTH_MAX;
    for (size_t n = 0; !filling->is_cut && message_next(&written, &clause); n++) {
        const enum message_code code = message_code_of(clause.code);

        buffer_append(filling->out, n > 0 ? separator : BYTES_NONE);
        if (code != SAY_NOTHING) {
            add_template(filling, filling->set->find(filling->set, code), &clause);
        } else if (clause.n_values > 0) {
            add_unknown(filling, &clause);
        }
        /* Otherwise, the code itself may have been cut. */
        filling->is_cut |= clause.is_cut || (code == SAY_NOTHING && clause.n_values == 0);
    }
    filling->depth--;
}

void template_fill(const struct template_set *set, struct bytes written, struct buffer *out)
{
    struct filling filling = {.set = set, .out = out};

    add_message(&filling, written, BYTES_LITERAL("; "));
    if (filling.is_cut) {
        /* The cut may have been within a character. */
        buffer_set_size(out,
                        out->size > 0 ? letters_start(buffer_view(out), out->size - 1).size : 0);
        buffer_append_string(out, CUT_MARK);
    }
}
