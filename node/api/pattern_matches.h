#ifndef NODE_API_PATTERN_MATCHES_H
#define NODE_API_PATTERN_MATCHES_H

#include "base/bytes.h"
#include "node/access/decision.h"

#include <jansson.h>
#include <stddef.h>

/* Warnings about patterns that are probably mistakes: they can never match, or they match no
 * repository although a slightly wider one would. Only repositories that the caller may pull from
 * count. This may run on a worker's loop, so the work for one request is limited, and patterns
 * beyond the limit get no warning. */

#define PATTERN_HEADER "X-Pattern"

struct catalog_txn;
struct exchange;

/* Lasts as long as its transaction, and needs no release. */
struct pattern_search {
    bool is_cut; /* The limit of work was reached. */
    /* Private. */
    struct catalog_txn *txn;
    struct access_view access;
    bool sees_all;
    size_t work; /* Done so far, in names that were read. */
};

void pattern_search_init(struct pattern_search *search, const struct exchange *exchange,
                         struct catalog_txn *txn);
/* {"pattern", "matches": 0, "warning": true, "message"}, which the caller owns. NULL: there is
 * nothing to warn of. problem: why the pattern can never match; NULL: it can. */
json_t *pattern_note(struct pattern_search *search, struct bytes glob, const char *problem);

/* A new list with the notes of the patterns that setting_patterns_check() has seen (NULL: none). */
json_t *pattern_notes(const struct exchange *exchange, struct catalog_txn *txn, json_t *seen);
/* Send each of these notes as a PATTERN_HEADER, as far as proxies have room for them. */
void pattern_notes_set_headers(struct exchange *exchange, const json_t *notes);

#endif
