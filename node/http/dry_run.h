#ifndef NODE_HTTP_DRY_RUN_H
#define NODE_HTTP_DRY_RUN_H

#include "base/bytes.h"

#include <jansson.h>

/* Requests to /api/v1/dry-run/REST (docs/decisions/0063-dry-runs.md). They take the route of
 * /api/v1/REST, with its rights, but exchange_propose() only tries their commands. */

struct exchange;

bool exchange_is_dry_run(const struct exchange *exchange);
/* Before a command is proposed: in a dry run, keep the warnings that follow from the command
 * itself, for the answer. */
void dry_run_preview(struct exchange *exchange, struct bytes command);
/* In a dry run, sets the fields of this object in the answer, and adds its "warnings" to the
 * others. The caller keeps its reference. */
void dry_run_add(struct exchange *exchange, json_t *fields);
/* Answer 200 with those changes of a tried command that the caller may see. difference: see
 * struct control_propose; NULL: there was no command. more: the request would go on with further
 * commands. waits_taken: the vote that it would wait for; NULL: none. */
void dry_run_answer(struct exchange *exchange, const json_t *difference, bool more,
                    json_t *waits_taken);
/* Answer that this route has no dry run. */
void dry_run_refuse(struct exchange *exchange);

/* For node/http/dispatch.c: the path to find the route by, which lasts as long as the exchange. */
struct bytes dry_run_strip(struct exchange *exchange, struct bytes path);

#endif
