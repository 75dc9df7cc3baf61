#include "node/access/activity_job.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/access/activity.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/access/last_uses.h"
#include "store/catalog/access/login_trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr unsigned TICK_MS = 1000;
constexpr unsigned SOON_MS = 50;      /* If one tick could not take all notes. */
constexpr unsigned HELD_MS = 60000;   /* Between two searches for held wrong passwords. */
constexpr unsigned SIFTED_MAX = 1000; /* The uses that one tick compares with the catalog. */

struct report {
    /* Empty, or the command under way. After a failure it is sent again with the same id, so that
     * it counts once. */
    struct buffer command;
    struct periodic_proposal propose;
};

struct activity_job {
    struct periodic job;
    struct worker *home;
    struct report uses, logins;
    uint64_t held_ms; /* Steady clock: when to search next. */
    /* The names of the batch that is being written. */
    struct activity_note notes[LAST_USES_MAX];
};
static_assert(LOGIN_NOTES_MAX <= LAST_USES_MAX);

static void write_uses(struct activity_job *own, struct catalog_txn *txn)
{
    struct activity *activity = access_activity(own->home->access);
    struct last_use uses[LAST_USES_MAX];
    struct command_id id;
    size_t n = 0;

    for (unsigned sifted = 0; activity_take_use(activity, &own->notes[n]);) {
        const struct activity_note *note = &own->notes[n];

        uses[n] = (struct last_use){note->kind, bytes_of(note->name, note->size), note->time_ms};
        n += last_use_is_news(txn, &uses[n]);
        if (n == LAST_USES_MAX || ++sifted == SIFTED_MAX) {
            periodic_soon(&own->job, SOON_MS);
            break;
        }
    }
    if (n > 0) {
        command_id_make(&id);
        command_accounts_used(&own->uses.command, &id, uses, n);
    }
}

static void write_logins(struct activity_job *own, struct catalog_txn *txn, bool is_stopping)
{
    struct activity *activity = access_activity(own->home->access);
    struct login_note notes[LOGIN_NOTES_MAX];
    struct command_id id;
    size_t n = 0;

    /* The node that saw a wrong password may be gone when its hour ends, so the leader does this.
     */
    if (!is_stopping && clock_monotonic_ms() >= own->held_ms && periodic_leads(&own->job)) {
        n = wrong_passwords_due(txn, agreed_time_ms(own->home), notes);
        own->held_ms = clock_monotonic_ms() + (n == LOGIN_NOTES_MAX ? TICK_MS : HELD_MS);
    }
    for (; n < LOGIN_NOTES_MAX && activity_take_login(activity, is_stopping, &own->notes[n]); n++) {
        const struct activity_note *note = &own->notes[n];

        notes[n] = (struct login_note){note->kind, bytes_of(note->name, note->size),
                                       bytes_of_string(note->address), note->time_ms, note->n};
    }
    if (n == LOGIN_NOTES_MAX) {
        periodic_soon(&own->job, SOON_MS);
    }
    if (n > 0) {
        command_id_make(&id);
        command_logins_note(&own->logins.command, &id, notes, n);
    }
}

/* A refusal would be the same each time, so only a command without a result is kept. */
static void proposed_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *)
{
    if (error == OK) {
        buffer_clear(&container_of(propose, struct report, propose)->command);
    }
}

static void propose(struct activity_job *own, struct report *report, const char *step)
{
    CHECK(buffer_status(&report->command) == OK);
    if (report->command.size > 0 && !report->propose.is_pending) {
        buffer_append(periodic_command(&report->propose), buffer_view(&report->command));
        periodic_propose(&own->job, &report->propose, step, proposed_cb);
    }
}

static void report_all(struct activity_job *own, bool is_stopping)
{
    struct consensus_status status;
    struct catalog_txn txn;

    control_status(own->home->control, &status);
    if (!status.has_quorum) {
        return;
    }
    catalog_read(own->home->catalog, &txn);
    if (catalog_level(&txn) >= LEVEL_12) {
        if (own->uses.command.size == 0) {
            write_uses(own, &txn);
        }
        if (own->logins.command.size == 0) {
            write_logins(own, &txn, is_stopping);
        }
    }
    catalog_read_end(&txn);
    propose(own, &own->uses, "record the use of accounts and keys");
    propose(own, &own->logins, "record logins");
}

static void tick(struct periodic *job)
{
    periodic_after(job, TICK_MS);
    report_all(container_of(job, struct activity_job, job), false);
}

static void release(struct periodic *job)
{
    struct activity_job *own = container_of(job, struct activity_job, job);

    buffer_release(&own->uses.command);
    buffer_release(&own->logins.command);
    free(own);
}

struct activity_job *activity_job_open(struct worker *first)
{
    struct activity_job *own = memory_zero(sizeof *own);

    own->home = first;
    buffer_init(&own->uses.command, COMMAND_SIZE_MAX);
    buffer_init(&own->logins.command, COMMAND_SIZE_MAX);
    periodic_open(&own->job, JOB_LOGINS, first, tick, release);
    periodic_after(&own->job, TICK_MS);
    return own;
}

void activity_job_close(struct activity_job *job, void (*closed_cb)(void *data), void *data)
{
    report_all(job, true);
    periodic_close(&job->job, closed_cb, data);
}
