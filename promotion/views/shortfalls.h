#ifndef PROMOTION_VIEWS_SHORTFALLS_H
#define PROMOTION_VIEWS_SHORTFALLS_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* Gates and votes of the pipelines in force that cannot pass, because the accounts that they wait
 * for do not exist, or may not approve. For `caisson doctor`, and for the warnings of dry runs. */

struct catalog_txn;

/* [{"pipeline", "what": "the gate 4eyes of stage prod", "because"}]. The caller owns the list. */
json_t *shortfalls_find(struct catalog_txn *txn);
/* The same, with a "remedy", for gates whose settings rely on something that passes only below
 * LEVEL_8. They are also listed below that level, so that people can prepare. Also has
 * the gates at which one of the newest open promotions fails for an incomplete scan result, and
 * those of promotion/pipelines/signer_faults.h and promotion/views/people_findings.h. */
json_t *shortfalls_find_outdated(struct catalog_txn *txn, uint64_t now_ms);
/* The names of the pipelines that refuse the scanner's results if a worker of an earlier version
 * made them. The caller owns the list. */
json_t *shortfalls_find_refusing_old_workers(struct catalog_txn *txn, struct bytes scanner);

/* For catalog_try(): if the command changes accounts or rights, keep the shortfalls of the state
 * after it in the difference. Its work is bounded: with too many accounts it only notes that. */
void shortfalls_note(struct catalog_txn *after, json_t *difference);
/* Appends a sentence to warnings for each of those that the state before does not have. */
void shortfalls_warn(struct catalog_txn *before, const json_t *difference, json_t *warnings);

#endif
