#include "cli/backup/preview.h"

#include "base/memory.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/choice.h"
#include "cli/backup/contents.h"
#include "cli/backup/restore_point.h"
#include "cli/backup/server.h"
#include "cli/backup/state_inventory.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct preview {
    bool is_without_bucket;
    struct state_inventory inventory;
    size_t n_lacking;
    uint64_t lacking_bytes;
    struct restore_points points;
    size_t n_staying; /* The first ones of the points. */
};

static enum error read_state(struct server *server, struct preview *preview, struct reason *why)
{
    char path[PATH_MAX];
    enum error error;
    int fd;

    snprintf(path, sizeof path, "%s/caisson-state-XXXXXX", cli_scratch_directory());
    fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0) {
        return fail_errno(why, errno, "create a temporary file in %s", cli_scratch_directory());
    }
    unlink(path);
    error = state_inventory_fetch(
        server, fd, preview->is_without_bucket ? CONTENTS_WITHOUT_BUCKET : CONTENTS_ALL,
        &preview->inventory, why);
    close(fd);
    return error;
}

/* A node hands out its state only to a registered backup, so one begins and is given up. */
static enum error read_cluster(const struct cli_client *client, struct preview *preview,
                               struct reason *why)
{
    struct server *server = NULL;
    enum error error = server_open(client, &server, why);

    error = error != OK ? error : read_state(server, preview, why);
    server_close(server, false);
    return error;
}

static enum error compare(struct preview *preview, const struct cli_client *client,
                          const char *place, uint64_t n_kept, struct reason *why)
{
    struct backup_store *store = NULL;
    enum error error = backup_store_open(place, &store, why);

    if (error == OK) {
        error = restore_points_list(store, &preview->points, why);
    } else if (error == ERROR_NOT_FOUND) { /* The first backup creates the directory. */
        error = OK;
    }
    error = error != OK ? error : read_cluster(client, preview, why);
    preview->n_staying = preview->points.n;
    if (error == OK && n_kept > 0) { /* The new backup is one of those that are kept. */
        const struct keep_rule rule = {&preview->inventory.head.lineage, n_kept - 1,
                                       preview->is_without_bucket};

        error = choice_keep(store, &preview->points, &rule, &preview->n_staying, why);
    }
    if (error == OK) {
        size_t *numbers = memory_alloc_array(preview->inventory.contents.n + 1, sizeof *numbers);

        error = contents_lacking(&preview->inventory.contents, store, numbers, &preview->n_lacking,
                                 &preview->lacking_bytes, why);
        free(numbers);
    }
    backup_store_close(store);
    return error;
}

static void print(const struct preview *preview)
{
    const struct contents *contents = &preview->inventory.contents;
    json_t *removed = json_array();

    for (size_t i = preview->n_staying; i < preview->points.n; i++) {
        json_array_append_new(removed, json_string(preview->points.items[i].name));
    }
    if (cli_wants_data()) {
        json_t *body = json_pack("{s:b, s:I, s:I, s:I, s:I, s:O}", "dry_run", true, "blobs",
                                 (json_int_t)contents->n, "bytes", (json_int_t)contents->bytes,
                                 "copied_blobs", (json_int_t)preview->n_lacking, "copied_bytes",
                                 (json_int_t)preview->lacking_bytes, "removed", removed);

        cli_print_data(body);
        json_decref(body);
    } else if (!cli_is_quiet()) {
        cli_line("This would copy %zu of %zu blobs and manifests, %s of %s.", preview->n_lacking,
                 contents->n, CLI_SIZE(preview->lacking_bytes), CLI_SIZE(contents->bytes));
        for (size_t i = 0; i < json_array_size(removed); i++) {
            cli_line("- backup %s", json_string_value(json_array_get(removed, i)));
        }
        cli_line("This was a dry run: nothing was changed.");
    }
    json_decref(removed);
}

int backup_preview(const struct cli_client *client, const char *place, uint64_t n_kept,
                   bool is_without_bucket)
{
    struct preview preview = {.is_without_bucket = is_without_bucket};
    struct reason why = {""};
    enum error error = compare(&preview, client, place, n_kept, &why);

    if (error == OK) {
        print(&preview);
    }
    state_inventory_release(&preview.inventory);
    restore_points_release(&preview.points);
    return error == OK ? CLI_OK : cli_fail_with(error, &why);
}
