#include "node/core/control/site_link.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/sites.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

constexpr int TICK_MS = 250;
/* After a crash, the catalog has the entries that were known to be committed a second earlier
 * (raft/replay.h). A proof is saved only once it is this old, so that the catalog reaches it. */
constexpr int SAVE_MS = 2000;
constexpr int FILE_MAX = 4096;
constexpr int64_t NEVER = INT64_MIN;

/* A catalog with this index has everything that was acknowledged before this time. */
struct proof {
    uint64_t index; /* 0: there is no proof. */
    int64_t at_ms;  /* By the monotonic clock; negative if it is from before the last boot. */
};

struct site_link {
    struct worker *worker;
    const char *directory;
    struct periodic job;
    struct control_read read;
    bool is_asking, is_saving;
    int64_t asked_ms;
    struct proof loaded;  /* From the file, until the catalog has reached its index. */
    struct proof waiting; /* The next one to save. */
    struct pool_work save;
    /* The pool uses only these three. */
    char text[160];
    enum error save_status;
    struct reason save_why;
    /* For all threads. */
    _Atomic int64_t current_at_ms;
    _Atomic int64_t asking_since_ms; /* When the node started, or last was in the active site. */
    _Atomic uint64_t stale_for_ms;
};

static int64_t now_ms(void)
{
    return (int64_t)clock_monotonic_ms();
}

static void publish(struct site_link *link, int64_t at_ms)
{
    atomic_store(&link->current_at_ms, at_ms);
    control_note_current(link->worker->control, (uint64_t)(now_ms() - at_ms));
}

/* --- the file: {"member", "index", "time_ms"} ------------------------------------------------- */

/* The id of the member makes the proof of a predecessor in the same directory void. So does a time
 * in the future, because the clock was set back by an unknown amount. */
static void load(struct site_link *link)
{
    int64_t wall_ms = (int64_t)clock_wall_ms(), time_ms, index;
    json_t *object = NULL;
    struct buffer text;
    char member[17];

    snprintf(member, sizeof member, "%016" PRIx64, link->worker->self->id);
    if (durable_read(link->directory, SITE_LINK_FILE, FILE_MAX, &text, NULL) != OK ||
        json_parse(buffer_view(&text), FILE_MAX, &object, NULL) != OK) {
        object = NULL;
    }
    time_ms = json_member_int(object, "time_ms", 0);
    index = json_member_int(object, "index", 0);
    if (bytes_equal_string(json_member_bytes(object, "member"), member) && index > 0 &&
        time_ms > 0 && time_ms <= wall_ms) {
        link->loaded = (struct proof){(uint64_t)index, now_ms() - (wall_ms - time_ms)};
    }
    json_decref(object);
    buffer_release(&text);
}

static void save_work(struct pool_work *work)
{
    struct site_link *link = container_of(work, struct site_link, save);

    link->save_status = durable_write(link->directory, SITE_LINK_FILE, 0600,
                                      bytes_of_string(link->text), &link->save_why);
}

static void save_cb(struct pool_work *work)
{
    struct site_link *link = container_of(work, struct site_link, save);

    periodic_record(&link->job, "save the age of its data",
                    link->save_status != OK ? link->save_why.text : NULL);
    link->is_saving = false;
    (void)periodic_end(&link->job);
}

static void save_if_due(struct site_link *link)
{
    int64_t age_ms = now_ms() - link->waiting.at_ms;

    if (link->waiting.index == 0 || age_ms < SAVE_MS || link->is_saving) {
        return;
    }
    snprintf(link->text, sizeof link->text,
             "{\"member\": \"%016" PRIx64 "\", \"index\": %" PRIu64 ", \"time_ms\": %" PRId64 "}\n",
             link->worker->self->id, link->waiting.index, (int64_t)clock_wall_ms() - age_ms);
    link->waiting.index = 0;
    link->is_saving = true;
    periodic_begin(&link->job);
    pool_start(&link->worker->loop, &link->save, save_work, save_cb);
}

/* --- asking ----------------------------------------------------------------------------------- */

static void read_cb(struct control_read *read, enum error error)
{
    struct site_link *link = container_of(read, struct site_link, read);

    link->is_asking = false;
    if (!periodic_end(&link->job) || error != OK) {
        return;
    }
    link->loaded.index = 0;
    publish(link, link->asked_ms);
    if (link->waiting.index == 0) {
        link->waiting =
            (struct proof){catalog_applied_index(link->worker->catalog), link->asked_ms};
    }
}

static void tick(struct periodic *job)
{
    struct site_link *link = container_of(job, struct site_link, job);
    struct worker *worker = link->worker;
    struct site_record site;
    struct catalog_txn txn;
    bool is_standby;

    /* First, because the catalog that is read below must be as new as the proof. */
    if (link->loaded.index > 0 && catalog_applied_index(worker->catalog) >= link->loaded.index) {
        link->loaded.index = 0;
        publish(link, link->loaded.at_ms);
    }
    catalog_read(worker->catalog, &txn);
    is_standby = catalog_standby_site(&txn, &site) &&
                 catalog_member_is_standby(&txn, worker->self->id);
    catalog_read_end(&txn);
    if (!is_standby) {
        atomic_store(&link->asking_since_ms, now_ms());
    }
    atomic_store(&link->stale_for_ms, is_standby ? site.stale_for_ms : 0);
    save_if_due(link);
    if (is_standby && !link->is_asking) {
        link->is_asking = true;
        link->asked_ms = now_ms();
        periodic_begin(job);
        control_read(worker, &link->read, read_cb);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

struct site_link *site_link_open(struct worker *first, const char *directory)
{
    struct site_link *link = memory_zero(sizeof *link);

    link->worker = first;
    link->directory = directory;
    atomic_init(&link->current_at_ms, NEVER);
    atomic_init(&link->asking_since_ms, now_ms());
    load(link);
    periodic_open(&link->job, JOB_SITE_LINK, first, tick, NULL);
    periodic_every(&link->job, TICK_MS);
    return link;
}

void site_link_close(struct site_link *link, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&link->job, closed_cb, data);
}

void site_link_release(struct site_link *link)
{
    free(link);
}

bool site_link_allows_stale(const struct site_link *link, uint64_t *age_ms)
{
    uint64_t limit_ms = link != NULL ? atomic_load(&link->stale_for_ms) : 0;
    int64_t at_ms = limit_ms > 0 ? atomic_load(&link->current_at_ms) : NEVER;

    if (at_ms == NEVER) {
        return false;
    }
    *age_ms = (uint64_t)(now_ms() - at_ms);
    return *age_ms <= limit_ms;
}

bool site_link_serves_stale(const struct site_link *link)
{
    uint64_t age_ms;

    /* After a start or a switch-over, the last proof is old although the link may be up. */
    return site_link_allows_stale(link, &age_ms) && age_ms > SITE_LINK_CUT_OFF_MS &&
           now_ms() - atomic_load(&link->asking_since_ms) > SITE_LINK_CUT_OFF_MS;
}
