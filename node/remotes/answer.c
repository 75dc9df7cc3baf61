#include "node/remotes/answer.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned FIELDS = 9;

struct remote_answer *remote_answer_make(void)
{
    struct remote_answer *answer = memory_zero(sizeof *answer);

    buffer_init(&answer->content, REMOTE_ANSWER_MAX);
    atomic_init(&answer->references, 1);
    return answer;
}

struct remote_answer *remote_answer_fail(enum error error, const struct reason *why,
                                         unsigned retry_s)
{
    struct remote_answer *answer = remote_answer_make();

    PRE(error != OK);
    answer->error = error;
    answer->why = *why;
    answer->retry_s = retry_s;
    return answer;
}

void remote_answer_hold(struct remote_answer *answer)
{
    atomic_fetch_add(&answer->references, 1);
}

void remote_answer_release(struct remote_answer *answer)
{
    if (answer != NULL && atomic_fetch_sub(&answer->references, 1) == 1) {
        buffer_release(&answer->content);
        free(answer);
    }
}

void remote_answer_warn(struct remote_answer *answer, const char *format, ...)
{
    char text[REMOTE_WARNING_MAX - 9]; /* Without 299 - "" and a NUL. */
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (char *at = text; *at != '\0'; at++) {
        if (*at == '"' || *at == '\\' || (unsigned char)*at < ' ' || *at == 0x7f) {
            *at = ' ';
        }
    }
    snprintf(answer->warning, sizeof answer->warning, "299 - \"%s\"", text);
}

/* --- between members -------------------------------------------------------------------------- */

const char *remote_answer_standing(const struct remote_answer *answer)
{
    if (answer->is_local) {
        return "local";
    }
    return answer->is_gone ? "gone" : "final";
}

void remote_answer_set_standing(struct remote_answer *answer, const char *standing)
{
    answer->is_local = strcmp(standing, "local") == 0;
    answer->is_gone = strcmp(standing, "gone") == 0;
}

/* [error, why, seconds, digest, size, media type, warning, milliseconds, content] */
void remote_answer_write(struct buffer *out, const struct remote_answer *answer, uint64_t age_ms)
{
    pack_array(out, FIELDS);
    pack_text(out, error_name(answer->error));
    pack_text(out, answer->why.text);
    pack_uint(out, answer->retry_s);
    pack_digest(out, &answer->digest);
    pack_uint(out, answer->size);
    pack_text(out, answer->media_type);
    pack_text(out, answer->warning);
    pack_uint(out, answer->fresh_for_ms > age_ms ? answer->fresh_for_ms - age_ms : 0);
    pack_bin(out, buffer_view(&answer->content));
}

/* Names instead of numbers, since the other member may run another version. */
static enum error error_of(struct bytes name)
{
    for (unsigned i = 0; i < ERROR_N; i++) {
        if (bytes_equal_string(name, error_name((enum error)i))) {
            return (enum error)i;
        }
    }
    return ERROR_PEER;
}

static void text_unpack(struct unpacker *in, char *out, size_t size)
{
    struct bytes text = unpack_string(in, size - 1);

    snprintf(out, size, BYTES_FMT, BYTES_ARG(text));
}

enum error remote_answer_read(struct bytes bytes, struct remote_answer **out)
{
    struct remote_answer *answer = remote_answer_make();
    struct unpacker in;

    unpack_start(&in, bytes);
    unpack_array_of(&in, FIELDS);
    answer->error = error_of(unpack_string(&in, 64));
    text_unpack(&in, answer->why.text, sizeof answer->why.text);
    answer->retry_s = (unsigned)unpack_uint(&in);
    unpack_digest(&in, &answer->digest);
    answer->size = unpack_uint(&in);
    text_unpack(&in, answer->media_type, sizeof answer->media_type);
    text_unpack(&in, answer->warning, sizeof answer->warning);
    answer->fresh_for_ms = unpack_uint(&in);
    buffer_append(&answer->content, unpack_bin(&in, REMOTE_ANSWER_MAX));
    if (unpack_end(&in) != OK) {
        remote_answer_release(answer);
        return ERROR_INVALID;
    }
    *out = answer;
    return OK;
}

void remote_warning_read(const char *header, struct reason *out)
{
    const char *quote = strchr(header, '"'), *text = quote != NULL ? quote + 1 : header;

    reason_set(out, "%.*s", (int)strcspn(text, "\""), text);
}
