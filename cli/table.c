#include "cli/table.h"

#include "base/assert.h"
#include "base/controls.h"
#include "base/grow.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/table_layout.h"
#include "cli/terminal.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr int CELL_MAX = 4096; /* Has room for the reason of a gate with its remedy. */

void cli_table_init(struct cli_table *table, size_t columns, const char *const *headings)
{
    PRE(columns > 0 && columns <= CLI_COLUMNS_MAX);
    *table = (struct cli_table){.columns = columns, .has_headings = headings != NULL};
    for (size_t i = 0; headings != NULL && i < columns; i++) {
        cli_table_cell(table, "%s", headings[i]);
    }
}

void cli_table_cell(struct cli_table *table, const char *format, ...)
{
    char text[CELL_MAX];
    va_list args;

    PRE(table->columns > 0);
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    controls_hide(text);
    table->cells = array_grow(table->cells, table->n_cells, &table->capacity, sizeof *table->cells);
    table->cells[table->n_cells++] = memory_string(text);
}

static void release(struct cli_table *table)
{
    for (size_t i = 0; i < table->n_cells; i++) {
        free(table->cells[i]);
    }
    free(table->cells);
    *table = (struct cli_table){};
}

/* --- at a terminal ---------------------------------------------------------------------------- */

/* Is the whole text a time as CLI_TIME() writes it for people? */
static bool is_time(const char *text)
{
    for (const char *form = "0000-00-00 00:00"; *form != '\0'; form++, text++) {
        if (*form == '0' ? !isdigit((unsigned char)*text) : *text != *form) {
            return false;
        }
    }
    return *text == '\0';
}

static void add_zone(char **cell, const char *zone)
{
    size_t size = strlen(*cell), more = strlen(zone) + 1;

    if (strstr(*cell, "UTC") == NULL) {
        *cell = memory_resize(*cell, size + more);
        memcpy(*cell + size, zone, more);
    }
}

static void mark_times(struct cli_table *table)
{
    for (size_t i = 0; i < table->n_cells; i++) {
        if (is_time(table->cells[i])) {
            add_zone(&table->cells[table->has_headings ? i % table->columns : i],
                     table->has_headings ? " (UTC)" : " UTC");
        }
    }
}

static void remove_columns(struct cli_table *table, const bool *is_hidden)
{
    size_t n_cells = 0, n_hidden = 0;

    for (size_t i = 0; i < table->n_cells; i++) {
        if (is_hidden[i % table->columns]) {
            n_hidden += i < table->columns;
            free(table->cells[i]);
        } else {
            table->cells[n_cells++] = table->cells[i];
        }
    }
    table->n_cells = n_cells;
    table->columns -= n_hidden;
}

static void remove_unknown_columns(struct cli_table *table)
{
    bool is_hidden[CLI_COLUMNS_MAX];

    memcpy(is_hidden, table->hides_unknown, sizeof is_hidden);
    for (size_t i = table->columns; i < table->n_cells; i++) {
        is_hidden[i % table->columns] &= strcmp(table->cells[i], "unknown") == 0;
    }
    for (size_t i = 0, n = 0; i < table->columns; i++) {
        if (!is_hidden[i]) {
            table->is_minor[n++] = table->is_minor[i];
        }
    }
    remove_columns(table, is_hidden);
}

/* A heading has the same priority in every table, unless the table marks the column as minor. */
static enum column_priority priority_of(const char *heading)
{
    static const struct {
        const char *heading;
        enum column_priority priority;
    } priorities[] = {
        {"BECOMES", COLUMN_ESSENTIAL}, {"STATE", COLUMN_ESSENTIAL},
        {"IMAGES", COLUMN_ESSENTIAL},  {"DIGEST", COLUMN_IMPORTANT},
        {"RELEASE", COLUMN_IMPORTANT}, {"WAITS FOR", COLUMN_IMPORTANT},
    };

    for (size_t i = 0; i < sizeof priorities / sizeof priorities[0]; i++) {
        if (strcmp(heading, priorities[i].heading) == 0) {
            return priorities[i].priority;
        }
    }
    return COLUMN_NORMAL;
}

