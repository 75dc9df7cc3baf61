#include "cli/doctor/cluster.h"

#include "cli/answers.h"
#include "cli/doctor/findings.h"

#include <string.h>

void overlaps_find(const json_t *answer, struct findings *out)
{
    json_t *overlap;
    size_t i;

    json_array_foreach(json_object_get(answer, "overlaps"), i, overlap)
    {
        const char *kind = cli_text_or(overlap, "kind", "?");

        findings_add(out, FINDING_BAD, "stage",
                     "the %s %s overlaps %s, the promotion-only stage %s of pipeline %s, and does "
                     "not answer for those names%s",
                     kind, cli_text_or(overlap, "name", "?"),
                     cli_text_or(overlap, "repositories", "?"), cli_text_or(overlap, "stage", "?"),
                     cli_text_or(overlap, "pipeline", "?"),
                     strcmp(kind, "remote") == 0 ? "; they take no promotions either" : "");
        findings_fix(out, "Give the stage other repos, or run: %s",
                     cli_text_or(overlap, "remedy", "?"));
    }
}

void shortfalls_report(const json_t *answer, struct findings *out)
{
    json_t *shortfall;
    size_t i;

    json_array_foreach(json_object_get(answer, "shortfalls"), i, shortfall)
    {
        const char *pipeline = cli_text_or(shortfall, "pipeline", "?");

        findings_add(out, FINDING_SOON, "gate", "in pipeline %s, %s cannot pass: %s", pipeline,
                     cli_text_or(shortfall, "what", "?"), cli_text_or(shortfall, "because", "?"));
        findings_fix(
            out,
            "Create the accounts, grant them approve (caisson access grant), or name others: "
            "caisson pipeline show %s",
            pipeline);
    }
}
