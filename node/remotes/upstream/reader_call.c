#include "node/remotes/upstream/reader_call.h"

#include "base/assert.h"

/* --- results ---------------------------------------------------------------------------------- */

/* A node treats all that it cannot use as an outage. A command gives up after some outages. */
static enum error judge(unsigned status, enum error error)
{
    if (error == ERROR_BUSY || error == ERROR_TIMEOUT) {
        return ERROR_UNAVAILABLE;
    }
    if (status == 403 && (error == ERROR_UNAUTHORIZED || error == ERROR_UNAVAILABLE)) {
        return ERROR_DENIED;
    }
    return error == ERROR_UNAVAILABLE && status != 0 && status < 500 ? ERROR_INVALID : error;
}

enum error reader_call_result(const struct reader_call *call, struct reason *why)
{
    const struct reader *reader = call->reader;
    enum error error = call->error;
    struct buffer text;

    if (error == OK) {
        return OK;
    }
    buffer_init(&text, 4 * sizeof call->why.text);
    if (call->is_unanswered) {
        buffer_print(&text, "%s does not respond: ", reader->who);
    }
    buffer_append_string(&text, call->why.text);
    if (reader->login.size == 0 && (error == ERROR_UNAUTHORIZED || error == ERROR_UNSUPPORTED)) {
        buffer_print(&text, "; give %s", reader->hint);
    }
    reason_set(why, "%s", buffer_string(&text));
    buffer_release(&text);
    return error;
}

/* --- calls ------------------------------------------------------------------------------------ */

void reader_call_post(struct reader_call *call, struct reader *reader,
                      void (*run)(struct task *task))
{
    call->task.run = run;
    call->reader = reader;
    call->request.data = call;
    CHECK(uv_mutex_init(&call->lock) == 0 && uv_cond_init(&call->changed) == 0);
    mailbox_post(&reader->mailbox, &call->task);
}

void reader_call_release(struct reader_call *call)
{
    uv_cond_destroy(&call->changed);
    uv_mutex_destroy(&call->lock);
}

void reader_call_end(struct reader_call *call, enum error error, const struct reason *why)
{
    uv_mutex_lock(&call->lock);
    call->is_done = true;
    call->is_unanswered = error == ERROR_TIMEOUT ||
                          (error == ERROR_UNAVAILABLE && call->request.answer.status == 0 &&
                           call->request.answer.token_status == 0);
    call->error = judge(call->request.answer.status, error);
    if (error != OK) {
        call->why = *why;
    }
    uv_cond_signal(&call->changed);
    uv_mutex_unlock(&call->lock);
}

enum error reader_call_check(const char *name, struct reason *why)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/:+";
    size_t size = strlen(name);

    return size == 0 || (size <= 1024 && strspn(name, plain) == size && name[0] != '/' &&
                         name[0] != '.' && strstr(name, "/.") == NULL)
               ? OK
               : fail(why, ERROR_INVALID, "\"%.200s\" cannot be a name in a registry", name);
}
