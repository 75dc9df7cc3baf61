#include "base/nearest.h"

#include <stddef.h>
#include <string.h>

constexpr int LONGEST = 40; /* Longer names are not compared. */

static char plain(char c)
{
    return (char)(c == '-' ? '_' : c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Edit distance: letters inserted, deleted, replaced, or swapped with the next one. */
static size_t distance(const char *a, const char *b)
{
    size_t rows[3][LONGEST + 1], size = strlen(b), i, k;

    for (k = 0; k <= size; k++) {
        rows[0][k] = k;
    }
    for (i = 1; a[i - 1] != '\0'; i++) {
        const size_t *before = rows[(i - 1) % 3], *earlier = rows[(i + 1) % 3];
        size_t *row = rows[i % 3];

        row[0] = i;
        for (k = 1; k <= size; k++) {
            row[k] = least(least(before[k], row[k - 1]) + 1,
                           before[k - 1] + (plain(a[i - 1]) != plain(b[k - 1])));
            if (i > 1 && k > 1 && plain(a[i - 1]) == plain(b[k - 2]) &&
                plain(a[i - 2]) == plain(b[k - 1])) {
                row[k] = least(row[k], earlier[k - 2] + 1);
            }
        }
    }
    return rows[(i - 1) % 3][size];
}

/* "ttl" is near ttl_ms, however long the rest is. */
static bool is_start(const char *name, const char *known)
{
    size_t size = least(strlen(name), strlen(known));

    return size >= 3 && strncmp(name, known, size) == 0;
}

bool name_is_listed(const char *name, const char *const *names)
{
    for (; names != NULL && *names != NULL; names++) {
        if (strcmp(*names, name) == 0) {
            return true;
        }
    }
    return false;
}

const char *nearest_name(const char *name, const char *const *names, const char *const *others)
{
    const char *const *const lists[] = {names, others};
    size_t size = strlen(name), best = LONGEST, i;
    const char *found = NULL;

    for (i = 0; i < 2 && size <= LONGEST; i++) {
        for (const char *const *known = lists[i]; known != NULL && *known != NULL; known++) {
            size_t now = strlen(*known) <= LONGEST ? distance(name, *known) : LONGEST;

            if (strcmp(name, *known) != 0 && now < best &&
                (now <= (size + 2) / 3 || is_start(name, *known))) {
                best = now;
                found = *known;
            }
        }
    }
    return found;
}

bool name_is_misspelled(const char *name, const char *const *names)
{
    if (name_is_listed(name, names)) {
        return false;
    }
    for (; *names != NULL; names++) {
        size_t size = strlen(*names);

        if (size >= 4 && size <= LONGEST && distance(name, *names) <= 1) {
            return true;
        }
    }
    return false;
}
