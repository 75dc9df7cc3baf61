#include "cli/doctor/jobs.h"

#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/doctor/ask.h"
#include "cli/doctor/findings.h"
#include "cli/quantity.h"

#include <string.h>

static void find_job(const char *node, const json_t *job, struct findings *out)
{
    const char *name = cli_text(job, "name"), *state = cli_text(job, "state");
    uint64_t since_ms = cli_time_of(json_object_get(job, "since"));

    if (strcmp(state, "failing") == 0) {
        findings_add(out, FINDING_SOON, "job", "the background job %s on %s %s", name, node,
                     cli_text(job, "last_error"));
        findings_fix(out,
                     "It has been failing since %s, so %s. Fix the cause on %s; the job keeps "
                     "running, and the node's log has the earlier errors.",
                     CLI_TIME(since_ms), cli_text(job, "effect"), node);
    } else if (strcmp(state, "stuck") == 0) {
        findings_add(out, FINDING_BAD, "job",
                     "the background job %s on %s has made no progress since %s", name, node,
                     CLI_TIME(since_ms));
        findings_fix(out,
                     "Meanwhile, %s. Check whether a disk or a connection of %s hangs, and then "
                     "restart that node.",
                     cli_text(job, "effect"), node);
    }
}

static const json_t *jobs_of(const json_t *answer, const char *name)
{
    const json_t *node;
    size_t i;

    json_array_foreach(json_object_get(answer, "nodes"), i, node)
    {
        if (strcmp(cli_text(node, "name"), name) == 0) {
            return json_object_get(node, "jobs");
        }
    }
    return NULL;
}

/* answer is NULL if the caller may not see the jobs. */
static void find_on_member(const json_t *member, const json_t *answer, struct findings *out)
{
    const char *name = cli_text(member, "name");
    const json_t *jobs = jobs_of(answer, name), *job;
    size_t i;

    json_array_foreach(jobs, i, job)
    {
        find_job(name, job, out);
    }
    if (jobs == NULL && json_is_true(json_object_get(member, "has_failing_job"))) {
        findings_add(out, FINDING_SOON, "job", "a background job on %s is failing or stuck", name);
        findings_fix(out, "To see which one and why, run caisson doctor as an administrator, with "
                          "that node as --server.");
    } else if (jobs == NULL && answer != NULL) {
        findings_add(out, FINDING_GOOD, "job",
                     "the background jobs on %s were not checked: it did not respond", name);
        findings_mark_skipped(out);
    }
}

void background_jobs_ask(const struct cli_client *client, const json_t *cluster,
                         struct findings *out)
{
    const struct cli_call call = {
        .method = "GET", .path = "/api/v1/cluster/jobs", .is_quiet = true};
    struct cli_reply reply;
    bool is_answered = cli_request(client, &call, &reply) == CLI_OK && reply.status == 200;
    const json_t *member;
    size_t i;

    if (!is_answered) {
        findings_unanswered(call.path, &reply, out);
    }
    json_array_foreach(json_object_get(cluster, "members"), i, member)
    {
        find_on_member(member, is_answered ? reply.body : NULL, out);
    }
    cli_reply_release(&reply);
}
