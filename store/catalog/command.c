#include "store/catalog/command.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/pack.h"
#include "base/random.h"

#include <stdarg.h>
#include <stdio.h>

constexpr int ARRAY_START =
    0x90; /* First byte of a short msgpack array, plus the number of its values. */

enum error outcome_fail(struct outcome *outcome, enum error error, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(outcome->why.text, sizeof outcome->why.text, format, args);
    va_end(args);
    outcome->error = error;
    return error;
}

bool body_check(const struct unpacker *body, struct outcome *outcome)
{
    if (unpack_end(body) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "cannot decode the command");
        return false;
    }
    return true;
}

/* Results are stored by these ids. Ids of the same time are neighbours, so a batch of commands
 * changes a few pages of the catalog instead of one per command. Nothing else depends on the
 * order. */
void command_id_make(struct command_id *id)
{
    uint64_t now_ms = clock_wall_ms();

    random_bytes(id->bytes, sizeof id->bytes);
    for (size_t i = 0; i < COMMAND_ID_TIME_SIZE; i++) {
        id->bytes[i] = (uint8_t)(now_ms >> 8 * (COMMAND_ID_TIME_SIZE - 1 - i));
    }
}

void command_begin(struct buffer *out, enum command_kind kind, const struct command_id *id,
                   struct bytes actor)
{
    const struct log_origin request = log_origin();

    pack_array(out, COMMAND_FIELDS);
    pack_uint(out, COMMAND_VERSION);
    pack_uint(out, (uint64_t)kind);
    pack_bin(out, bytes_of(id->bytes, sizeof id->bytes));
    pack_string(out, actor);
    pack_text(out, request.id);
}

void command_add_address(struct buffer *command)
{
    const struct log_origin request = log_origin();

    if (request.address[0] != '\0' && command->size > 0 &&
        command->data[0] == ARRAY_START + COMMAND_FIELDS &&
        command->size + sizeof request.address < command->limit) {
        pack_array_extend(command);
        pack_text(command, request.address);
    }
}

void command_add_origin(struct buffer *command, struct bytes origin)
{
    const struct log_origin request = log_origin();

    pack_array_extend(command);
    pack_text(command, request.address);
    pack_array_extend(command);
    pack_bin(command, origin);
}

void command_add_auth_context(struct buffer *command, struct bytes auth)
{
    if (command->data[0] == ARRAY_START + COMMAND_FIELDS) {
        pack_array_extend(command);
        pack_text(command, "");
    }
    if (command->data[0] == ARRAY_START + COMMAND_FIELDS + 1) {
        pack_array_extend(command);
        pack_bin(command, BYTES_NONE);
    }
    pack_array_extend(command);
    pack_bin(command, auth);
}

enum error command_kind_of(struct bytes command, enum command_kind *out)
{
    struct unpacker in;
    uint64_t kind;
    size_t n;

    unpack_start(&in, command);
    n = unpack_array(&in);
    (void)unpack_uint(&in);
    kind = unpack_uint(&in);
    if (unpack_status(&in) != OK || n < COMMAND_FIELDS || n > COMMAND_FIELDS + 3 ||
        kind > INT32_MAX) {
        return ERROR_INVALID;
    }
    *out = (enum command_kind)kind;
    return OK;
}

void command_result_write(struct buffer *out, enum error error, const char *text, uint64_t index,
                          struct bytes body)
{
    pack_array(out, 4);
    pack_text(out, error_name(error));
    pack_text(out, text);
    pack_uint(out, index);
    if (body.size > 0) {
        buffer_append(out, body);
    } else {
        pack_nil(out);
    }
}

static enum error error_of_name(struct bytes name, enum error *out)
{
    unsigned i;

    for (i = 0; i < ERROR_N; i++) {
        if (bytes_equal_string(name, error_name((enum error)i))) {
            *out = (enum error)i;
            return OK;
        }
    }
    return ERROR_INVALID;
}

enum error command_result_read(struct bytes result, struct command_result *out)
{
    struct unpacker in;
    struct bytes name, text;

    *out = (struct command_result){.error = ERROR_INVALID};
    unpack_start(&in, result);
    unpack_array_of(&in, 4);
    name = unpack_string(&in, 64);
    text = unpack_string(&in, sizeof out->why.text - 1);
    out->index = unpack_uint(&in);
    out->body = unpack_raw(&in);
    if (unpack_end(&in) != OK) {
        return ERROR_INVALID;
    }
    if (text.size > 0) {
        memcpy(out->why.text, text.data, text.size);
    }
    out->why.text[text.size] = '\0';
    return error_of_name(name, &out->error);
}
