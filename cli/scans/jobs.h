#ifndef CLI_SCANS_JOBS_H
#define CLI_SCANS_JOBS_H

#include "base/error.h"
#include "cli/client.h"
#include "cli/scans/database.h"
#include "cli/scans/tool.h"
#include "cli/scans/worker_file.h"

#include <jansson.h>
#include <stdatomic.h>
#include <stdint.h>

/* The work of `caisson scan worker` on the jobs that it was given: fetch, scan, sign, hand in. Each
 * outcome is a line on stdout, or on stderr if it is a failure. Blocks; main thread only. */

struct endpoint;

struct job_runner {
    struct worker_file file;
    struct cli_client client;
    struct endpoint *endpoint; /* Logged in as the scanner. */
    struct tool tool;
    struct database database, java_index;
    uint64_t n_failed; /* Tries, of all jobs. */
    /* Another thread is about to end the process. Requests then block, so that no new job is
     * claimed. */
    atomic_bool is_leaving;
};

/* Do the jobs of an answer of POST /scans/next, or as many as take a minute, since more urgent ones
 * may have come; asking again gives up the rest. What is wrong with one image is reported as its
 * failure, and is OK here. Errors are those of the worker, or of its way to the registry. */
enum error jobs_run(struct job_runner *worker, const json_t *jobs, struct reason *why);

/* A request of the worker in JSON. body: taken over; NULL: a GET. what: for a refusal, "jobs". *out
 * is the caller's, and NULL without an answer in JSON; out may be NULL. Errors as of
 * endpoint_refused(). */
enum error jobs_ask(const struct job_runner *worker, const char *path, json_t *body,
                    const char *what, json_t **out, struct reason *why);
/* A reason as a JSON string, also if it has bytes of a tool that are not UTF-8. */
json_t *jobs_cause(const struct reason *why);

#endif
