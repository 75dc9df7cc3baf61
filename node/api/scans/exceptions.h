#ifndef NODE_API_SCANS_EXCEPTIONS_H
#define NODE_API_SCANS_EXCEPTIONS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* /api/v1/exceptions (store/catalog/scans/exceptions.h). Administrators change exceptions. Auditors
 * see all of them, and other users see those that concern a repository that they may pull from. */
extern const struct route routes_exceptions[];

struct catalog_txn;

extern const struct setting_handler exception_handler;
/* For `caisson config lint`: the errors of exception_put(), without a cluster. */
enum error exception_lint(const json_t *object, struct reason *why);
/* If an exception of a file has expired at now_ms, appends a warning in the form of
 * pattern_note(). */
void exception_note_expiry(const json_t *object, uint64_t now_ms, json_t *notes);
/* The same if its vulnerability has none of the usual forms of an ID. */
void exception_note_id(const json_t *object, struct bytes name, json_t *notes);

/* For approvers: sets "before" and "after" in the object, from the body of an exception.put that
 * waits for their vote. */
void exception_describe_pending(struct catalog_txn *txn, struct bytes body, json_t *object);

#endif
