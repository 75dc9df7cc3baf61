#ifndef PROMOTION_WORDING_MESSAGE_H
#define PROMOTION_WORDING_MESSAGE_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* What a gate says, as codes and values. apply stores messages, and promotion/wording/sentence.h
 * turns them into English when they are shown, so the wording can change without a feature level.
 *
 * A message is a list of clauses, each with a code and its values. A value is a text, a number or
 * another message. A written message is a C string that is not meant for people. It can be cut
 * anywhere, and its sentence then ends with "...". Wherever a written message is expected, there
 * may also be a plain sentence, such as an error or a text that was stored below LEVEL_12. */

struct digest;

enum message_code {
    SAY_NOTHING, /* A message without clauses. */
#define SENTENCE(code, sentence) code,
#include "promotion/wording/sentences.def"
#undef SENTENCE
    MESSAGE_CODES_N
};

constexpr size_t MESSAGE_VALUES_MAX = 6;
/* Readers ignore what is nested more deeply. Gates need about half of it. */
constexpr unsigned MESSAGE_DEPTH_MAX = 16;
/* The most bytes of a written message, with its NUL. */
constexpr size_t MESSAGE_SIZE = 3072;

/* --- writing ---------------------------------------------------------------------------------- */

/* One clause that is not written yet. Make it with MESSAGE(). */
struct message {
    enum message_code code;
    const struct message_value *values; /* They end with VALUE_END. NULL: there are none. */
};

struct message_value {
    enum { VALUE_END, VALUE_TEXT, VALUE_NUMBER, VALUE_DIGEST, VALUE_CLAUSE, VALUE_WRITTEN } kind;
    union {
        struct bytes text;
        uint64_t number;
        const struct digest *digest;
        struct message clause;
    };
};

/* MESSAGE(SAY_TOO_OLD, item->source, age_ms, max_ms). A value is a struct bytes, a string (NULL is
 * empty), an integer, a pointer to a digest, another MESSAGE(), or message_quote(). The result
 * borrows the values, and is valid until the end of the enclosing block. */
#define MESSAGE(code, ...)                                                                         \
    ((struct message){                                                                             \
        code __VA_OPT__(, (const struct message_value[]){MESSAGE_1(__VA_ARGS__), {VALUE_END}})})
#define MESSAGE_1(value, ...) MESSAGE_VALUE(value) __VA_OPT__(, MESSAGE_2(__VA_ARGS__))
#define MESSAGE_2(value, ...) MESSAGE_VALUE(value) __VA_OPT__(, MESSAGE_3(__VA_ARGS__))
#define MESSAGE_3(value, ...) MESSAGE_VALUE(value) __VA_OPT__(, MESSAGE_4(__VA_ARGS__))
#define MESSAGE_4(value, ...) MESSAGE_VALUE(value) __VA_OPT__(, MESSAGE_5(__VA_ARGS__))
#define MESSAGE_5(value, ...) MESSAGE_VALUE(value) __VA_OPT__(, MESSAGE_VALUE(__VA_ARGS__))
#define MESSAGE_VALUE(value)                                                                       \
    _Generic((value),                                                                              \
        struct bytes: message_value_of_bytes,                                                      \
        char *: message_value_of_string,                                                           \
        const char *: message_value_of_string,                                                     \
        struct digest *: message_value_of_digest,                                                  \
        const struct digest *: message_value_of_digest,                                            \
        struct message: message_value_of_clause,                                                   \
        struct message_value: message_value_itself,                                                \
        default: message_value_of_number)(value)

/* These serve MESSAGE(). */
struct message_value message_value_of_bytes(struct bytes text);
struct message_value message_value_of_string(const char *text);
struct message_value message_value_of_digest(const struct digest *digest);
struct message_value message_value_of_clause(struct message clause);
struct message_value message_value_of_number(uint64_t number);
struct message_value message_value_itself(struct message_value value);

/* A written message as a value of another one. */
struct message_value message_quote(const char *written);

/* Writes the clause to out, which has size bytes, and cuts what does not fit. The clause may quote
 * the message that it replaces. */
void message_write(char *out, size_t size, struct message clause);
/* The same, but after the clauses that out has. */
void message_append(char *out, size_t size, struct message clause);
/* Appends the clauses of another written message. */
void message_append_written(char *out, size_t size, const char *written);

/* --- reading ---------------------------------------------------------------------------------- */

/* A clause of a written message, from which it borrows. */
struct message_clause {
    struct bytes code; /* The name of the constant. A newer program may have written it. */
    /* Their kinds are VALUE_TEXT, VALUE_NUMBER and VALUE_WRITTEN. */
    struct message_value values[MESSAGE_VALUES_MAX];
    size_t n_values;
    bool is_cut; /* The last value is incomplete. */
};

/* False for a plain sentence, and for an empty text. */
bool message_is_written(struct bytes text);
/* Takes the first clause from *rest. Returns false if there is none. Any bytes are safe. */
bool message_next(struct bytes *rest, struct message_clause *out);
/* Finds the first clause with this code, at any depth. */
bool message_find(struct bytes written, enum message_code code, struct message_clause *out);
/* SAY_NOTHING for an unknown name. */
enum message_code message_code_of(struct bytes name);

/* The form for stored documents: [[CODE, VALUE...]...], in which a message is such a list again. A
 * plain sentence becomes a string. The caller owns the result. */
json_t *message_to_json(struct bytes written);
/* The reverse, for a list. out has MESSAGE_SIZE bytes. */
void message_of_json(const json_t *list, char *out);

#endif
