#ifndef NODE_CORE_FILES_OPERATOR_FILE_H
#define NODE_CORE_FILES_OPERATOR_FILE_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/files/ca_store.h"

#include <uv.h>

/* Reads the files that an operator gives to a node, such as secrets and CAs, for an event loop.
 * They may be on a mount that hangs, so neither a loop nor a shared pool reads them.
 *
 * A file has one thread, which ends when no request is left, and for which nobody waits at
 * a stop. Each request gets the result of a read that began after it, so a change of the file
 * applies to the next request. Requests that arrive during a read share the following one. */

/* A request fails after this time. While a read has taken longer, new requests fail at once, but
 * one starts a new thread after twice this time, and then after twice as long each time. */
constexpr unsigned OPERATOR_FILE_MS = 5000;

enum file_kind {
    FILE_TEXT,              /* As plain_text_read() returns it. */
    FILE_SECRET,            /* As secret_file_read() returns it. */
    FILE_SECRET_OR_PROGRAM, /* The same, unless secret_program_is(). */
    FILE_CAS,               /* A PEM file, or the system's CAs if the name is NULL. */
};

struct operator_file {
    enum file_kind kind;
    const char *directory; /* NULL if name is the whole path, as it is for CAs. */
    const char *name;
    size_t limit; /* In bytes; not for CAs. */
};

struct file_copy {
    enum error error; /* The result of the kind's function, or ERROR_TIMEOUT. */
    struct reason why;
    struct buffer text;
    bool is_program; /* The text is then empty. */
    struct ca_store cas;
};

struct file_read;

/* Runs from the loop, and may start the read again or free it. The copy is released afterwards. */
typedef void (*file_read_cb)(struct file_read *read, struct file_copy *copy);

/* Embedded in its owner, and zeroed before its first use. */
struct file_read {
    struct file_request *request; /* NULL unless it is under way. Only this module changes it. */
};

/* Copies file. cb runs once, and never inside this call. */
void file_read_start(uv_loop_t *loop, struct file_read *read, const struct operator_file *file,
                     file_read_cb cb);
/* The callback will not run. Does nothing to a read that is not under way. */
void file_read_cancel(struct file_read *read);

/* For a callback that keeps the copy: moves it to `to`, whose earlier content is released. */
void file_copy_move(struct file_copy *from, struct file_copy *to);
/* Wipes and releases the content. Accepts a zeroed copy, and leaves one. */
void file_copy_release(struct file_copy *copy);

#endif
