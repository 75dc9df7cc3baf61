#include "node/http/hidden_names.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/http/exchange.h"
#include "node/http/private.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/name.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static const struct request_name *find(const struct exchange *exchange, struct bytes repository)
{
    const struct request_name *found = NULL;

    for (const struct request_name *name = exchange->names; name != NULL; name = name->next) {
        if (bytes_equal_string(repository, name->resolution.repository)) {
            found = name; /* The last one is the route's, or else the first that was resolved. */
        }
    }
    return found;
}

struct bytes exchange_name_used(const struct exchange *exchange, struct bytes repository)
{
    const struct request_name *name = find(exchange, repository);

    /* A mirror's clients leave out the remote, which is no secret, but is needed for grants. */
    return name != NULL && !exchange->is_mirror && !exchange->shows_repository
               ? bytes_of_string(name->used)
               : repository;
}

/* The length of the name at the start of the text, without the full stop of a sentence. */
static size_t name_length(const char *text)
{
    size_t n = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789._-/");

    while (n > 0 && !isalnum((unsigned char)text[n - 1])) {
        n--;
    }
    return n;
}

/* The caller releases out. */
static void hide(const struct exchange *exchange, const char *text, struct buffer *out)
{
    buffer_init(out, (strlen(text) + 1) * NAME_MAX_SIZE);
    while (*text != '\0') {
        size_t n = name_length(text);
        struct bytes word = bytes_of(text, n > 0 ? n : 1);

        buffer_append(out, exchange_name_used(exchange, word));
        text += word.size;
    }
}

void names_hide(const struct exchange *exchange, char *text, size_t size)
{
    struct buffer hidden;

    hide(exchange, text, &hidden);
    snprintf(text, size, "%s", buffer_string(&hidden));
    buffer_release(&hidden);
}

void names_hide_in(const struct exchange *exchange, json_t *object)
{
    struct buffer hidden;
    const char *key;
    json_t *value;

    json_object_foreach(object, key, value)
    {
        if (json_is_string(value)) {
            hide(exchange, json_string_value(value), &hidden);
            (void)json_string_set(value, buffer_string(&hidden));
            buffer_release(&hidden);
        }
    }
}

bool exchange_may_know(const struct exchange *exchange, struct bytes repository)
{
    return bytes_equal(exchange_name_used(exchange, repository), repository) ||
           exchange_may(exchange, ACTION_PULL, repository) ||
           exchange_may(exchange, ACTION_ADMIN, BYTES_NONE);
}

enum error names_hide_owner(const struct exchange *exchange, struct bytes repository,
                            enum error error, struct reason *why)
{
    const struct request_name *name = find(exchange, repository);

    if (error != ERROR_DENIED || name == NULL || name->resolution.virtual_state == VIRTUAL_NONE) {
        return error;
    }
    return fail(why, ERROR_REPOSITORY_UNKNOWN, "there is no %s that you may pull", name->used);
}
