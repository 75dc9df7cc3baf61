#include "cli/backup/disk_check.h"

#include "base/clock.h"
#include "base/digest.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/progress.h"
#include "cli/report.h"

#include <stdio.h>
#include <uv.h>

constexpr unsigned POLL_MS = 100;
constexpr unsigned PATIENCE_MS =
    60000; /* For a node to report one more of its missing files to the log. */

/* Repeat the page after last until nothing is missing in it, and move last on; "": the end. */
static int check_page(const struct cli_client *client, const json_t *member,
                      char last[DIGEST_TEXT_MAX])
{
    const struct cli_call call = {
        .method = "POST",
        .path = CLI_PATH("/api/v1/lost/search/%s?last=%s", cli_text(member, "id"), last)};
    uint64_t progress_ms = clock_monotonic_ms();
    int64_t fewest = INT64_MAX;

    while (clock_monotonic_ms() - progress_ms < PATIENCE_MS) {
        json_t *page = NULL;
        int code = cli_fetch(client, &call, &page);
        int64_t missing = json_member_int(page, "missing", INT64_MAX);

        snprintf(last, DIGEST_TEXT_MAX, "%s", cli_text(page, "last"));
        json_decref(page);
        if (code != CLI_OK || missing == 0) {
            return code;
        }
        if (missing < fewest) {
            fewest = missing;
            progress_ms = clock_monotonic_ms();
        }
        uv_sleep(POLL_MS);
    }
    return cli_fail(CLI_FAILED, "%s is missing files, and has not reported them to the cluster",
                    cli_text(member, "name"));
}

static bool check_node(const struct cli_client *client, const json_t *member, uint64_t began_ms)
{
    char last[DIGEST_TEXT_MAX] = "";
    int code;

    do {
        progress_wait(began_ms, "looking for missing files on %s", cli_text(member, "name"));
        code = check_page(client, member, last);
    } while (code == CLI_OK && last[0] != '\0');
    if (code != CLI_OK) {
        cli_note("the files of %s could not be checked", cli_text(member, "name"));
    }
    return code == CLI_OK;
}

bool backup_check_disks(const struct cli_client *client)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/cluster"};
    uint64_t began_ms = clock_monotonic_ms();
    json_t *cluster = NULL;
    bool is_checked = cli_fetch(client, &call, &cluster) == CLI_OK;
    const json_t *members = json_object_get(cluster, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        is_checked &= check_node(client, json_array_get(members, i), began_ms);
    }
    progress_wait_end();
    is_checked &= json_array_size(members) > 0;
    json_decref(cluster);
    return is_checked;
}