/* Returns true if it hides a column that is not minor. */
static bool choose_columns(const struct cli_table *table, size_t rows, size_t width,
                           bool *is_hidden)
{
    enum column_priority priorities[CLI_COLUMNS_MAX] = {};
    bool hides_major = false;

    for (size_t i = 0; i < table->columns; i++) {
        priorities[i] = table->is_minor[i] ? COLUMN_MINOR : priority_of(table->cells[i]);
    }
    table_layout_choose(table->cells, rows, table->columns, width, priorities, is_hidden);
    for (size_t i = 0; i < table->columns; i++) {
        hides_major |= is_hidden[i] && !table->is_minor[i];
    }
    return hides_major;
}

/* Make a table with headings, or its next page, fit the width. Returns a note on what is missing,
 * or NULL. Minor columns are not worth a note each time. */
static const char *fit_to_width(struct cli_table *table, size_t rows, size_t width)
{
    /* These describe the last table with headings, for its further pages. */
    static bool is_hidden[CLI_COLUMNS_MAX], is_too_wide;
    bool is_shortened[CLI_COLUMNS_MAX] = {};
    const char *note = NULL;

    is_too_wide = (is_too_wide && !table->has_headings) ||
                  !table_layout_fits(table->cells, rows, table->columns, width);
    for (size_t i = 0; is_too_wide && i < table->n_cells; i++) {
        is_shortened[i % table->columns] |= table_layout_shorten_hex(table->cells[i]);
    }
    if (table->has_headings && choose_columns(table, rows, width, is_hidden)) {
        note = "Some columns are hidden. Use -o wide to show all.";
    }
    for (size_t i = 0; note == NULL && i < table->columns; i++) {
        if (is_shortened[i] && !is_hidden[i]) {
            note = "Some values are shortened. Use -o wide to show them in full.";
        }
    }
    remove_columns(table, is_hidden);
    return note;
}

static void print_at_terminal(struct cli_table *table, size_t rows, size_t width)
{
    static size_t columns; /* The last table with headings had this many. */
    static bool has_noted;
    bool is_next_page = !table->has_headings && table->columns == columns && columns > 2;
    const char *note = NULL;

    if (table->has_headings && !cli_wants_wide()) {
        remove_unknown_columns(table);
    }
    if (!is_next_page) {
        mark_times(table);
    }
    if (table->has_headings) {
        columns = table->columns;
    }
    if (!cli_wants_wide() && (table->has_headings || is_next_page)) {
        note = fit_to_width(table, rows, width);
    }
    table_layout_print(stdout, table->cells, rows, table->columns, cli_wants_wide() ? 0 : width);
    if (note != NULL && !has_noted) {
        has_noted = true;
        fprintf(stderr, "%s\n", note);
    }
}

void cli_table_print(struct cli_table *table)
{
    size_t rows = table->n_cells / table->columns, first = table->has_headings ? 1 : 0;
    size_t width = terminal_columns(STDOUT_FILENO);

    if (cli_is_quiet()) {
        for (size_t row = first; row < rows; row++) {
            puts(table->cells[row * table->columns]);
        }
    } else if (width > 0 && table->has_headings && rows == 1) {
        fputs("Nothing to list.\n", stderr);
    } else if (width > 0) {
        print_at_terminal(table, rows, width);
    } else {
        table_layout_print(stdout, table->cells, rows, table->columns, 0);
    }
    release(table);
}

/* --- described columns ------------------------------------------------------------------------ */

void cli_table_open(struct cli_table *table, const struct cli_column *columns)
{
    size_t n = 0;

    while (columns[n].heading != NULL) {
        n++;
    }
    cli_table_init(table, n, NULL);
    table->has_headings = true;
    for (size_t i = 0; i < n; i++) {
        cli_table_cell(table, "%s", columns[i].heading);
        table->is_minor[i] = columns[i].is_minor;
        table->hides_unknown[i] = columns[i].hides_unknown;
    }
}

static void add_cell(struct cli_table *table, const struct cli_column *column, const json_t *object)
{
    const json_t *holder = column->in != NULL ? json_object_get(object, column->in) : object;
    const json_t *value = column->key != NULL ? json_object_get(holder, column->key) : holder;
    bool is_absent = column->cell != NULL ? value == NULL || json_is_null(value)
                                          : !json_is_string(value);
    size_t i = table->n_cells;

    if (column->absent != NULL && is_absent) {
        cli_table_cell(table, "%s", column->absent);
    } else if (column->cell != NULL) {
        column->cell(table, value);
    } else {
        cli_table_cell(table, "%s", json_is_string(value) ? json_string_value(value) : "");
    }
    CHECK(table->n_cells == i + 1);
    if (column->blank != NULL && table->cells[i][0] == '\0') {
        free(table->cells[i]);
        table->cells[i] = memory_string(column->blank);
    }
}

