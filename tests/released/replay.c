/* Prints states of a stopped node for test_replay.py, each as a line with an index of the log and
 * the state hash at that index.
 *
 *   replay log DIRECTORY CLUSTER MEMBER CATALOG   after each entry, applied to the new CATALOG
 *   replay catalog DIRECTORY FILE                 the one that this file of a catalog records */

#include "base/error.h"
#include "node/core/control/catalog_machine.h"
#include "node/core/control/command_tables.h"
#include "raft/consensus.h"
#include "raft/surviving_state.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/table.h"
#include "store/catalog/table_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static uint64_t printed_index;

/* Entries without commands never reach the catalog, and leave its state as it was. */
static void print_states_up_to(struct catalog *catalog, uint64_t index)
{
    char hash[65];

    catalog_publish(catalog);
    catalog_machine(catalog).state_hash(catalog, hash);
    while (printed_index < index) {
        printf("%" PRIu64 " %s\n", ++printed_index, hash);
    }
}

static void print_and_apply(void *catalog, const struct entry *entry, struct buffer *results)
{
    print_states_up_to(catalog, entry->index - 1);
    catalog_machine(catalog).apply(catalog, entry, results);
}

static enum error print_log(struct surviving_state_options options, const char *new_catalog,
                            struct reason *why)
{
    const struct command_row *rows[COMMAND_ROWS_MAX];
    size_t n_rows = command_tables(rows, COMMAND_ROWS_MAX);
    struct surviving_state state;
    struct catalog *catalog;
    enum error error = catalog_open(new_catalog, rows, n_rows, &catalog, why);

    if (error != OK) {
        return error;
    }
    options.machine = catalog_machine(catalog);
    options.machine.apply = print_and_apply;
    error = surviving_state_apply(&options, &state, why);
    if (error == OK && state.damage.text[0] != '\0') {
        error = fail(why, ERROR_CORRUPT, "%s", state.damage.text);
    } else if (error == OK) {
        print_states_up_to(catalog, state.last_index);
    }
    catalog_close(catalog);
    return error;
}

static enum error print_catalog(const char *directory, const char *name, struct reason *why)
{
    struct catalog_txn txn = {};
    struct local_record local;
    struct table_file *file;
    char hash[65];
    enum error error = table_file_open(directory, name, &file, why);

    if (error != OK) {
        return error;
    }
    table_file_begin(file, false, &txn);
    table_file_local(&txn, &local);
    table_file_abort(&txn);
    table_file_close(file);
    state_hash_format(local.hash, hash);
    printf("%" PRIu64 " %s\n", local.applied_index, hash);
    return OK;
}

int main(int argc, char **argv)
{
    struct reason why = {"wrong arguments; see tests/released/replay.c"};
    enum error error = ERROR_INVALID;

    if (argc == 6 && strcmp(argv[1], "log") == 0) {
        const struct surviving_state_options options = {
            .directory = argv[2], .cluster = argv[3], .id = strtoull(argv[4], NULL, 16)};

        error = print_log(options, argv[5], &why);
    } else if (argc == 4 && strcmp(argv[1], "catalog") == 0) {
        error = print_catalog(argv[2], argv[3], &why);
    }
    if (error != OK) {
        fprintf(stderr, "replay: %s\n", why.text);
    }
    return error == OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
