#include "cli/cluster/status_tls.h"

#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/client.h"
#include "cli/doctor/findings.h"
#include "cli/doctor/member_tls.h"
#include "cli/own_node.h"

#include <stdlib.h>
#include <string.h>

/* Members report only when their certificate for clients expires. NULL means that the member has
 * none, or has not reported yet. */
static const char *expiry_of(const json_t *member)
{
    return json_member_string(json_object_get(member, "certificates"), "clients");
}

/* Different certificates may all be valid for the registry's name, so the check of `doctor`
 * decides. As there, it is left out at a node's own machine, which may trust only that node. */
static void ask_members(const struct cli_client *client, const json_t *cluster,
                        struct findings *out)
{
    struct findings *notes;

    if (own_node_url() != NULL && strcmp(client->server, own_node_url()) == 0) {
        return;
    }
    notes = memory_zero(sizeof *notes);
    member_tls_ask(client, cluster, notes);
    for (size_t i = 0; i < notes->n; i++) {
        if (strcmp(notes->list[i].about, "tls") == 0) {
            findings_add(out, FINDING_SOON, "tls", "%s; run caisson doctor", notes->list[i].what);
        }
    }
    free(notes);
}

void status_tls_find(const struct cli_client *client, const json_t *cluster, struct findings *out)
{
    const json_t *members = json_object_get(cluster, "members"), *member, *first = NULL;
    bool is_one_without = false, is_one_different = false;
    size_t i;

    json_array_foreach(members, i, member)
    {
        first = first == NULL && expiry_of(member) != NULL ? member : first;
    }
    if (first == NULL) {
        return;
    }
    json_array_foreach(members, i, member)
    {
        if (expiry_of(member) != NULL) {
            is_one_different |= strcmp(expiry_of(member), expiry_of(first)) != 0;
        } else if (json_object_get(member, "certificates") != NULL) {
            is_one_without = true;
            findings_add(out, FINDING_SOON, "tls",
                         "%s has no TLS certificate for clients, although %s has one: if clients "
                         "reach it, give it the same certificate",
                         cli_text(member, "name"), cli_text(first, "name"));
        }
    }
    if (is_one_different && !is_one_without) {
        ask_members(client, cluster, out);
    }
}
