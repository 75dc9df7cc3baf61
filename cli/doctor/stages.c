#include "cli/doctor/cluster.h"

#include "cli/answers.h"
#include "cli/doctor/findings.h"
#include "cli/doctor/reserved_names.h"

#include <string.h>

constexpr unsigned SHORTFALLS_SHOWN = 10; /* So that they leave room for other findings. */

void overlaps_find(const json_t *answer, struct findings *out)
{
    json_t *overlap;
    size_t i;

    json_array_foreach(json_object_get(answer, "overlaps"), i, overlap)
    {
        const char *kind = cli_text_or(overlap, "kind", "?");

        findings_add(out, FINDING_BAD, "stage",
                     "the %s %s overlaps %s, the promotion-only stage %s of pipeline %s, and does "
                     "not serve those names%s",
                     kind, cli_text_or(overlap, "name", "?"),
                     cli_text_or(overlap, "repositories", "?"), cli_text_or(overlap, "stage", "?"),
                     cli_text_or(overlap, "pipeline", "?"),
                     strcmp(kind, "remote") == 0 ? "; they do not accept promotions either" : "");
        findings_fix(out, "Assign other repositories to the stage, or run: %s",
                     cli_text_or(overlap, "remedy", "?"));
    }
    reserved_names_find(answer, out);
}

static void outdated_report(const json_t *list, struct findings *out)
{
    size_t n = json_array_size(list);

    for (size_t i = 0; i < n && i < SHORTFALLS_SHOWN; i++) {
        const json_t *gate = json_array_get(list, i);
        const char *pipeline = cli_text_or(gate, "pipeline", "?");

        findings_add(
            out, FINDING_SOON, "gate", "in pipeline %s, %s %s: %s", pipeline,
            cli_text_or(gate, "what", "?"),
            cli_text_or(gate, "effect", "may reject images that passed below feature level 8"),
            cli_text_or(gate, "because", "?"));
        findings_fix(out, "%s. See: caisson pipeline show %s", cli_text_or(gate, "remedy", "?"),
                     pipeline);
    }
    if (n > SHORTFALLS_SHOWN) {
        findings_add(out, FINDING_SOON, "gate", "%zu more gate settings are outdated",
                     n - SHORTFALLS_SHOWN);
        findings_fix(out, "GET /api/v1/access/shortfalls lists them all.");
    }
}

void shortfalls_report(const json_t *answer, struct findings *out)
{
    const json_t *list = json_object_get(answer, "shortfalls");
    size_t n = json_array_size(list);

    outdated_report(json_object_get(answer, "outdated"), out);
    for (size_t i = 0; i < n && i < SHORTFALLS_SHOWN; i++) {
        const json_t *shortfall = json_array_get(list, i);
        const char *pipeline = cli_text_or(shortfall, "pipeline", "?");

        findings_add(out, FINDING_SOON, "gate", "in pipeline %s, %s cannot pass: %s", pipeline,
                     cli_text_or(shortfall, "what", "?"), cli_text_or(shortfall, "because", "?"));
        findings_fix(out,
                     "Create the accounts, grant them the approve permission (caisson access "
                     "grant), or choose other approvers: caisson pipeline show %s",
                     pipeline);
    }
    if (n > SHORTFALLS_SHOWN) {
        findings_add(out, FINDING_SOON, "gate", "%zu more gates or votes cannot pass",
                     n - SHORTFALLS_SHOWN);
        findings_fix(out, "GET /api/v1/access/shortfalls lists them all.");
    }
}
