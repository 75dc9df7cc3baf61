/* `caisson site`: the active site, the standby site, and the planned move between them. */

#include "cli/cluster/sites.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/cluster/lost_changes.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/member_labels.h"

#include <string.h>
#include <uv.h>

#define PATH "/api/v1/sites"
constexpr int POLL_MS = 100;

static struct {
    const char *copies, *stale_for, *max_lag, *timeout;
    bool is_standby;
} given;

static int64_t number(const json_t *site, const char *key)
{
    return json_member_int(site, key, 0);
}

static bool is_standby(const json_t *site)
{
    return strcmp(cli_text(site, "role"), "standby") == 0;
}

/* --- showing ---------------------------------------------------------------------------------- */

static void up_cell(struct cli_table *table, const json_t *site)
{
    cli_table_cell(table, "%lld/%lld", (long long)number(site, "nodes_up"),
                   (long long)number(site, "nodes"));
}

static void lag_cell(struct cli_table *table, const json_t *site)
{
    const json_t *lag = json_object_get(site, "lag_ms");

    cli_table_cell(table, "%s",
                   !is_standby(site)       ? "-"
                   : !json_is_integer(lag) ? "unknown"
                                           : CLI_DURATION((uint64_t)json_integer_value(lag)));
}

#define FIRST_COLUMNS                                                                              \
    {"SITE", "name"}, {"ROLE", "role"}, {"UP", .cell = up_cell},                                   \
        {"VOTERS", "voters", cli_cell_number}, {"LAG", .cell = lag_cell},                          \
        {"MISSING", "missing_bytes", cli_cell_size},                                               \
        {"COPIES", "copies", cli_cell_number, .absent = "-", .is_minor = true},                    \
    {                                                                                              \
        "STALE FOR", "stale_for", .absent = "-", .is_minor = true                                  \
    }

const struct cli_column cli_site_columns[] = {FIRST_COLUMNS, {}};

static void print_one(const json_t *site)
{
    static const struct cli_column columns[] = {
        FIRST_COLUMNS,
        {"ENTRIES BEHIND", "lag_entries", cli_cell_number, .absent = ""},
        {"ONLY IN THE BUCKET", "bucket_only_bytes", cli_cell_size, .absent = ""},
        {}};

    cli_fields_print(columns, site);
    lost_changes_print(site);
}

static int find_to_show(const struct cli_client *client, const char *name, json_t **out,
                        uint64_t *seen)
{
    const struct cli_call call = {.method = "GET", .path = CLI_PATH(PATH "/%s", name)};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);

    if (code == CLI_OK && reply.status != 404) {
        code = cli_reply_check(&reply);
        code = code != CLI_OK ? code : lost_changes_fetch(client, reply.body);
        *out = code == CLI_OK ? json_incref(reply.body) : NULL;
    }
    *seen = reply.index;
    cli_reply_release(&reply);
    return code;
}

static const struct cli_setting shown_site = {"site", PATH, .find = find_to_show,
                                              .print = print_one};

static void print_all(const json_t *answer)
{
    cli_table_list(cli_site_columns, json_object_get(answer, "sites"));
    if (!json_is_true(json_object_get(answer, "has_quorum"))) {
        cli_note("this node cannot reach a quorum, so the list may be out of date");
    }
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, PATH, print_all);
}

/* --- settings --------------------------------------------------------------------------------- */

static int prepare(struct setting_call *call)
{
    static const struct edit_member members[] = {{"copies", "copies", &given.copies, EDIT_NUMBER},
                                                 {"stale-for", "stale_for", &given.stale_for},
                                                 {}};

    if (call->verb == SETTING_DELETE) {
        return CLI_OK;
    }
    if (call->verb == SETTING_CREATE) {
        edit_done(
            call,
            "Created the standby site %s. Add its nodes with `caisson cluster join --site %s`.",
            call->name, call->name);
    }
    edit_keep_members(call, members);
    return edit_apply(call, members);
}

static const struct cli_setting site_setting = {"site", PATH, .prepare = prepare};

/* --- switch-over ------------------------------------------------------------------------------ */

