#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>

/* `caisson digest`: all places of a digest, and what is known about it. */

/* A signer, or the reason why it does not count. */
static void print_evidence(const json_t *one)
{
    const char *type = cli_text(one, "type"), *signer = cli_text(one, "signer");
    const char *detail = cli_text(one, "detail");

    cli_line("evidence %.19s of pipeline %s: %s%s%s%s%s%s%s", cli_text(one, "evidence"),
             cli_text(one, "pipeline"), type, type[0] != '\0' ? ", " : "", cli_text(one, "state"),
             signer[0] != '\0' ? ", by " : "", signer, detail[0] != '\0' ? ": " : "", detail);
}

/* The job that pushed it. Some issuers leave out some of these claims. */
static void print_origin(const json_t *origin)
{
    static const char *const names[][2] = {{"repository", "from"}, {"ref", "ref"},
                                           {"commit", "commit"},   {"run", "run"},
                                           {"rule", "rule"},       {"person", "started by"}};
    char text[1024] = "";
    size_t used = 0;

    for (size_t i = 0; i < sizeof names / sizeof names[0] && used < sizeof text; i++) {
        const char *value = cli_text(origin, names[i][0]);

        if (value[0] != '\0') {
            used +=
                (size_t)snprintf(text + used, sizeof text - used, ", %s %s", names[i][1], value);
        }
    }
    cli_line("pushed by a job of %s%s", cli_text(origin, "issuer"), text);
}

static void print_reports(const json_t *body)
{
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(body, "origins"), i, one)
    {
        print_origin(one);
    }
    json_array_foreach(json_object_get(body, "evidence"), i, one)
    {
        print_evidence(one);
    }
    json_array_foreach(json_object_get(body, "statuses"), i, one)
    {
        cli_line("check %s: %s, says %s", cli_text(one, "context"), cli_text(one, "state"),
                 cli_text(one, "reporter"));
    }
    json_array_foreach(json_object_get(body, "holds"), i, one)
    {
        cli_line("%s %s by %s: %s", cli_text(one, "kind"), cli_text(one, "id"),
                 cli_text(one, "actor"), cli_text(one, "reason"));
    }
    json_array_foreach(json_object_get(body, "promotions"), i, one)
    {
        cli_line("promotion %s to %s: %s", cli_text(one, "id"), cli_text(one, "to"),
                 cli_text(one, "state"));
    }
}

/* A promotion in another cluster, and its approvers there. */
static void print_followed(const json_t *promotion)
{
    const char *key = cli_text(promotion, "known_key");
    const json_t *one;
    size_t i;

    cli_line("promotion %s to %s at %s on %s, asked for by %s", cli_text(promotion, "promotion"),
             cli_text(promotion, "to"), cli_text(promotion, "remote"),
             cli_text(promotion, "committed"), cli_text(promotion, "requester"));
    json_array_foreach(json_object_get(promotion, "approvals"), i, one)
    {
        const char *comment = cli_text(one, "comment");

        cli_line("    %s by %s%s%s", cli_text(one, "decision"), cli_text(one, "actor"),
                 comment[0] != '\0' ? ": " : "", comment);
    }
    cli_line("    signed with %s%s", key[0] != '\0' ? "the key of " : "an unknown key, ",
             key[0] != '\0' ? key : cli_text(promotion, "key"));
}

static void print_digest(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"}, {"TAG", "tag"}, {"FROM", "from"},
        {"TO", "to", .blank = "now"}, {"BY", "by"},   {0},
    };
    const json_t *promotion;
    size_t i;

    cli_table_list(columns, json_object_get(body, "residence"));
    if (json_is_false(json_object_get(body, "is_complete"))) {
        cli_line("there are too many tags to list all: see caisson tag history");
    }
    print_reports(body);
    json_array_foreach(json_object_get(body, "followed"), i, promotion)
    {
        print_followed(promotion);
    }
}

static int run_digest(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH("/api/v1/digests/%s", args->items[0]), print_digest);
}

const struct cli_command cli_digest_commands[] = {
    {"digest", CLI_KEPT, "show a digest's stages, past and present, and its evidence",
     "Usage: caisson digest DIGEST\n\nExample:\n"
     "  caisson digest sha256:"
     "4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945\n",
     CLI_ACTION(run_digest, ONE_DIGEST)},
    {0},
};
