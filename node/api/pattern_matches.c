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

void pattern_search_init(struct pattern_search *search, const struct exchange *exchange,
                         struct catalog_txn *txn)
{
    *search = (struct pattern_search){
        .txn = txn, .sees_all = exchange_may_in(exchange, txn, ACTION_ADMIN, BYTES_NONE)};
    exchange_view_access(exchange, txn, &search->access);
}

/* Also false once the search is cut. */
static bool has_match(struct pattern_search *search, struct bytes glob)
{
    struct bytes prefix = repository_glob_prefix(glob), name;

    REPOSITORY_FOR_EACH_UNDER (name, search->txn, prefix) {
        if (++search->work > WORK_MAX) {
            search->is_cut = true;
            return false;
        }
        if (repository_glob_match(glob, name)) {
            if (search->sees_all || access_view_may(&search->access, ACTION_PULL, name)) {
                return true;
            }
            search->work += WORK_OF_RIGHTS;
        }
        if (prefix.size == glob.size) { /* Without a star, only the first name can be equal. */
            break;
        }
    }
    return false;
}

/* People write a folder's name, or one star, for everything below it. False: nothing is wider. */
static bool widen(struct bytes glob, char wider[NAME_MAX_SIZE + 1])
{
    const char *more = glob.data[glob.size - 1] == '*' ? "*" : "/**";

    if (glob.size + strlen(more) > NAME_MAX_SIZE || bytes_ends_with(glob, BYTES_LITERAL("**"))) {
        return false;
    }
    snprintf(wider, NAME_MAX_SIZE + 1, BYTES_FMT "%s", BYTES_ARG(glob), more);
    return true;
}

json_t *pattern_note(struct pattern_search *search, struct bytes glob, const char *problem)
{
    char wider[NAME_MAX_SIZE + 1];
    json_t *message;

    if (problem != NULL) {
        message = json_of_text(bytes_of_string(problem));
    } else if (widen(glob, wider) && !has_match(search, glob) &&
               has_match(search, bytes_of_string(wider))) {
        message = json_sprintf(BYTES_FMT " matches no repository%s: did you mean %s?",
                               BYTES_ARG(glob), search->sees_all ? "" : " that you can see", wider);
    } else {
        return NULL;
    }
    return json_pack("{s:o, s:i, s:b, s:o}", "pattern", json_of_text(glob), "matches", 0, "warning",
                     true, "message", message);
}

json_t *pattern_notes(const struct exchange *exchange, struct catalog_txn *txn, json_t *seen)
{
    json_t *notes = json_array(), *problem;
    struct pattern_search search;
    const char *glob;

    pattern_search_init(&search, exchange, txn);
    json_object_foreach(seen, glob, problem)
    {
        json_t *note = pattern_note(&search, bytes_of_string(glob), json_string_value(problem));

        if (note != NULL) {
            json_array_append_new(notes, note);
        }
    }
    return notes;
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
                                "{\"warning\":true,\"message\":\"%zu more patterns are not shown; "
                                "caisson doctor lists them\"}",
                                n - i);
        }
        free(text);
    }
}
