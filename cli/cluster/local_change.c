#include "cli/cluster/local_change.h"

#include "base/error.h"
#include "cli/cli.h"
#include "cli/installed_config.h"
#include "cli/output.h"
#include "cli/preview.h"
#include "cli/report.h"
#include "node/cluster/files.h"
#include "node/cluster/label_json.h"

#include <inttypes.h>

int cli_show_local_dry_run(const char *kind, const char *name, json_t *before_taken,
                           json_t *after_taken)
{
    json_t *changes = json_pack("[{s:s, s:s, s:s, s:o?, s:o}]", "kind", kind, "name", name,
                                "action", before_taken == NULL ? "add" : "change", "before",
                                before_taken, "after", after_taken);

    cli_preview_print(changes);
    json_decref(changes);
    return CLI_OK;
}

static json_t *addresses_of(const struct node_identity *identity)
{
    return json_pack("{s:s, s:s, s:s}", "clients", identity->client_address, "raft",
                     identity->raft_address, "data", identity->data_address);
}

int cli_show_new_node(const struct cluster_files *files)
{
    struct reason why = {""};
    enum error error = files->gives_up ? OK : cluster_files_check_place(files, &why);
    json_t *node;

    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    node = addresses_of(&files->identity);
    json_object_set_new(node, "data_dir", json_string(files->directory));
    json_object_update_new(node, label_change_json(&files->labels));
    return cli_show_local_dry_run("node", files->identity.name, NULL, node);
}

int cli_show_same_node(const char *name, const struct installed_plan *plan)
{
    json_t *changes;

    if (plan->changes_config || plan->changes_certificate) {
        return cli_show_local_dry_run(
            "node", name, json_object(),
            json_pack("{s:s*, s:s*}", "configuration", plan->changes_config ? "(new)" : NULL,
                      "certificate", plan->changes_certificate ? "(new)" : NULL));
    }
    changes = json_array();
    cli_preview_print(changes);
    json_decref(changes);
    return CLI_OK;
}

bool cli_node_print_for_scripts(const struct node_identity *identity, json_t *more_taken)
{
    json_t *node = json_pack("{s:s, s:o, s:s, s:o}", "name", identity->name, "id",
                             json_sprintf("%016" PRIx64, identity->member), "cluster",
                             identity->cluster, "addresses", addresses_of(identity));

    (void)json_object_update_new(node, more_taken);
    if (cli_wants_data()) {
        cli_print_data(node);
    } else if (cli_is_quiet()) {
        cli_line("%s", identity->name);
    }
    json_decref(node);
    return cli_wants_data() || cli_is_quiet();
}
