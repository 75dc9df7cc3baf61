#include "cli/doctor/remotes.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/doctor/findings.h"
#include "cli/remotes/nodes.h"

static void find_failed_nodes(const char *name, const struct remote_nodes *found,
                              struct findings *out)
{
    if (found->has_good) {
        findings_add(out, FINDING_BAD, "remote",
                     "the registry behind %s works for other nodes, but not for %s: %s", name,
                     found->failed, found->trouble);
        findings_fix(out, REMOTE_NODE_ADVICE, found->failed);
    } else {
        findings_add(out, FINDING_BAD, "remote", "the registry behind %s: %s (on %s)", name,
                     found->trouble, found->failed);
        findings_fix(out, "caisson remote test %s/IMAGE shows the failing step.", name);
    }
}

static void find_remote(const char *name, const json_t *state, struct findings *out)
{
    const char *trouble = json_member_string(state, "trouble");
    struct remote_nodes found, earlier;

    remote_nodes_read(json_object_get(state, "failing_nodes"), &earlier);
    remote_nodes_read(json_object_get(state, "nodes"), &found);
    if (found.failed[0] != '\0') {
        find_failed_nodes(name, &found, out);
    } else if (json_is_false(json_object_get(state, "up")) || trouble != NULL) {
        findings_add(out, FINDING_BAD, "remote", "the registry behind %s: %s", name,
                     trouble != NULL ? trouble : "it does not respond");
        findings_fix(out, "caisson remote test %s/IMAGE shows the failing step.", name);
    } else if (earlier.failed[0] != '\0') {
        findings_add(out, FINDING_SOON, "remote",
                     "%s could not use the registry behind %s, so other nodes fetch instead: %s",
                     earlier.failed, name, earlier.trouble);
        findings_fix(out, "caisson remote test %s/IMAGE tests every node again.", name);
    } else if (found.unknown[0] != '\0') {
        findings_add(out, FINDING_GOOD, "remote", "%s: " REMOTE_NODE_UNKNOWN, name, found.unknown);
        findings_mark_skipped(out);
    } else if (!found.has_good && json_object_get(state, "up") == NULL) {
        findings_add(out, FINDING_GOOD, "remote",
                     "%s was not contacted recently; test it with caisson remote test %s/IMAGE",
                     name, name);
        findings_mark_skipped(out);
    } else {
        findings_add(out, FINDING_GOOD, "remote", "%s answers", name);
    }
}

void remotes_find(const json_t *answer, struct findings *out)
{
    json_t *remote;
    size_t i;

    json_array_foreach(json_object_get(answer, "remotes"), i, remote)
    {
        const char *name = cli_text(remote, "name");

        if (json_is_true(json_object_get(remote, "offline"))) {
            findings_add(out, FINDING_GOOD, "remote", "%s is offline, as configured", name);
        } else {
            find_remote(name, json_object_get(remote, "state"), out);
        }
    }
}
