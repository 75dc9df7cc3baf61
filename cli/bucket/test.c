/* `caisson bucket test`: every node tries the bucket with its own credentials. */

#include "base/memory.h"
#include "cli/answers.h"
#include "cli/bucket/checks.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/parallel.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdlib.h>
#include <string.h>

constexpr int TEST_TIMEOUT_MS = 300000;

/* A node that does not answer has failed. */
static int test_node(const struct cli_client *client, const json_t *member, json_t *settings,
                     json_t *results)
{
    const struct cli_call call = {
        .method = "POST",
        .path = CLI_PATH(BUCKET_PATH "/test?node=%s", cli_text(member, "id")),
        .body = json_incref(settings),
        .timeout_ms = TEST_TIMEOUT_MS};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);

    if (code == CLI_OK && reply.status >= 500) {
        const json_t *error = json_array_get(json_object_get(reply.body, "errors"), 0);

        json_array_append_new(results,
                              json_pack("{s:s, s:s}", "node", cli_text(member, "name"), "error",
                                        cli_text_or(error, "message", "it does not respond")));
    } else if (code == CLI_OK) {
        code = cli_reply_check(&reply);
        json_array_append(results, reply.body);
    }
    cli_reply_release(&reply);
    return code;
}

struct node_test {
    const struct cli_client *client;
    const json_t *member;
    json_t *settings, *results;
    int code;
};

static enum error test_node_cb(void *tests, size_t i, struct reason *)
{
    struct node_test *test = (struct node_test *)tests + i;

    test->code = test_node(test->client, test->member, test->settings, test->results);
    return OK;
}

/* Side by side, or the waits for a bucket that hangs would add up. settings NULL: those in force.
 */
static int test_nodes(const struct cli_client *client, json_t *settings, json_t *results)
{
    json_t *cluster;
    int code =
        cli_fetch(client, &(struct cli_call){.method = "GET", .path = "/api/v1/cluster"}, &cluster);
    const json_t *members = json_object_get(cluster, "members");
    size_t n = json_array_size(members);
    struct node_test *tests = memory_zero_array(n + 1, sizeof *tests);
    struct reason why;

    for (size_t i = 0; i < n; i++) {
        tests[i] = (struct node_test){client, json_array_get(members, i), json_deep_copy(settings),
                                      json_array(), CLI_OK};
    }
    if (parallel_run(n, test_node_cb, tests, &why) != OK) {
        code = cli_fail(CLI_FAILED, "%s", why.text);
    }
    for (size_t i = 0; i < n; i++) {
        code = code != CLI_OK ? code : tests[i].code;
        json_array_extend(results, tests[i].results);
        json_decref(tests[i].results);
        json_decref(tests[i].settings);
    }
    free(tests);
    json_decref(cluster);
    return code;
}

/* Nodes may have different keys, and so different warnings. */
static void add_new_warnings(json_t *warnings, const json_t *result)
{
    json_t *warning;
    size_t i;

    json_array_foreach(json_object_get(result, "warnings"), i, warning)
    {
        bool is_new = true;

        for (size_t j = 0; j < json_array_size(warnings); j++) {
            is_new = is_new && !json_equal(json_array_get(warnings, j), warning);
        }
        if (is_new) {
            json_array_append(warnings, warning);
        }
    }
}

static int judge(const json_t *results)
{
    json_t *warnings = json_array();
    const json_t *result;
    int code = CLI_OK;
    size_t i;

    json_array_foreach(results, i, result)
    {
        add_new_warnings(warnings, result);
        if (cli_text(result, "error")[0] != '\0') {
            code =
                cli_fail(CLI_FAILED, "%s: %s", cli_text(result, "node"), cli_text(result, "error"));
        }
    }
    cli_print_warnings(warnings);
    json_decref(warnings);
    return code;
}

int bucket_test_settings(const struct cli_client *client, json_t *settings)
{
    json_t *results = json_array();
    int code = test_nodes(client, settings, results);

    if (code == CLI_OK && judge(results) != CLI_OK) {
        code = cli_fail(CLI_FAILED, "nothing was changed; use --force to skip this test");
    }
    json_decref(results);
    return code;
}

static void cell_result(struct cli_table *table, const json_t *result)
{
    if (cli_text(result, "error")[0] != '\0') {
        cli_table_cell(table, "failed");
        return;
    }
    cli_table_cell(table, "%s%s",
                   json_is_true(json_object_get(result, "wrote")) ? "reads, writes and deletes"
                                                                  : "reads; writes were not tried",
                   json_array_size(json_object_get(result, "unchecked")) > 0
                       ? "; could not check everything"
                       : "");
}

static void cell_owner(struct cli_table *table, const json_t *result)
{
    const char *owner = cli_text_or(result, "owner", "unknown");

    cli_table_cell(table, "%s",
                   strcmp(owner, "this") == 0    ? "this cluster"
                   : strcmp(owner, "other") == 0 ? "another cluster"
                                                 : owner);
}

static int run_test(const struct cli_args *args)
{
    static const struct cli_column columns[] = {
        {"NODE", "node"}, {"RESULT", NULL, cell_result}, {"OWNER", NULL, cell_owner}, {}};
    json_t *results = json_array(), *answer = json_pack("{s:o}", "nodes", results);
    int code = test_nodes(args->client, NULL, results);

    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(answer);
    } else if (code == CLI_OK) {
        cli_table_list(columns, results);
    }
    code = code != CLI_OK ? code : judge(results);
    json_decref(answer);
    return code;
}

const struct cli_command cli_bucket_test_commands[] = {
    {"bucket test", "test access to the bucket from every node",
     "Usage: caisson bucket test\n"
     "\n"
     "Tests access to the bucket. Each node writes about 67 MiB in single and\n"
     "multipart uploads, then reads, lists and deletes the objects. The test detects a\n"
     "wrong clock, a wrong region and missing permissions. It warns about versioning\n"
     "and lifecycle rules, and reports what it could not check. Writes are skipped if\n"
     "the bucket is read-only, or if this cluster was restored and has not taken it\n"
     "over.\n"
     "\n"
     "Exit codes: 0 if all nodes passed, possibly with warnings; 1 if a node failed,\n"
     "or if another cluster owns the prefix (unless this cluster was restored from\n"
     "that one).\n"
     "\n"
     "Example:\n"
     "  caisson bucket test\n",
     CLI_ACTION(run_test)},
    {},
};
