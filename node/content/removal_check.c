#include "node/content/removal_check.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/content/confirmation.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr unsigned AT_ONCE = 16;
constexpr unsigned SCAN_MAX = 4096; /* Records examined in one turn of the loop. */
/* Somebody waits, and hashing a whole disk takes hours. After this time the checks are quick ones,
 * and a removal that is going to be refused looks for no more bad copies. */
constexpr unsigned THOROUGH_MS = 20000;

struct removal_check {
    struct removal_check_options options;
    struct task task;
    bool is_posted;
    uint64_t begun_ms;
    struct digest cursor;
    bool is_at_end, is_canceled;
    struct lane {
        struct removal_check *check; /* NULL: it is free. */
        struct digest digest;
    } lanes[AT_ONCE];
    size_t n_running;
    uint64_t n_at_risk;
    struct reason example;
};

static void advance(struct removal_check *check)
{
    if (!check->is_posted) {
        check->is_posted = true;
        mailbox_post(&check->options.worker->mailbox, &check->task);
    }
}

static void confirmed_cb(void *data, const struct copy_evidence *evidence, const struct reason *why)
{
    struct lane *lane = data;
    struct removal_check *check = lane->check;
    char digest[DIGEST_TEXT_MAX];

    if (evidence == NULL && check->n_at_risk++ == 0) {
        digest_format(&lane->digest, digest);
        reason_set(&check->example, "%s: %.200s", digest, why->text);
    }
    lane->check = NULL;
    check->n_running--;
    advance(check);
}

/* The member's next blob. False: there is none among the next records. */
static bool find_next(struct removal_check *check)
{
    struct blob_record blob;
    struct catalog_txn txn;
    struct digest digest;
    bool is_found = false;
    size_t n = 0;

    check->is_at_end = true;
    catalog_read(check->options.worker->catalog, &txn);
    BLOB_FOR_EACH (digest, blob, &txn, &check->cursor) {
        check->cursor = digest;
        is_found = blob.created_ms <= check->options.until_ms &&
                   members_contain(blob.holders, blob.n_holders, check->options.member);
        if (is_found || ++n == SCAN_MAX) {
            check->is_at_end = false;
            break;
        }
    }
    catalog_read_end(&txn);
    return is_found;
}

static void confirm_next(struct removal_check *check, bool is_quick)
{
    struct lane *lane = check->lanes;

    while (lane->check != NULL) {
        lane++;
    }
    *lane = (struct lane){check, check->cursor};
    check->n_running++;
    (void)confirmation_start(&(struct confirmation_options){
        .worker = check->options.worker,
        .digest = lane->digest,
        .member = check->options.member,
        .exit = check->options.is_down ? COPY_WRITE_OFF : COPY_REMOVAL,
        .is_quick = is_quick,
        .cb = confirmed_cb,
        .data = lane});
}

static void finish(struct removal_check *check)
{
    struct reason why = {""};
    enum error error = OK;

    if (check->is_canceled) {
        error = fail(&why, ERROR_CANCELED, "the check of the other copies was interrupted");
    } else if (check->n_at_risk > 0) {
        error = fail(&why, ERROR_BUSY,
                     "%s%" PRIu64 " blob%s too few other copies that can be read (%.300s)",
                     check->is_at_end ? "" : "at least ", check->n_at_risk,
                     check->n_at_risk == 1 ? " has" : "s have", check->example.text);
    }
    check->options.cb(check->options.data, error, &why);
    free(check);
}

static void step(struct task *task)
{
    struct removal_check *check = container_of(task, struct removal_check, task);
    bool is_late = uv_now(&check->options.worker->loop) - check->begun_ms > THOROUGH_MS;

    check->is_posted = false;
    check->is_canceled = check->is_canceled || !check->options.is_wanted(check->options.data);
    if (check->is_at_end || check->is_canceled || (is_late && check->n_at_risk > 0)) {
        if (check->n_running == 0) {
            finish(check);
        }
    } else if (check->n_running < AT_ONCE) {
        if (find_next(check)) {
            confirm_next(check, is_late);
        }
        advance(check);
    }
}

void removal_check_start(const struct removal_check_options *options)
{
    struct removal_check *check = memory_zero(sizeof *check);

    check->options = *options;
    check->begun_ms = uv_now(&options->worker->loop);
    check->task.run = step;
    advance(check);
}
