#ifndef NODE_CORE_SECRET_PROGRAM_H
#define NODE_CORE_SECRET_PROGRAM_H

#include "base/bytes.h"
#include "base/error.h"

#include <uv.h>

/* Runs a program of the operator that prints a secret, for 20 s at most. Only on the first
 * worker's loop. */

struct secret_program;

struct secret_program_ask {
    const char *path;
    const char *argument; /* NULL: none. */
    const char *name;     /* For reasons. */
    size_t limit;         /* Bytes. */
    /* Runs from the loop; the program is invalid from then on. text has no trailing line ends, and
     * is wiped afterwards. ERROR_TIMEOUT, ERROR_TOO_LARGE, ERROR_UNAVAILABLE. */
    void (*done)(void *data, enum error error, struct bytes text, const struct reason *why);
    void *data;
};

/* An executable file that starts like a program: on some mounts, every file is executable. Not
 * on an event loop. */
bool secret_program_is(const char *path);
/* Copies the ask. NULL: it cannot be started. */
struct secret_program *secret_program_start(uv_loop_t *loop, const struct secret_program_ask *ask,
                                            struct reason *why);
/* Kill it and its children; done() is not called. Accepts NULL. */
void secret_program_cancel(struct secret_program *program);

#endif
