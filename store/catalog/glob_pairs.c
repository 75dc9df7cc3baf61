#include "store/catalog/glob_pairs.h"

#include "base/assert.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"

#include <string.h>

/* The width of the wildcard at i; 0 for a plain character or the end. */
static size_t wildcard_width(struct bytes text, size_t i)
{
    return i >= text.size || text.data[i] != '*'          ? 0
           : i + 1 < text.size && text.data[i + 1] == '*' ? 2
                                                          : 1;
}

/* The pairs of positions in two patterns that a common name can reach. A step advances by at most
 * the width of "**", so row i of the table is kept at i % OVERLAP_ROWS. */
constexpr size_t OVERLAP_ROWS = 3;
typedef bool overlap_row[NAME_MAX_SIZE + 1];

/* Mark the pairs that can be reached from (i, j): a wildcard may end, or match the other pattern's
 * next character. */
static void overlap_step(struct bytes a, struct bytes b, size_t i, size_t j, overlap_row *reached)
{
    size_t wa = wildcard_width(a, i), wb = wildcard_width(b, j);

    if (wa > 0) {
        reached[(i + wa) % OVERLAP_ROWS][j] = true;
    }
    if (wb > 0) {
        reached[i % OVERLAP_ROWS][j + wb] = true;
    }
    if (wa > 0 && wb == 0 && j < b.size && (wa == 2 || b.data[j] != '/')) {
        reached[i % OVERLAP_ROWS][j + 1] = true;
    }
    if (wb > 0 && wa == 0 && i < a.size && (wb == 2 || a.data[i] != '/')) {
        reached[(i + 1) % OVERLAP_ROWS][j] = true;
    }
    if (wa == 0 && wb == 0 && i < a.size && j < b.size && a.data[i] == b.data[j]) {
        reached[(i + 1) % OVERLAP_ROWS][j + 1] = true;
    }
}

bool repository_globs_overlap(struct bytes a, struct bytes b)
{
    overlap_row reached[OVERLAP_ROWS] = {{true}};

    PRE(a.size <= NAME_MAX_SIZE && b.size <= NAME_MAX_SIZE);
    if (!repository_globs_may_meet(a, b)) {
        return false;
    }
    for (size_t i = 0; i <= a.size; i++) {
        const bool *row = reached[i % OVERLAP_ROWS], *end = row + b.size + 1;

        memset(reached[(i + OVERLAP_ROWS - 1) % OVERLAP_ROWS], 0, sizeof reached[0]);
        /* Few pairs are reached, so search for them. */
        for (const bool *at = row; (at = memchr(at, 1, (size_t)(end - at))) != NULL; at++) {
            overlap_step(a, b, i, (size_t)(at - row), reached);
        }
    }
    return reached[a.size % OVERLAP_ROWS][b.size];
}

bool repository_glob_covers(struct bytes outer, struct bytes inner)
{
    /* Whether the part of outer that was read so far covers the first j bytes of inner. */
    bool covered[NAME_MAX_SIZE + 1] = {true};

    PRE(inner.size <= NAME_MAX_SIZE);
    for (size_t i = 0, width; i < outer.size; i += width > 0 ? width : 1) {
        width = wildcard_width(outer, i);
        if (width == 0) {
            for (size_t j = inner.size; j > 0; j--) {
                covered[j] = covered[j - 1] && inner.data[j - 1] == outer.data[i];
            }
            covered[0] = false;
        }
        for (size_t j = 0; width > 0 && j < inner.size; j++) {
            bool may_be_slash = inner.data[j] == '/' || wildcard_width(inner, j) == 2;

            covered[j + 1] |= covered[j] && (width == 2 || !may_be_slash);
        }
    }
    return covered[inner.size];
}
