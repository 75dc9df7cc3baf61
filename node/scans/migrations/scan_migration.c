#include "node/scans/migrations/scan_migration.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/control/periodic.h"
#include "node/core/worker.h"
#include "node/scans/blob_save.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/scans/scan_commands.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*   timer --> look at the next rows --> save the blobs of one --> scan.record --> timer
 *
 * No progress is stored: a row shows whether it is migrated. A pass that found such rows is soon
 * followed by another, which finds those that failed. The first pass that finds none is followed by
 * one more after an hour, for results that were under way when the level rose; then the job ends.
 * Other nodes than the leader wait at a row until it is migrated, so that their jobs end too. */

constexpr unsigned IDLE_MS = 1000; /* While it waits for the level or the leader. */
constexpr unsigned BUSY_MS = 2;    /* Leaves the loop to others. */
constexpr unsigned STEP_ROWS = 256;
constexpr uint64_t AGAIN_MS = 10 * 1000;
constexpr uint64_t REST_MS = 3600 * 1000;

struct scan_migration {
    struct worker *worker;
    struct periodic job;
    struct table_key after;       /* The last row that the pass has seen. */
    uint64_t n_found, n_migrated; /* In this pass. */
    bool has_rested;              /* A pass has found nothing. */
    /* The row under way. */
    struct digest image, details;
    char scanner[ACCOUNT_NAME_MAX + 1];
    struct scan_save save;
    struct periodic_proposal propose;
};

static void row_over(struct scan_migration *migration, const char *failure)
{
    scan_save_release(&migration->save);
    migration->n_migrated += failure == NULL;
    periodic_record(&migration->job, "move a scan result out of the metadata database", failure);
    if (periodic_end(&migration->job)) {
        periodic_after(&migration->job, failure == NULL ? BUSY_MS : IDLE_MS);
    }
}

static void proposed_cb(struct periodic_proposal *request, enum error error,
                        const struct command_result *result)
{
    /* ERROR_CONFLICT: a new result has replaced the row. */
    row_over(container_of(request, struct scan_migration, propose),
             error != OK                                              ? error_text(error)
             : result->error != OK && result->error != ERROR_CONFLICT ? result->why.text
                                                                      : NULL);
}

static void saved_cb(struct scan_save *save, enum error error, const struct reason *why)
{
    struct scan_migration *migration = container_of(save, struct scan_migration, save);
    struct scanner_record scanner;
    struct catalog_txn txn;

    if (error != OK) {
        row_over(migration, why->text);
        return;
    }
    catalog_read(migration->worker->catalog, &txn);
    error = catalog_scanner(&txn, bytes_of_string(migration->scanner), &scanner);
    if (error == OK) {
        command_scan_migrate(periodic_command(&migration->propose), &migration->propose.id,
                             BYTES_LITERAL("caisson"), &scanner, &migration->image,
                             &migration->details, buffer_view(&save->summary), &save->blobs);
    }
    catalog_read_end(&txn);
    if (error == OK) {
        periodic_propose(&migration->job, &migration->propose, "record a moved scan result",
                         proposed_cb);
    } else {
        row_over(migration, "its scanner was deleted");
    }
}

/* False: the row needs no migration, or cannot have one. Rows are small enough for the loop. */
static bool prepare(struct scan_migration *migration, struct catalog_txn *txn,
                    const struct scan_record *row)
{
    struct scanner_record scanner;
    json_t *details = NULL;
    bool is_ready;

    if (!row->has_result || row->result.findings.algorithm != 0 ||
        catalog_scanner(txn, row->scanner, &scanner) != OK || scanner.tool == SCANNER_NO_TOOL ||
        json_parse(row->result.details, SCAN_DETAILS_MAX, &details, NULL) != OK) {
        return false;
    }
    migration->image = row->digest;
    snprintf(migration->scanner, sizeof migration->scanner, BYTES_FMT, BYTES_ARG(row->scanner));
    digest_of(DIGEST_SHA256, row->result.details, &migration->details);
    is_ready = json_is_object(details) &&
               scan_save_prepare(&migration->save, details, row->result.installed) == OK;
    if (!is_ready) {
        scan_save_release(&migration->save);
    }
    json_decref(details);
    return is_ready;
}

enum step { STEP_IDLE, STEP_MORE, STEP_PREPARED, STEP_END };

static enum step look_on(struct scan_migration *migration, struct catalog_txn *txn, bool is_leader)
{
    struct table_key from = migration->after;
    struct scan_record row;
    size_t n = 0;

    ROW_FOR_EACH (at, table_cursor_page(txn, TABLE_SCANS, BYTES_NONE, table_key_view(&from))) {
        bool is_prepared = scan_unpack(at.key, at.value, &row) && prepare(migration, txn, &row);

        if (is_prepared && !is_leader) {
            scan_save_release(&migration->save);
            return STEP_IDLE;
        }
        memcpy(migration->after.data, at.key.data, at.key.size);
        migration->after.size = at.key.size;
        if (is_prepared) {
            migration->n_found++;
            return STEP_PREPARED;
        }
        if (++n == STEP_ROWS) {
            return STEP_MORE;
        }
    }
    return STEP_END;
}

static void end_pass(struct scan_migration *migration)
{
    if (migration->n_found > 0) {
        LOG_INFO("moved %" PRIu64 " of %" PRIu64
                 " earlier scan results out of the metadata database",
                 migration->n_migrated, migration->n_found);
        periodic_after(&migration->job, AGAIN_MS);
    } else if (!migration->has_rested) {
        migration->has_rested = true;
        periodic_after(&migration->job, REST_MS);
    }
    migration->after.size = 0;
    migration->n_found = migration->n_migrated = 0;
}

static void tick(struct periodic *job)
{
    struct scan_migration *migration = container_of(job, struct scan_migration, job);
    struct catalog_txn txn;
    enum step step;

    catalog_read(migration->worker->catalog, &txn);
    step = look_on(migration, &txn, periodic_leads(job));
    catalog_read_end(&txn);
    if (step == STEP_PREPARED) {
        periodic_begin(job);
        scan_save_start(migration->worker, &migration->save, saved_cb);
    } else if (step == STEP_END) {
        end_pass(migration);
    } else {
        periodic_after(job, step == STEP_MORE ? BUSY_MS : IDLE_MS);
    }
}

static void release(struct periodic *job)
{
    free(container_of(job, struct scan_migration, job));
}

struct scan_migration *scan_migration_open(struct worker *worker)
{
    struct scan_migration *migration = memory_zero(sizeof *migration);

    migration->worker = worker;
    migration->propose.may_be_refused = true; /* row_over() records the outcome of a row. */
    periodic_open(&migration->job, JOB_SCAN_MIGRATION, worker, tick, release);
    periodic_after(&migration->job, IDLE_MS);
    return migration;
}

void scan_migration_close(struct scan_migration *migration, void (*closed_cb)(void *data),
                          void *data)
{
    periodic_close(&migration->job, closed_cb, data);
}
