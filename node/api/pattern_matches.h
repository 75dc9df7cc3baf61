#ifndef NODE_API_PATTERN_MATCHES_H
#define NODE_API_PATTERN_MATCHES_H

#include "base/bytes.h"
#include "node/access/decision.h"

#include <jansson.h>
#include <stddef.h>

/* Counts the repositories that patterns match now, among those that the caller may pull from. Only
 * names with a pattern's fixed prefix are read. This may run on a worker's loop, so the work for
 * one request is limited; patterns beyond the limit are reported as not counted. */

#define PATTERN_HEADER "X-Pattern"

struct catalog_txn;
struct exchange;

/* Lasts as long as its transaction, and needs no release. */
struct pattern_counter {
    struct catalog_txn *txn;
    struct access_view access;
    bool sees_all;
    size_t work; /* Done so far, in names that were read. */
};

void pattern_counter_init(struct pattern_counter *counter, const struct exchange *exchange,
                          struct catalog_txn *txn);
/* {"pattern", "matches", "warning", "message"}, which the caller owns. problem: why the pattern can
 * never match; NULL: it can. Counting stops at `most`. "matches" is null if it was not counted.
 * "warning" is true if the pattern is probably a mistake. */
json_t *pattern_note(struct pattern_counter *counter, struct bytes glob, const char *problem,
                     size_t most);

/* A new list with the note of each pattern that setting_patterns_check() has seen (NULL: none).
 * Warnings come first. */
json_t *pattern_notes(const struct exchange *exchange, struct catalog_txn *txn, json_t *seen);
/* Send each of these notes as a PATTERN_HEADER, as far as proxies have room for them. */
void pattern_notes_set_headers(struct exchange *exchange, const json_t *notes);

#endif
