/* A file of SQLite with one page, as in its "Database File Format". Views without rows stand for
 * Trivy's two tables, since tables would need pages of their own. */

#include "cli/scans/empty_java_index.h"

#include "base/assert.h"

#include <stdio.h>
#include <string.h>

constexpr int PAGE_HEADER = 100; /* It follows the header of the file. */
constexpr int TABLE_LEAF = 13;

static void put_u16(uint8_t *at, size_t value)
{
    at[0] = (uint8_t)(value >> 8);
    at[1] = (uint8_t)value;
}

/* The serial type of a text. */
static size_t text_type(size_t size)
{
    return 13 + 2 * size;
}

/* Put a row of sqlite_schema before the offset `end`, and return its offset. The columns are type,
 * name, tbl_name, rootpage and sql. */
static size_t put_view(uint8_t *page, size_t end, uint8_t row, const char *name,
                       const char *columns, const char *zeros)
{
    char values[128];
    size_t n = (size_t)snprintf(values, sizeof values,
                                "view%s%sCREATE VIEW %s(%s) AS SELECT %s WHERE 0", name, name, name,
                                columns, zeros);
    size_t of_sql = text_type(n - strlen("view") - 2 * strlen(name));
    const uint8_t of_name = (uint8_t)text_type(strlen(name)), zero = 8;
    const uint8_t types[] = {7,
                             (uint8_t)text_type(strlen("view")),
                             of_name,
                             of_name,
                             zero,
                             (uint8_t)(0x80 | of_sql >> 7),
                             (uint8_t)(of_sql & 0x7f)};
    size_t size = sizeof types + n, start = end - 2 - size;

    CHECK(size < 128); /* So that it takes one byte. */
    page[start] = (uint8_t)size;
    page[start + 1] = row;
    memcpy(page + start + 2, types, sizeof types);
    memcpy(page + start + 2 + sizeof types, values, n);
    put_u16(page + PAGE_HEADER + 8 + 2 * (size_t)(row - 1), start);
    return start;
}

void empty_java_index(uint8_t out[EMPTY_JAVA_INDEX_SIZE])
{
    /* The versions for writing and reading, no reserved bytes, and three fixed fractions. */
    static const uint8_t format[] = {1, 1, 0, 64, 32, 32};
    size_t start = EMPTY_JAVA_INDEX_SIZE;

    memset(out, 0, EMPTY_JAVA_INDEX_SIZE);
    memcpy(out, "SQLite format 3", sizeof "SQLite format 3");
    put_u16(out + 16, EMPTY_JAVA_INDEX_SIZE);
    memcpy(out + 18, format, sizeof format);
    out[31] = 1; /* The number of pages. */
    out[47] = 4; /* The format of the schema. */
    out[59] = 1; /* UTF-8. */
    start = put_view(out, start, 1, "artifacts", "id,group_id,artifact_id", "0,0,0");
    start = put_view(out, start, 2, "indices", "artifact_id,version,sha1,archive_type", "0,0,0,0");
    out[PAGE_HEADER] = TABLE_LEAF;
    put_u16(out + PAGE_HEADER + 3, 2); /* The number of rows. */
    put_u16(out + PAGE_HEADER + 5, start);
}