bool cli_site_has_all_votes(const json_t *answer, const char *name, struct reason *why)
{
    const json_t *sites = json_object_get(answer, "sites");
    const json_t *active = json_array_get(sites, 0), *standby = json_array_get(sites, 1);

    if (!json_is_true(json_object_get(answer, "has_quorum"))) {
        reason_set(why, "the node cannot reach a quorum; check the link between the sites");
    } else if (strcmp(cli_text(active, "name"), name) != 0) {
        reason_set(why, "the node has %.63s as the active site", cli_text(active, "name"));
    } else if (number(active, "voters") < number(active, "wanted_voters") ||
               number(standby, "voters") > 0) {
        reason_set(why, "%.63s has %lld of its %lld votes, and %.63s still has %lld", name,
                   (long long)number(active, "voters"), (long long)number(active, "wanted_voters"),
                   cli_text(standby, "name"), (long long)number(standby, "voters"));
    } else {
        return true;
    }
    return false;
}

bool cli_site_has_all_content(const json_t *answer, struct reason *why)
{
    const json_t *active = json_array_get(json_object_get(answer, "sites"), 0);

    if (json_member_int(active, "unsafe_blobs", 1) == 0) {
        return true;
    }
    reason_set(why, "%lld blobs still have too few copies in %.63s",
               (long long)number(active, "unsafe_blobs"), cli_text(active, "name"));
    return false;
}

static int wait_for_switch(const struct cli_client *client, const char *name, uint64_t timeout_ms)
{
    struct cli_call read_sites = {.method = "GET", .path = PATH};
    uint64_t began_ms = clock_monotonic_ms();
    struct reason why = {""};

    for (;; read_sites.is_repeated = true) {
        json_t *answer;
        int code = cli_fetch(client, &read_sites, &answer);
        bool is_done = code == CLI_OK && cli_site_has_all_votes(answer, name, &why) &&
                       cli_site_has_all_content(answer, &why);
        bool is_late = clock_monotonic_ms() - began_ms >= timeout_ms;

        if (is_done || is_late || code != CLI_OK) {
            progress_wait_end();
        }
        if (is_done && cli_wants_data()) {
            cli_print_data(answer);
        } else if (is_done && !cli_is_quiet()) {
            cli_line("%s is the active site. It has all votes, and no content is left to copy.",
                     name);
        }
        json_decref(answer);
        if (is_done) {
            return CLI_OK;
        }
        if (code != CLI_OK || is_late) {
            return cli_fail(
                code != CLI_OK ? code : CLI_WAITING,
                "the switch-over to %s has begun, and continues by itself%s%s. Keep both "
                "sites running, and run this command again to wait for its end",
                name, why.text[0] != '\0' ? ": " : "", why.text);
        }
        progress_wait(began_ms, "waiting: %s", why.text);
        uv_sleep(POLL_MS);
    }
}

