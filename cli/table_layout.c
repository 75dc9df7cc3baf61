#include "cli/table_layout.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "cli/table.h"
#include "cli/width.h"

#include <stdbool.h>

#define GAP    2
#define INDENT 4
/* No column wraps below this, so that a time or a size stays in one piece. */
#define NARROWEST 16

struct column {
    size_t most, least; /* With no cell wrapped; with all wrapped as far as they may be. */
    size_t width, left;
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
    struct column layout[CLI_COLUMNS_MAX] = {0};

    PRE(columns > 0 && columns <= CLI_COLUMNS_MAX);
    for (size_t i = 0; i < rows * columns; i++) {
        measure(&layout[i % columns], bytes_of_string(cells[i]));
    }
    for (size_t i = 0; i < columns;) {
        i += place_line(layout + i, columns - i, i > 0 ? INDENT : 0, width > 0 ? width : SIZE_MAX);
    }
    for (size_t row = 0; row < rows; row++) {
        struct bytes texts[CLI_COLUMNS_MAX];

        for (size_t i = 0, first = 0; i < columns; i++) {
            texts[i] = bytes_of_string(cells[row * columns + i]);
            if (i + 1 == columns || layout[i + 1].begins_line) {
                print_cells(out, layout + first, texts + first, i + 1 - first);
                first = i + 1;
            }
        }
    }
}
