#include "cli/doctor/services.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/doctor/findings.h"

static bool works_somewhere(const json_t *nodes)
{
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        if (json_member_string(node, "problem") == NULL) {
            return true;
        }
    }
    return false;
}

static void find_one(const json_t *service, struct findings *out)
{
    const json_t *nodes = json_object_get(service, "nodes"), *node;
    const char *kind = cli_text(service, "kind");
    size_t i;

    if (!works_somewhere(nodes)) {
        return;
    }
    json_array_foreach(nodes, i, node)
    {
        const char *problem = json_member_string(node, "problem");

        if (problem != NULL) {
            findings_add(out, FINDING_SOON, "services",
                         "%s cannot use the %s %s, but other nodes can: %s", cli_text(node, "name"),
                         kind, cli_text(service, "name"), problem);
            findings_fix(out, "Compare the configuration, files and network of %s with theirs.",
                         cli_text(node, "name"));
        }
    }
}

void services_find(const json_t *answer, struct findings *out)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(answer, "services"), i, item)
    {
        find_one(item, out);
    }
    json_array_foreach(json_object_get(answer, "unchecked"), i, item)
    {
        findings_add(out, FINDING_SOON, "services",
                     BYTES_FMT
                     " did not report whether it can use webhooks, directories and issuers",
                     BYTES_ARG(json_bytes(item)));
        findings_fix(out, "See its log.");
    }
}
