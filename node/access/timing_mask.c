/* A refusal is counted under the name that was typed, and then held back:
 *
 *   refused --> counted, and told to the other nodes --timer--> the check's callback
 *
 * A held refusal owns itself, runs on the loop of its check's worker, and cannot be canceled. The
 * counts are shared by all workers, under the lock. */

#include "node/access/timing_mask.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/access/credentials.h"
#include "node/access/directory_login.h"
#include "node/access/failed_attempts.h"
#include "node/access/lockout_guard.h"
#include "node/access/login_gossip.h"
#include "node/core/worker.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

struct timing_mask {
    uv_mutex_t lock;
    /* Separate from the lockout guard's table, since strangers can fill this one. */
    struct failed_attempts *names;
    struct reason outage; /* Why the last refused password could not be checked; "": it was. */
};

/* A delayed refusal. */
struct refusal {
    uv_timer_t timer;
    struct login_check *check;
    enum error error;
    struct log_origin origin;
    login_check_cb cb;
};

struct timing_mask *timing_mask_open(void)
{
    struct timing_mask *timing_mask = memory_zero(sizeof *timing_mask);

    CHECK(uv_mutex_init(&timing_mask->lock) == 0);
    timing_mask->names = failed_attempts_open();
    return timing_mask;
}

void timing_mask_close(struct timing_mask *timing_mask)
{
    failed_attempts_close(timing_mask->names);
    uv_mutex_destroy(&timing_mask->lock);
    free(timing_mask);
}

void timing_mask_hear(struct timing_mask *timing_mask, const uint8_t pair[16])
{
    struct guess guess;

    memcpy(&guess, pair, sizeof guess);
    uv_mutex_lock(&timing_mask->lock);
    failed_attempts_add(timing_mask->names, &guess, 0, true, clock_monotonic_ms());
    uv_mutex_unlock(&timing_mask->lock);
}

/* Directories find the same person as "ann", "ANN ", "CORP\ann" and "ann@example.com". */
static void append_name(struct buffer *out, struct bytes typed)
{
    size_t begin = 0, end = 0;

    for (size_t i = 0; i < typed.size; i++) {
        begin = typed.data[i] == '\\' ? i + 1 : begin;
    }
    for (end = begin; end < typed.size && typed.data[end] != '@'; end++) {
        uint8_t byte = typed.data[end];

        if (byte != ' ') {
            buffer_append_byte(out, byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte | 0x20) : byte);
        }
    }
}

static void tell(struct login_check *check, const struct guess *guess)
{
    uint8_t pair[16];

    memcpy(pair, guess, sizeof pair);
    logins_tell(check->worker, pair, GOSSIP_REFUSED);
}

/* A local user's throttled password reaches no directory, so it gets the outage that the last other
 * password has met. Call with the lock held. */
static enum error share_outage(struct timing_mask *timing_mask, struct login_check *check,
                               enum error error)
{
    if (error == ERROR_UNAVAILABLE) {
        timing_mask->outage = check->why;
    } else if (error == ERROR_UNAUTHORIZED) {
        timing_mask->outage.text[0] = '\0';
    } else if (check->is_known && timing_mask->outage.text[0] != '\0') {
        check->why = timing_mask->outage;
        return ERROR_UNAVAILABLE;
    }
    return error;
}

/* Returns the error that the client gets. */
static enum error judge(struct timing_mask *timing_mask, struct login_check *check,
                        enum error error)
{
    unsigned most = lockout_guard_limit(check->worker);
    enum guess_decision decision;
    struct buffer name;
    struct guess guess;
    uint64_t now_ms, retry_ms;

    buffer_init(&name, CREDENTIALS_MAX);
    append_name(&name, check->credentials.user);
    guess_make(check->worker->catalog, "", buffer_view(&name), "", check->credentials.password,
               &guess);
    buffer_release(&name);
    uv_mutex_lock(&timing_mask->lock);
    now_ms = clock_monotonic_ms(); /* Read under the lock: not before the time of a stored guess. */
    error = share_outage(timing_mask, check, error);
    decision = failed_attempts_judge(timing_mask->names, &guess, most, now_ms, &retry_ms);
    if (decision == GUESS_NEW) {
        failed_attempts_add(timing_mask->names, &guess, 0, true, now_ms);
    }
    uv_mutex_unlock(&timing_mask->lock);
    if (decision == GUESS_NEW) {
        tell(check, &guess);
    }
    CHECK(decision != GUESS_WAIT); /* This table has no open attempts. */
    if (error == ERROR_UNAVAILABLE && decision != GUESS_TOO_MANY) {
        return error;
    }
    if (decision == GUESS_KNOWN) {
        return ERROR_UNAUTHORIZED; /* As before, even if the password was not checked again. */
    }
    /* All nodes together count the passwords of a person (node/access/lockout_guard.h). If this
     * node has not heard of them yet, it would still refuse a name that does not exist, so it
     * refuses both. */
    if (decision == GUESS_NEW) {
        return check->is_person ? ERROR_UNAUTHORIZED : error;
    }
    check->is_delayed = true;
    check->retry_ms = retry_ms > check->retry_ms ? retry_ms : check->retry_ms;
    return ERROR_BUSY;
}

static void closed_cb(uv_handle_t *handle)
{
    struct refusal *refusal = handle->data, copy = *refusal;
    const struct log_origin before = log_origin();

    free(refusal);
    log_origin_set(&copy.origin);
    copy.cb(copy.check, copy.error);
    log_origin_set(&before);
}

static void timer_cb(uv_timer_t *timer)
{
    uv_close((uv_handle_t *)timer, closed_cb);
}

bool timing_mask_refusal(struct login_check *check, enum error error, login_check_cb cb)
{
    bool is_refused = error == ERROR_UNAUTHORIZED || error == ERROR_UNAVAILABLE ||
                      (error == ERROR_BUSY && check->is_delayed);
    struct refusal *refusal;
    uint64_t took_ms;

    if (!is_refused || check->is_key || check->is_token || !directory_login_may(check)) {
        return false;
    }
    refusal = memory_zero(sizeof *refusal);
    refusal->check = check;
    refusal->error = judge(logins_timing_mask(access_logins(check->worker->access)), check, error);
    refusal->origin = log_origin();
    refusal->cb = cb;
    refusal->timer.data = refusal;
    took_ms = clock_monotonic_ms() - check->begun_ms;
    CHECK(uv_timer_init(&check->worker->loop, &refusal->timer) == 0);
    uv_update_time(&check->worker->loop);
    CHECK(uv_timer_start(&refusal->timer, timer_cb, TIMING_MASK_MS - took_ms % TIMING_MASK_MS, 0) ==
          0);
    return true;
}
