#include "cli/transfer/pinned.h"

#include "base/grow.h"
#include "base/text/odd_character.h"
#include "cli/transfer/names.h"
#include "store/catalog/name.h"

#include <stdlib.h>
#include <string.h>

/* Take the next word from *rest; empty at the end. */
static struct bytes next_word(struct bytes *rest)
{
    size_t from = 0, to;
    bool is_comment = false;
    struct bytes word;

    for (; from < rest->size; from++) {
        is_comment = rest->data[from] == '#' || (is_comment && rest->data[from] != '\n');
        if (!is_comment && rest->data[from] > ' ') {
            break;
        }
    }
    for (to = from; to < rest->size && rest->data[to] > ' '; to++) {
    }
    word = bytes_slice(*rest, from, to - from);
    *rest = bytes_slice(*rest, to, rest->size);
    return word;
}

/* "docker-pullable://host:5000/team/app:1.4" is "team/app". */
static struct bytes repository_of(struct bytes name)
{
    static const char scheme[] = "docker-pullable://";
    ptrdiff_t colon;

    if (bytes_starts_with(name, BYTES_LITERAL(scheme))) {
        name = bytes_slice(name, strlen(scheme), name.size);
    }
    name = names_without_host(name);
    colon = bytes_find(name, ':');
    return colon < 0 ? name : bytes_slice(name, 0, (size_t)colon);
}

static int by_repository(const void *a, const void *b)
{
    return strcmp(((const struct pinned_image *)a)->repository,
                  ((const struct pinned_image *)b)->repository);
}

static enum error refuse(struct bytes text, struct bytes word, struct reason *why)
{
    size_t at = (size_t)(word.data - text.data);
    struct odd_character odd = odd_character_find(bytes_slice(text, 0, at + word.size), at);
    struct reason what;

    if (odd.kind != ODD_NONE) {
        odd_character_describe(text, odd, &what);
        return fail(why, ERROR_INVALID, "%s", what.text);
    }
    return fail(why, ERROR_INVALID, "'%.*s' is not REPOSITORY@DIGEST",
                (int)(word.size < 200 ? word.size : 200), (const char *)word.data);
}

enum error pinned_parse(struct bytes text, struct pinned *out, struct reason *why)
{
    struct bytes rest = text;
    size_t capacity = 0;

    *out = (struct pinned){};
    for (struct bytes word = next_word(&rest); word.size > 0; word = next_word(&rest)) {
        ptrdiff_t at = bytes_find(word, '@');
        struct bytes repository = repository_of(bytes_slice(word, 0, at < 0 ? 0 : (size_t)at));
        struct digest digest;

        if (!repository_name_is_valid(repository) ||
            digest_parse(bytes_slice(word, (size_t)at + 1, word.size), &digest) != OK) {
            pinned_release(out);
            return refuse(text, word, why);
        }
        out->items = array_grow(out->items, out->n, &capacity, sizeof *out->items);
        out->items[out->n++] = (struct pinned_image){bytes_to_string(repository), digest};
    }
    if (out->n == 0) {
        return fail(why, ERROR_INVALID, "it names no image");
    }
    qsort(out->items, out->n, sizeof out->items[0], by_repository);
    return OK;
}

void pinned_release(struct pinned *pinned)
{
    for (size_t i = 0; i < pinned->n; i++) {
        free(pinned->items[i].repository);
    }
    free(pinned->items);
    *pinned = (struct pinned){};
}

size_t pinned_first(const struct pinned *pinned, const char *repository)
{
    size_t low = 0, high = pinned->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (strcmp(pinned->items[middle].repository, repository) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}