static int run_switch_over(const struct cli_args *args)
{
    const char *name = args->items[0];
    struct cli_call call = {.method = "POST", .path = CLI_PATH(PATH "/%s/switch-over", name)};
    struct reason why;
    uint64_t timeout_ms;
    int code;

    if (cli_parse_duration(given.timeout != NULL ? given.timeout : "5m", &timeout_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--timeout: %s", why.text);
    }
    call.body = json_pack("{s:s*}", "max_lag", given.max_lag);
    if (args->is_dry_run) {
        return cli_change(
            args, &(struct cli_change){
                      .call = call,
                      .name = name,
                      .unchanged = CLI_TEXT_OF("The site %s is already the active site.", name)});
    }
    code = cli_confirm(args, CLI_TEXT_OF("Make %s the active site? If the link between the sites "
                                         "fails during the move, writes stop until it is back.",
                                         name));
    if (code != CLI_OK) {
        json_decref(call.body);
        return code;
    }
    code = cli_fetch(args->client, &call, NULL);
    return code == CLI_OK ? wait_for_switch(args->client, name, timeout_ms) : code;
}

/* --- the commands ----------------------------------------------------------------------------- */

static bool is_site_name(const char *name)
{
    return site_name_check(bytes_of_string(name), NULL) == OK;
}

#define ONE_SITE                                                                                   \
    {1, 1, "specify one site, whose name has letters, digits, '-', '_' and '.', and is not 'all'", \
     is_site_name}
#define OPTIONS                                                                                    \
    CLI_OPTION("--copies", given.copies), CLI_DURATION_OPTION("--stale-for", given.stale_for)
#define OPTIONS_HELP                                                                               \
    "  --copies N            as the standby site, keep at most N copies of each blob\n"            \
    "                        (default: as many as `caisson replication` sets)\n"                   \
    "  --stale-for DURATION  as the standby site, keep serving pulls for this long\n"              \
    "                        without the active site, although tags and permissions\n"             \
    "                        may be out of date (default: no stale pulls)\n"

static const struct cli_option create_options[] = {
    OPTIONS, CLI_OPTION("--standby", given.is_standby), {}};
static const struct cli_option update_options[] = {OPTIONS, EDIT_UNSET_OPTION, {}};
static const struct cli_option switch_options[] = {CLI_DURATION_OPTION("--max-lag", given.max_lag),
                                                   CLI_DURATION_OPTION("--timeout", given.timeout),
                                                   {}};

const struct cli_command cli_site_commands[] = {
    {"site list", "list the sites, with the lag of the standby site",
     "Usage: caisson site list\n"
     "\n"
     "The lag is the age of the oldest acknowledged change or blob that the standby\n"
     "site lacks. The command also works at a node that cannot reach a quorum.\n"
     "\n"
     "Example:\n  caisson site list\n",
     CLI_ACTION(run_list)},
    {"site show", "show one site, and the changes that a take-over has lost",
     "Usage: caisson site show NAME\n"
     "\n"
     "After a take-over, an administrator also sees the changes and images that only\n"
     "the old cluster had, and the commands that deal with them.\n"
     "\n"
     "Example:\n  caisson site show dr\n",
     CLI_SETTING_SHOW(shown_site, ONE_SITE)},
    {"site create", "add a standby site",
     "Usage: caisson site create NAME [OPTIONS]\n"
     "\n"
     "  --standby             the role of the site, which is the default\n" OPTIONS_HELP "\n"
     "A standby site has all metadata and content, and serves pulls. Its nodes do not\n"
     "vote, and the active site never waits for them. A cluster can have one.\n"
     "\n"
     "Example:\n  caisson site create dr --standby --stale-for 24h\n",
     CLI_SETTING(create, site_setting, ONE_SITE, create_options)},
    {"site update", "change the settings of a site",
     "Usage: caisson site update NAME [OPTIONS]\n"
     "\n" OPTIONS_HELP "  --unset OPTION        go back to the default of copies or stale-for\n"
     "\n"
     "Example:\n  caisson site update dr --copies 2\n",
     CLI_SETTING(update, site_setting, ONE_SITE, update_options)},
    {"site delete", "delete a standby site that has no nodes",
     "Usage: caisson site delete NAME\n\nExample:\n  caisson site delete dr\n",
     CLI_SETTING(delete, site_setting, ONE_SITE)},
    {"site switch-over", "make the standby site the active one, without loss",
     "Usage: caisson site switch-over NAME [OPTIONS]\n"
     "\n"
     "  --max-lag DURATION  refuse if the site is further behind (default 10s)\n"
     "  --timeout DURATION  how long to wait for the end (default 5m)\n"
     "\n"
     "Both sites must be running. The votes move to NAME one at a time while clients\n"
     "keep working, and the other site becomes the standby site. For a moment, both\n"
     "sites have the same number of votes: if the link fails then, writes stop until\n"
     "it is back.\n"
     "\n"
     "The command exits with 0 once NAME has all votes and two copies of all content,\n"
     "and with 3 if that takes longer than the timeout.\n"
     "\n"
     "Example:\n  caisson site switch-over dr\n",
     CLI_ACTION(run_switch_over, ONE_SITE, switch_options, .changes = true)},
    {"site forget", "end the warning about a node of the old cluster",
     "Usage: caisson site forget NODE\n"
     "\n"
     "After a take-over, `caisson status` warns of each old node that is not yet\n"
     "fenced (made to reject clients), or may have changes that the cluster lacks. Run\n"
     "this command when the node is gone for good, or when you have dealt with the\n"
     "changes that `caisson site show` lists. Other old nodes are also forgotten if\n"
     "NODE has all of their changes. Images on the old nodes are not deleted.\n"
     "\n"
     "Example:\n  caisson site forget node-1\n",
     /* The names of nodes have no other characters than those of sites. */
     CLI_ACTION(lost_changes_forget, {1, 1, "specify the name of one old node", is_site_name},
                .changes = true)},
    {},
};
