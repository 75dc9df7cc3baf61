#include "node/core/control/level_file.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/log.h"
#include "node/core/control/command_tables.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

#include <limits.h>
#include <stdio.h>

#define LEVEL_FILE "level"
constexpr int TEXT_MAX = 16;

unsigned program_level(void)
{
    const struct command_row *rows[COMMAND_ROWS_MAX];

    return level_of_rows(rows, command_tables(rows, COMMAND_ROWS_MAX));
}

/* 0: the file is missing or damaged. */
static uint64_t read_level(const char *data_dir)
{
    struct buffer text;
    uint64_t level = 0;

    if (durable_read(data_dir, "meta/" LEVEL_FILE, TEXT_MAX, &text, NULL) != OK || text.size == 0 ||
        bytes_to_uint(bytes_slice(buffer_view(&text), 0, text.size - 1), &level) != OK) {
        level = 0;
    }
    buffer_release(&text);
    return level;
}

void level_file_update(const char *data_dir, struct catalog *catalog, unsigned *known)
{
    char directory[PATH_MAX], text[TEXT_MAX];
    struct catalog_txn txn;
    struct reason why;
    unsigned level;

    catalog_read(catalog, &txn);
    level = catalog_level(&txn);
    catalog_read_end(&txn);
    if (level <= *known || level < LEVEL_FLOOR) {
        return;
    }
    *known = level;
    snprintf(directory, sizeof directory, "%s/meta", data_dir);
    snprintf(text, sizeof text, "%u\n", level);
    if (read_level(data_dir) < level &&
        durable_write(directory, LEVEL_FILE, 0600, bytes_of_string(text), &why) != OK) {
        LOG_WARN("until the next start, `caisson serve --check` cannot detect a late downgrade: %s",
                 why.text);
    }
}

enum error level_file_check(const char *data_dir, struct reason *why)
{
    uint64_t level = read_level(data_dir);

    return level <= program_level()
               ? OK
               : fail(why, ERROR_UNSUPPORTED,
                      "the cluster is at feature level %llu, but this version supports only level "
                      "%u, so a downgrade is no longer possible: install the newer version again",
                      (unsigned long long)level, program_level());
}

bool level_file_has_floor(const char *data_dir)
{
    return read_level(data_dir) >= LEVEL_FLOOR;
}
