#include "node/api/pattern_matches.h"

#include "base/bytes.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned WORK_MAX = 250000; /* Names to read for one request: about 50 ms. */
constexpr unsigned WORK_OF_RIGHTS =
    20; /* A check of rights takes about as long as this many names. */
constexpr unsigned HEADERS_SIZE =
    2048; /* By default, nginx takes 4 KiB for all headers of an answer. */

void pattern_counter_init(struct pattern_counter *counter, const struct exchange *exchange,
                          struct catalog_txn *txn)
{
    *counter = (struct pattern_counter){
        .txn = txn, .sees_all = exchange_may_in(exchange, txn, ACTION_ADMIN, BYTES_NONE)};
    exchange_view_access(exchange, txn, &counter->access);
}

/* False: the limit of work was reached. */
static bool count(struct pattern_counter *counter, struct bytes glob, size_t most, size_t *n)
{
    struct bytes prefix = repository_glob_prefix(glob), name;

    *n = 0;
    REPOSITORY_FOR_EACH_UNDER (name, counter->txn, prefix) {
        if (++counter->work > WORK_MAX) {
            return false;
        }
        if (repository_glob_match(glob, name)) {
            counter->work += counter->sees_all ? 0 : WORK_OF_RIGHTS;
            *n += counter->sees_all || access_view_may(&counter->access, ACTION_PULL, name);
        }
        /* Without a star, only the first name can be equal. */
        if (*n == most || prefix.size == glob.size) {
            break;
        }
    }
    return true;
}

/* People write a folder's name, or one star, for everything below it. False: that wider pattern
 * matches nothing either. */
static bool find_wider(struct pattern_counter *counter, struct bytes glob,
                       char wider[NAME_MAX_SIZE + 1])
{
    const char *more = glob.data[glob.size - 1] == '*' ? "*" : "/**";
    size_t n;

    if (glob.size + strlen(more) > NAME_MAX_SIZE ||
        (glob.size > 1 && memcmp(glob.data + glob.size - 2, "**", 2) == 0)) {
        return false;
    }
    snprintf(wider, NAME_MAX_SIZE + 1, BYTES_FMT "%s", BYTES_ARG(glob), more);
    return count(counter, bytes_of_string(wider), 1, &n) && n > 0;
}

static json_t *note_json(struct bytes glob, json_t *matches_taken, bool is_warning,
                         json_t *message_taken)
{
    return json_pack("{s:o, s:o, s:b, s:o}", "pattern", json_of_text(glob), "matches",
                     matches_taken, "warning", is_warning, "message", message_taken);
}

json_t *pattern_note(struct pattern_counter *counter, struct bytes glob, const char *problem,
                     size_t most)
{
    const char *which = counter->sees_all ? "" : " that you can see";
    char wider[NAME_MAX_SIZE + 1];
    size_t n;

    if (problem != NULL) {
        return note_json(glob, json_integer(0), true, json_of_text(bytes_of_string(problem)));
    }
    if (!count(counter, glob, most, &n)) {
        return note_json(glob, json_null(), false,
                         json_sprintf("the repositories of " BYTES_FMT " were not counted, because "
                                      "that would take too long",
                                      BYTES_ARG(glob)));
    }
    if (n == 0 && find_wider(counter, glob, wider)) {
        return note_json(glob, json_integer(0), true,
                         json_sprintf(BYTES_FMT " now matches no repository%s: did you mean %s?",
                                      BYTES_ARG(glob), which, wider));
    }
    return note_json(glob, json_integer((json_int_t)n), false,
                     json_sprintf(BYTES_FMT " now matches %zu repositor%s%s", BYTES_ARG(glob), n,
                                  n == 1 ? "y" : "ies", which));
}

json_t *pattern_notes(const struct exchange *exchange, struct catalog_txn *txn, json_t *seen)
{
    json_t *warnings = json_array(), *others = json_array(), *problem;
    struct pattern_counter counter;
    const char *glob;

    pattern_counter_init(&counter, exchange, txn);
    json_object_foreach(seen, glob, problem)
    {
        json_t *note =
            pattern_note(&counter, bytes_of_string(glob), json_string_value(problem), SIZE_MAX);

        json_array_append_new(json_is_true(json_object_get(note, "warning")) ? warnings : others,
                              note);
    }
    json_array_extend(warnings, others);
    json_decref(others);
    return warnings;
}

void pattern_notes_set_headers(struct exchange *exchange, const json_t *notes)
{
    size_t n = json_array_size(notes), size = 0;

    for (size_t i = 0; i < n && size <= HEADERS_SIZE; i++) {
        const json_t *note = json_array_get(notes, i);
        char *text = json_dumps(note, JSON_COMPACT | JSON_ENSURE_ASCII);

        size += text != NULL ? sizeof PATTERN_HEADER + strlen(text) : SIZE_MAX / 2;
        if (size <= HEADERS_SIZE) {
            exchange_set_header(exchange, PATTERN_HEADER, "%s", text);
        } else {
            exchange_set_header(exchange, PATTERN_HEADER,
                                "{\"warning\":%s,\"message\":\"%zu more patterns are not shown; "
                                "caisson doctor lists those that match nothing\"}",
                                json_is_true(json_object_get(note, "warning")) ? "true" : "false",
                                n - i);
        }
        free(text);
    }
}
