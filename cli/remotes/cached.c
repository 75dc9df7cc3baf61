#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/remotes/remote.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

/* `caisson remote gone`, `drop`, `freeze`, `wanted`: the images that are cached from a remote, and
 * those that are missing. */

static struct {
    const char *reason;
    bool is_allowed, is_lifted;
} given;

static void print_gone(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"TAG", "tag"},
        {"GONE SINCE", "since"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "gone"));
}

static int run_gone(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH(REMOTE_PATH "/gone", args->items[0]), print_gone);
}

/* --- wanted ----------------------------------------------------------------------------------- */

static void remedy_cell(struct cli_table *table, const json_t *entry)
{
    const char *reference = cli_text(entry, "reference");
    const char *place = json_member_string(entry, "promoted_to");

    if (place != NULL) {
        cli_table_cell(table, "nothing: it is %s:%s", place, reference);
    } else {
        cli_table_cell(table, "caisson promote %s%s%s --to %s", cli_text(entry, "repository"),
                       strchr(reference, ':') != NULL ? "@" : ":", reference,
                       cli_text_or(entry, "stage", "STAGE"));
    }
}

static void print_wanted(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"USER", "user"},
        {"TIMES", "count", cli_cell_number},
        {"LAST", "last"},
        {"PROMOTE IT WITH", .cell = remedy_cell},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "wanted"));
}

static int run_wanted(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH(REMOTE_PATH "/wanted", args->items[0]), print_wanted);
}

/* --- drop ------------------------------------------------------------------------------------- */

static void print_drops(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"DIGEST", "digest"}, {"SINCE", "time"}, {"BY", "by"}, {"REASON", "reason"}, {0},
    };

    cli_table_list(columns, json_object_get(body, "drops"));
}

static const struct cli_option drop_options[] = {
    CLI_OPTION("--reason", given.reason),
    CLI_OPTION("--allow", given.is_allowed),
    {0},
};

static int run_drop(const struct cli_args *args)
{
    struct cli_call call = {.method = "GET",
                            .path = CLI_PATH(REMOTE_PATH "/drops", args->items[0]),
                            .timeout_ms = REMOTE_LONG_MS};
    const char *digest;

    if (args->n == 1) {
        return cli_show(args->client, &call, print_drops, NULL);
    }
    digest = strrchr(args->items[1], '@');
    digest = digest != NULL ? digest + 1 : args->items[1];
    if (strlen(digest) > 140 ||
        digest[strspn(digest, "abcdefghijklmnopqrstuvwxyz0123456789:")] != '\0') {
        return cli_fail(CLI_USAGE, "%s has no digest: write library/nginx@sha256:...",
                        args->items[1]);
    }
    if (given.is_allowed) {
        call.method = "DELETE";
        call.path = CLI_PATH(REMOTE_PATH "/drops/%s", args->items[0], digest);
        return cli_send_and_say(args->client, &call, "%s is no longer blocked", digest);
    }
    call.method = "POST";
    call.body = json_pack("{s:s, s:s*}", "digest", digest, "reason", given.reason);
    return call.body != NULL
               ? cli_send_and_say(args->client, &call, "%s is removed from %s and blocked", digest,
                                  args->items[0])
               : cli_fail(CLI_USAGE, "the reason is not UTF-8");
}

/* --- freeze ----------------------------------------------------------------------------------- */

static const struct cli_option freeze_options[] = {
    CLI_OPTION("--reason", given.reason),
    CLI_OPTION("--lift", given.is_lifted),
    {0},
};

static int run_freeze(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT",
                            .path = CLI_PATH(REMOTE_PATH "/freeze", args->items[0])};

    if (given.is_lifted) {
        call.method = "DELETE";
        return cli_send_and_say(args->client, &call, "tags of %s follow their registry again",
                                args->items[0]);
    }
    call.body = json_pack("{s:s*}", "reason", given.reason);
    return call.body != NULL
               ? cli_send_and_say(args->client, &call, "tags of %s no longer move", args->items[0])
               : cli_fail(CLI_USAGE, "the reason is not UTF-8");
}

const struct cli_command cli_cached_commands[] = {
    {"remote gone", CLI_KEPT, "list tags that the other registry has deleted",
     "Usage: caisson remote gone NAME [-o json] [CLIENT OPTIONS]\n"
     "\n"
     "The cluster still serves them for the time in `keep.gone`.\n"
     "\n"
     "Example:\n  caisson remote gone hub\n",
     CLI_ACTION(run_gone, ONE_REMOTE)},
    {"remote drop", CLI_KEPT, "remove a digest from a remote, and block it",
     "Usage: caisson remote drop NAME IMAGE@DIGEST [--reason TEXT] [CLIENT OPTIONS]\n"
     "       caisson remote drop NAME IMAGE@DIGEST --allow [CLIENT OPTIONS]\n"
     "       caisson remote drop NAME [CLIENT OPTIONS]\n"
     "\n"
     "No node serves it from any repository of the remote until you unblock it with --allow.\n"
     "Without an image, the command lists the blocked digests. Promoted images are not affected:\n"
     "see caisson quarantine.\n"
     "\n"
     "Example:\n"
     "  caisson remote drop hub library/nginx@sha256:6af7... --reason 'has a backdoor'\n",
     CLI_ACTION(run_drop,
                {1, 2, "name a remote, and a digest: library/nginx@sha256:...", remote_is_name},
                drop_options)},
    {"remote freeze", CLI_KEPT, "stop the tags of a remote from moving",
     "Usage: caisson remote freeze NAME [--reason TEXT] [CLIENT OPTIONS]\n"
     "       caisson remote freeze NAME --lift [CLIENT OPTIONS]\n"
     "\n"
     "Cached tags keep their images, even if the other registry moves them.\n"
     "\n"
     "Example:\n  caisson remote freeze hub --reason 'attack on the official images'\n",
     CLI_ACTION(run_freeze, ONE_REMOTE, freeze_options)},
    {"remote wanted", CLI_KEPT, "list refused pulls from a closed remote",
     "Usage: caisson remote wanted NAME [-o json] [CLIENT OPTIONS]\n"
     "\n"
     "From a remote with `direct: false`, people get images by promotion only. This lists the\n"
     "refused pulls, with the command that promotes the image. Nodes forget them at a restart.\n"
     "\n"
     "Example:\n  caisson remote wanted hub\n",
     CLI_ACTION(run_wanted, ONE_REMOTE)},
    {0},
};
