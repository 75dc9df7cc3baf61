#include "cli/cluster/lost_changes.h"

#include "base/json.h"
#include "base/text/shell_word.h"
#include "cli/answers.h"
#include "cli/audit/audit.h"
#include "cli/change.h"
#include "cli/client.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

#define PATH "/api/v1/lost-changes"

/* --- the lists -------------------------------------------------------------------------------- */

static void name_cell(struct cli_table *table, const json_t *image)
{
    const char *tag = cli_text(image, "tag");

    cli_table_cell(table, "%s%s%s", cli_text(image, "repository"), tag[0] != '\0' ? ":" : "", tag);
}

static void here_cell(struct cli_table *table, const json_t *image)
{
    const char *here = json_member_string(image, "here");

    if (here == NULL) {
        cli_table_cell(table, "missing");
    } else if (strcmp(here, cli_text(image, "digest")) == 0) {
        cli_table_cell(table, "present");
    } else {
        cli_table_cell(table, "ANOTHER IMAGE: %.19s", here);
    }
}

static void print_images(const json_t *images)
{
    bool is_marked = json_object_get(json_array_get(images, 0), "here") != NULL;
    const struct cli_column columns[] = {{"IMAGE", .cell = name_cell},
                                         {"DIGEST", "digest"},
                                         {is_marked ? "IN THIS CLUSTER" : NULL, .cell = here_cell},
                                         {}};

    cli_table_list(columns, images);
}

static void print_list(const json_t *report, const char *key, const char *heading,
                       void (*print)(const json_t *list))
{
    const json_t *list = json_object_get(report, key);
    int64_t n = (int64_t)json_array_size(list);
    int64_t total = json_member_int(json_object_get(report, "counts"), key, n);

    if (total > 0) {
        cli_line("%s", "");
        cli_line("%s", heading);
    }
    if (n > 0) {
        print(list);
    }
    if (total > n) {
        cli_line("The other %lld are only in the whole report.", (long long)(total - n));
    }
}

void lost_changes_print_lists(const json_t *report)
{
    print_list(report, "audit",
               "These changes were made only in the old cluster. Repeat those that still matter:",
               cli_audit_print);
    print_list(report, "tags", "These tags were set only in the old cluster:", print_images);
    print_list(report, "images",
               "These images and attachments without a tag were pushed only to the old cluster:",
               print_images);
}

/* --- `site show` ------------------------------------------------------------------------------ */

int lost_changes_fetch(const struct cli_client *client, json_t *site)
{
    struct cli_reply reply;
    int code;

    if (!json_is_true(json_object_get(site, "has_lost_changes"))) {
        return CLI_OK;
    }
    code = cli_request(client, &(struct cli_call){.method = "GET", .path = PATH}, &reply);
    if (code == CLI_OK && (reply.status == 401 || reply.status == 403)) {
        cli_note("this cluster may lack changes of the cluster that it took over from, which only "
                 "an administrator can see");
    } else if (code == CLI_OK && reply.status == 503) {
        cli_note("this cluster may lack changes of the cluster that it took over from, which this "
                 "node cannot show without a quorum");
    } else if (code == CLI_OK) {
        code = cli_reply_check(&reply);
        if (code == CLI_OK) {
            json_object_set(site, "lost_changes", json_object_get(reply.body, "reports"));
        }
    }
    cli_reply_release(&reply);
    return code;
}

/* The first node has the longest log, so its import is enough unless it lacks files. */
static void print_imports(const json_t *nodes)
{
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        int64_t n_missing = json_member_int(node, "missing_files", 0);

        if (json_member_int(node, "importable", 0) > 0) {
            cli_line("To import the images, run this on %s: caisson image import %s",
                     cli_text(node, "node"), cli_text(node, "layout"));
        }
        if (n_missing == 0) {
            return;
        }
        cli_line(
            "%s lacks %lld of their files. An image that needs one arrives only if this cluster "
            "or another old node has it.",
            cli_text(node, "node"), (long long)n_missing);
    }
}

static void print_report(const json_t *report)
{
    const json_t *nodes = json_object_get(report, "nodes");
    const char *name = cli_text(report, "node");

    cli_line("%s", "");
    if (json_object_get(report, "counts") == NULL) {
        cli_line("WARNING: %s", cli_text(report, "warning"));
        return;
    }
    cli_line("The report of %s of the old cluster follows. All of it is in %s on that node.", name,
             cli_text(json_array_get(nodes, 0), "file"));
    for (size_t i = 1; i < json_array_size(nodes); i++) {
        cli_line("It includes what %s has reported.", cli_text(json_array_get(nodes, i), "node"));
    }
    if (strcmp(cli_text(report, "state"), "damaged") == 0) {
        cli_line("The log of %s is damaged, so there may have been more changes.", name);
    }
    lost_changes_print_lists(report);
    cli_line("%s", "");
    print_imports(nodes);
    cli_line("When you have dealt with these changes, run: caisson site forget %s", name);
}

void lost_changes_print(const json_t *site)
{
    const json_t *reports = json_object_get(site, "lost_changes");

    for (size_t i = 0; i < json_array_size(reports); i++) {
        print_report(json_array_get(reports, i));
    }
}

/* --- `site forget` ---------------------------------------------------------------------------- */

/* Returns the report that includes the node, or NULL. */
static const json_t *find_report(const json_t *reports, const char *name)
{
    for (size_t i = 0; i < json_array_size(reports); i++) {
        const json_t *nodes = json_object_get(json_array_get(reports, i), "nodes");

        for (size_t k = 0; k < json_array_size(nodes); k++) {
            if (strcmp(cli_text(json_array_get(nodes, k), "node"), name) == 0) {
                return json_array_get(reports, i);
            }
        }
    }
    return NULL;
}

static json_t *layout_notes(const json_t *nodes)
{
    json_t *notes = json_array();
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        if (json_member_string(node, "layout") != NULL) {
            json_array_append_new(
                notes, json_sprintf("%s keeps the old cluster's last images. To give them up, run "
                                    "this there: rm -r %s",
                                    cli_text(node, "node"), SHELL_WORD(cli_text(node, "layout"))));
        }
    }
    return notes;
}

static int forget(const struct cli_args *args, const char *name, const json_t *report)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/unfenced/%s", name)};

    if (report == NULL) {
        return cli_change(
            args, &(struct cli_change){
                      .call = call,
                      .name = name,
                      .done = CLI_TEXT_OF("The cluster no longer tries to fence %s.", name),
                      .question = CLI_TEXT_OF("Stop trying to fence %s? If it ever starts again, "
                                              "it may serve old data.",
                                              name)});
    }
    return cli_change(
        args, &(struct cli_change){
                  .call = call,
                  .name = name,
                  .warnings = layout_notes(json_object_get(report, "nodes")),
                  .done = CLI_TEXT_OF("The cluster no longer warns of the changes of %s.", name),
                  .question = CLI_TEXT_OF("Forget the changes of %s? Revocations and quarantines "
                                          "that you have not repeated stay undone.",
                                          name)});
}

int lost_changes_forget(const struct cli_args *args)
{
    const char *name = args->items[0];
    json_t *body;
    int code = cli_fetch(args->client, &(struct cli_call){.method = "GET", .path = PATH}, &body);

    if (code == CLI_OK) {
        code = forget(args, name, find_report(json_object_get(body, "reports"), name));
    }
    json_decref(body);
    return code;
}
