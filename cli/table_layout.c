#include "cli/table_layout.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "cli/table.h"
#include "cli/width.h"

#include <string.h>

constexpr int GAP = 2;
constexpr int INDENT = 4;
/* No column wraps below this, so that a time or a size stays in one piece. */
constexpr int NARROWEST = 16;
constexpr int HEX_LONG = 32;
constexpr int HEX_SHOWN = 12;
#define ELLIPSIS "\xe2\x80\xa6"

struct column {
    size_t most, least; /* With no cell wrapped; with all wrapped as far as they may be. */
    size_t width, left;
    size_t own_line_above; /* A wider name is printed above its row; 0: none is. */
    bool begins_line;
};

static bool can_break(struct bytes text, size_t at)
{
    return at == text.size || text.data[at] == ' ' || text.data[at - 1] == ',';
}

/* The size of the first word; text is not empty. */
static size_t word_size(struct bytes text)
{
    size_t size = 1;

    while (!can_break(text, size)) {
        size++;
    }
    return size;
}

/* Take the words that fit the width from the start of *rest, and at least one. */
static struct bytes take_line(struct bytes *rest, size_t width)
{
    size_t size = width_cut(*rest, width);
    struct bytes line;

    while (size > 0 && !can_break(*rest, size)) {
        size--;
    }
    if (size == 0 && rest->size > 0) {
        size = word_size(*rest);
    }
    line = bytes_slice(*rest, 0, size);
    while (size < rest->size && rest->data[size] == ' ') {
        size++;
    }
    *rest = bytes_slice(*rest, size, rest->size);
    return line;
}

static size_t larger(size_t a, size_t b)
{
    return a > b ? a : b;
}

static void measure(struct column *column, struct bytes cell)
{
    size_t width = width_of(cell);

    column->most = larger(column->most, width);
    column->least = larger(column->least, width < NARROWEST ? width : NARROWEST);
    while (width > column->least && cell.size > 0) {
        column->least = larger(column->least, width_of(take_line(&cell, 0)));
    }
}

static bool needs_own_line(const struct column *column, const char *cell)
{
    return column->own_line_above > 0 && strchr(cell, ' ') == NULL &&
           width_of(bytes_of_string(cell)) > column->own_line_above;
}

/* If the first column leaves no room for the second, its long cells are not measured. Each of them
 * gets a line of its own, so that one long name does not fold all other rows. */
static void measure_all(struct column *columns, size_t n, char *const *cells, size_t rows,
                        size_t width)
{
    for (size_t i = 0; i < rows * n; i++) {
        measure(&columns[i % n], bytes_of_string(cells[i]));
    }
    if (n == 1 || width == 0 || columns[0].least + GAP + columns[1].least <= width ||
        columns[0].least <= width / 2) {
        return;
    }
    columns[0] = (struct column){.own_line_above = width / 2};
    for (size_t row = 0; row < rows; row++) {
        if (!needs_own_line(columns, cells[row * n])) {
            measure(&columns[0], bytes_of_string(cells[row * n]));
        }
    }
}

/* Place as many of the n columns in one line as it has room for. Returns their number. */
static size_t place_line(struct column *columns, size_t n, size_t left, size_t width)
{
    size_t used = left + columns[0].least, placed = 1;

    while (placed < n && used + GAP + columns[placed].least <= width) {
        used += GAP + columns[placed++].least;
    }
    for (size_t i = 0; i < placed; i++) {
        columns[i].width = columns[i].least;
    }
    /* The narrowest grows first, so that only the widest wrap. */
    for (; used < width; used++) {
        struct column *narrowest = NULL;

        for (struct column *one = columns; one < columns + placed; one++) {
            if (one->width < one->most && (narrowest == NULL || one->width < narrowest->width)) {
                narrowest = one;
            }
        }
        if (narrowest == NULL) {
            break;
        }
        narrowest->width++;
    }
    for (size_t i = 0; i < placed; i++) {
        columns[i].left = left;
        columns[i].begins_line = i == 0;
        left += columns[i].width + GAP;
    }
    return placed;
}

/* Print n cells side by side, in as many lines as they need. */
static void print_cells(FILE *out, const struct column *columns, struct bytes *cells, size_t n)
{
    bool has_more;

    do {
        size_t at = 0;

        has_more = false;
        for (size_t i = 0; i < n; i++) {
            struct bytes line = take_line(&cells[i], columns[i].width);

            if (line.size > 0) {
                fprintf(out, "%*s" BYTES_FMT, (int)(columns[i].left - at), "", BYTES_ARG(line));
                at = columns[i].left + width_of(line);
            }
            has_more = has_more || cells[i].size > 0;
        }
        if (at > 0 || columns[0].left == 0) {
            fputc('\n', out);
        }
    } while (has_more);
}