void cli_table_row(struct cli_table *table, const struct cli_column *columns, const json_t *object)
{
    for (size_t i = 0; i < table->columns; i++) {
        add_cell(table, &columns[i], object);
    }
}

bool cli_list_has_key(const json_t *list, const char *key)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_object_get(json_array_get(list, i), key) != NULL) {
            return true;
        }
    }
    return false;
}

void cli_table_list(const struct cli_column *columns, const json_t *list)
{
    struct cli_column present[CLI_COLUMNS_MAX + 1] = {};
    struct cli_table table;

    for (size_t i = 0, n = 0; columns[i].heading != NULL; i++) {
        if (!columns[i].is_optional || cli_list_has_key(list, columns[i].key)) {
            CHECK(n < CLI_COLUMNS_MAX);
            present[n++] = columns[i];
        }
    }
    cli_table_open(&table, present);
    for (size_t i = 0; i < json_array_size(list); i++) {
        cli_table_row(&table, present, json_array_get(list, i));
    }
    cli_table_print(&table);
}

/* "Last push:" for "LAST PUSH". Abbreviations stay. */
static void add_label(struct cli_table *table, const char *heading)
{
    static const char abbreviations[] = " CA CVE ID IP OS TLS URL ";
    bool is_capitals = strpbrk(heading, "abcdefghijklmnopqrstuvwxyz") == NULL;
    char *label;

    cli_table_cell(table, "%s:", heading);
    label = table->cells[table->n_cells - 1];
    for (size_t at = 0, size; is_capitals && label[at] != '\0'; at += size + 1) {
        char word[8];

        size = strcspn(label + at, " :");
        snprintf(word, sizeof word, " %.*s ", size < 5 ? (int)size : 5, label + at);
        for (size_t i = at > 0 ? at : 1; i < at + size && !strstr(abbreviations, word); i++) {
            label[i] = (char)tolower((unsigned char)label[i]);
        }
    }
}

void cli_fields_print(const struct cli_column *columns, const json_t *object)
{
    struct cli_table table;

    if (cli_is_quiet()) {
        cli_table_init(&table, 1, NULL);
        add_cell(&table, &columns[0], object);
        cli_table_print(&table);
        return;
    }
    cli_table_init(&table, 2, NULL);
    for (const struct cli_column *column = columns; column->heading != NULL; column++) {
        add_label(&table, column->heading);
        add_cell(&table, column, object);
        if (table.cells[table.n_cells - 1][0] == '\0') {
            free(table.cells[--table.n_cells]);
            free(table.cells[--table.n_cells]);
        }
    }
    cli_table_print(&table);
}

void cli_cell_number(struct cli_table *table, const json_t *value)
{
    cli_table_cell(table, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
}

void cli_cell_yes(struct cli_table *table, const json_t *value)
{
    cli_table_cell(table, "%s", json_is_true(value) ? "yes" : "no");
}

void cli_cell_size(struct cli_table *table, const json_t *value)
{
    cli_table_cell(table, "%s", CLI_SIZE((uint64_t)json_integer_value(value)));
}

void cli_cell_time(struct cli_table *table, const json_t *value)
{
    cli_table_cell(table, "%s", CLI_TIME(cli_time_of(value)));
}

void cli_cell_age(struct cli_table *table, const json_t *value)
{
    cli_table_cell(table, "%s", CLI_AGE(cli_time_of(value)));
}

void cli_cell_seconds(struct cli_table *table, const json_t *value)
{
    cli_table_cell(table, "%s", CLI_DURATION((uint64_t)json_integer_value(value) * 1000));
}

void cli_cell_short(struct cli_table *table, const json_t *value)
{
    cli_table_cell(table, "%.19s", json_is_string(value) ? json_string_value(value) : "");
}

void cli_cell_count(struct cli_table *table, const json_t *value)
{
    cli_table_cell(table, "%zu", json_array_size(value));
}

void cli_cell_list(struct cli_table *table, const json_t *value)
{
    char text[CELL_MAX];

    cli_join(value, ", ", text, sizeof text);
    cli_table_cell(table, "%s", text);
}

void cli_cell_words(struct cli_table *table, const json_t *value)
{
    char text[CELL_MAX];

    cli_join(value, ",", text, sizeof text);
    cli_table_cell(table, "%s", text);
}
