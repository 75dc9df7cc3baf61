#ifndef NODE_REMOTES_UPSTREAM_READER_CALL_H
#define NODE_REMOTES_UPSTREAM_READER_CALL_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "node/remotes/upstream/upstream.h"

#include <uv.h>

/* Shared by reader.c and reader_blob.c: a call from any thread to the reader's loop.
 *
 *   caller: post a task ----> loop: start the request ... done(): keep the result, signal
 *           wait  <-------------------------------------------------------------'
 */

struct reader {
    const char *who, *hint;
    [[gnu::format(printf, 1, 2)]]
    void (*note)(const char *format, ...);
    char *ca_file, *below;
    struct buffer login;
    struct upstream_command command;
    uv_thread_t thread;
    /* Once the thread runs, only that uses these. */
    uv_loop_t loop;
    struct mailbox mailbox;
    struct task stop;
    struct upstream *upstream;
    struct registry *registry;
};

/* Work for the loop, whose end a caller waits for. */
struct reader_call {
    struct task task;
    struct reader *reader;
    struct upstream_request request;
    const void *ask;
    void *out;
    uv_mutex_t lock; /* Guards all members below. */
    uv_cond_t changed;
    bool is_done;
    bool is_unanswered; /* It failed in the network, so why may not name the registry. */
    enum error error;
    struct reason why;
};

/* Let the loop call run with call->task. Set ask and out first, and all else to zero. */
void reader_call_post(struct reader_call *call, struct reader *reader,
                      void (*run)(struct task *task));
/* On the loop: keep the result, as reader.h has it, and wake the caller, who may free the call. */
void reader_call_end(struct reader_call *call, enum error error, const struct reason *why);
/* The result of a call that has ended, with a sentence for the command's user. */
enum error reader_call_result(const struct reader_call *call, struct reason *why);
void reader_call_release(struct reader_call *call);
/* Check a name, tag or digest: they come from the registry's own lists, and become parts of URLs.
 * ERROR_INVALID. */
enum error reader_call_check(const char *name, struct reason *why);

#endif