void table_layout_print(FILE *out, char *const *cells, size_t rows, size_t columns, size_t width)
{
    struct column layout[CLI_COLUMNS_MAX] = {};

    PRE(columns > 0 && columns <= CLI_COLUMNS_MAX);
    measure_all(layout, columns, cells, rows, width);
    for (size_t i = 0; i < columns;) {
        i += place_line(layout + i, columns - i, i > 0 ? INDENT : 0, width > 0 ? width : SIZE_MAX);
    }
    for (size_t row = 0; row < rows; row++) {
        struct bytes texts[CLI_COLUMNS_MAX];

        for (size_t i = 0, first = 0; i < columns; i++) {
            texts[i] = bytes_of_string(cells[row * columns + i]);
            if (needs_own_line(&layout[i], cells[row * columns + i])) {
                fprintf(out, "%s\n", cells[row * columns + i]);
                texts[i] = BYTES_LITERAL("");
            }
            if (i + 1 == columns || layout[i + 1].begins_line) {
                print_cells(out, layout + first, texts + first, i + 1 - first);
                first = i + 1;
            }
        }
    }
}

/* --- shortened cells -------------------------------------------------------------------------- */

bool table_layout_fits(char *const *cells, size_t rows, size_t columns, size_t width)
{
    size_t used = 0;

    for (size_t i = 0; i < columns; i++) {
        size_t most = 0;

        for (size_t row = 0; row < rows; row++) {
            most = larger(most, width_of(bytes_of_string(cells[row * columns + i])));
        }
        used += GAP + most;
    }
    return used <= width + GAP;
}

bool table_layout_shorten_hex(char *cell)
{
    bool has_changed = false;

    while (*cell != '\0') {
        size_t n = strspn(cell, "0123456789abcdef");

        if (n >= HEX_LONG) {
            char *rest = cell + HEX_SHOWN + sizeof ELLIPSIS - 1;

            memcpy(cell + HEX_SHOWN, ELLIPSIS, sizeof ELLIPSIS - 1);
            memmove(rest, cell + n, strlen(cell + n) + 1);
            cell = rest;
            has_changed = true;
        } else {
            cell += larger(n, 1);
        }
    }
    return has_changed;
}

/* --- hidden columns --------------------------------------------------------------------------- */

struct choice {
    struct column columns[CLI_COLUMNS_MAX];
    bool is_hidden[CLI_COLUMNS_MAX];
    size_t n, width;
};

static bool fits(const struct choice *choice, bool may_wrap)
{
    size_t used = 0;

    for (size_t i = 0; i < choice->n; i++) {
        if (!choice->is_hidden[i]) {
            used += GAP + (may_wrap ? choice->columns[i].least : choice->columns[i].most);
        }
    }
    return used <= choice->width + GAP;
}

static void show_if_it_fits(struct choice *choice, size_t i, bool may_wrap)
{
    choice->is_hidden[i] = false;
    choice->is_hidden[i] = !fits(choice, may_wrap);
}

/* Show the hidden columns of this priority again, from left to right, if there is room for them. */
static void show_again(struct choice *choice, const enum column_priority *priorities,
                       enum column_priority priority)
{
    for (size_t i = 0; i < choice->n; i++) {
        if (choice->is_hidden[i] && priorities[i] == priority) {
            show_if_it_fits(choice, i, priority != COLUMN_MINOR);
        }
    }
}

void table_layout_choose(char *const *cells, size_t rows, size_t columns, size_t width,
                         const enum column_priority *priorities, bool *is_hidden)
{
    struct choice choice = {.n = columns, .width = width};
    size_t n_shown = 0, last = columns - 1;

    PRE(columns > 0 && columns <= CLI_COLUMNS_MAX && width > 0);
    measure_all(choice.columns, columns, cells, rows, width);
    for (size_t i = 0; i < columns; i++) {
        choice.is_hidden[i] = priorities[i] == COLUMN_MINOR;
    }
    show_again(&choice, priorities, COLUMN_MINOR);
    memcpy(is_hidden, choice.is_hidden, columns * sizeof *is_hidden);
    if (fits(&choice, true)) {
        return;
    }
    for (size_t i = 0; i < columns; i++) {
        if (!choice.is_hidden[i] && ++n_shown > 2 && priorities[i] != COLUMN_ESSENTIAL) {
            choice.is_hidden[i] = true;
        }
    }
    /* If the rows continue in a second line anyway, hiding more would only lose information. */
    if (!fits(&choice, true)) {
        return;
    }
    /* A last column of sentences is usually the reason or the result, so it gets room first. */
    if (!is_hidden[last] && choice.columns[last].most > choice.columns[last].least) {
        show_if_it_fits(&choice, last, true);
    }
    show_again(&choice, priorities, COLUMN_IMPORTANT);
    show_again(&choice, priorities, COLUMN_NORMAL);
    memcpy(is_hidden, choice.is_hidden, columns * sizeof *is_hidden);
}
