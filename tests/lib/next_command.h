#ifndef TESTS_LIB_NEXT_COMMAND_H
#define TESTS_LIB_NEXT_COMMAND_H

/* Encodes and applies a command in one expression, for tests that have many of them. */

#include "tests/lib/catalog_fixture.h"

struct next_command {
    struct buffer bytes;
    struct command_id id;
};

extern struct next_command next_command;

void next_command_begin(struct catalog_fixture *fixture);

/* Encodes a command into next_command.bytes, from the arguments after its id. */
#define ENCODE_COMMAND(fixture, encode, ...)                                                       \
    (next_command_begin(fixture), encode(&next_command.bytes, &next_command.id, __VA_ARGS__))

/* Applies a command of the user "admin", from the arguments after its actor, and has its error. */
#define RUN_AS_ADMIN(fixture, encode, ...)                                                         \
    (ENCODE_COMMAND(fixture, encode, text_of("admin"), __VA_ARGS__),                               \
     fixture_apply(fixture, &next_command.bytes))

#endif
