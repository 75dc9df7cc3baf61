/* Reads a scan report on a background thread, and answers a gate's question about it
 * (promotion/gates/scan_judge.h). */

#include "base/memory.h"
#include "node/content/background_read.h"
#include "node/core/worker.h"
#include "node/promoter/verify.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/record/scan_excerpts.h"
#include "promotion/reports/scan_report.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/scans/scan_commands.h"
#include "store/catalog/scans/scanners.h"

#include <stdlib.h>

/* It frees itself. */
struct excerpt_job {
    struct verify *verify;
    const struct evidence_task *task;
    struct background_read read;
    struct buffer answer;
    enum error error;
};

/* A request and the promoter often want the same excerpt at the same time. */
static bool is_missing(struct background_read *read)
{
    const struct excerpt_job *job = read->data;
    struct catalog_txn txn;
    struct bytes answer;
    bool is_kept;

    catalog_read(job->verify->worker->catalog, &txn);
    is_kept = catalog_excerpt(&txn, &job->task->evidence, &job->task->question_digest, &answer);
    catalog_read_end(&txn);
    return !is_kept;
}

static void answer_run(struct background_read *read, struct buffer *content)
{
    struct excerpt_job *job = read->data;
    struct scan_report *report = scan_report_open(buffer_view(content));

    if (report != NULL) {
        scan_judge_answer(job->task->question, report, &job->answer);
    }
    job->error = report != NULL ? buffer_status(&job->answer) : ERROR_CORRUPT;
    scan_report_close(report);
}

/* Below LEVEL_12, the row of a scanner's result keeps its excerpts. */
static enum error write_for_row(const struct excerpt_job *job, const struct command_id *id,
                                struct buffer *command)
{
    const struct evidence_task *task = job->task;
    struct scanner_record scanner;
    struct catalog_txn txn;
    enum error error;

    catalog_read(job->verify->worker->catalog, &txn);
    error = catalog_scanner(&txn, bytes_of_string(task->scanner), &scanner);
    if (error == OK) {
        command_scan_excerpt(command, id, BYTES_LITERAL("caisson"), &scanner, &task->subject,
                             &task->evidence,
                             &(struct scan_excerpt){.question = task->question_digest,
                                                    .answer = buffer_view(&job->answer)});
    }
    catalog_read_end(&txn);
    return error;
}

static enum error write_command(const struct excerpt_job *job, struct buffer *command)
{
    const struct evidence_task *task = job->task;
    struct command_id id;

    command_id_make(&id);
    if (task->scanner[0] != '\0') {
        return write_for_row(job, &id, command);
    }
    command_excerpt_record(command, &id, BYTES_LITERAL("caisson"), &task->evidence,
                           &task->question_digest, buffer_view(&job->answer));
    return OK;
}

static void answered_cb(struct background_read *read, enum error error)
{
    struct excerpt_job *job = read->data;
    struct verify *verify = job->verify;
    bool is_kept = !is_missing(read);
    struct buffer command;

    buffer_init(&command, COMMAND_SIZE_MAX);
    error = error != OK ? error : job->error;
    if (error == OK && !is_kept) {
        error = write_command(job, &command);
    }
    buffer_release(&job->answer);
    free(job);
    if (is_kept) {
        verify_task_skip(verify, true);
    } else if (error == OK) {
        verify_task_propose(verify, &command);
    } else {
        verify_task_fail(verify, error == ERROR_UNAVAILABLE ? "no reachable node has it"
                                                            : error_text(error));
    }
}

void verify_excerpt(struct verify *verify, const struct evidence_task *task)
{
    struct excerpt_job *job = memory_zero(sizeof *job);

    job->verify = verify;
    job->task = task;
    buffer_init(&job->answer, SCAN_EXCERPT_MAX);
    job->read = (struct background_read){
        .data = job,
        .client = BACKGROUND_NODE,
        .is_required = true,
        .growth = 1 + SCAN_REPORT_GROWTH,
        .n_values = task->scanner[0] != '\0' ? EVIDENCE_VALUES_MAX : 0, /* For the former form. */
        .is_needed = is_missing,
        .run = answer_run,
        .done = answered_cb};
    background_read_start(verify->worker, &job->read, &task->evidence, SCAN_REPORT_MAX);
}
