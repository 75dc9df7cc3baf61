#ifndef NODE_PROMOTER_EXCEPTION_NOTICES_H
#define NODE_PROMOTER_EXCEPTION_NOTICES_H

/* The leader's job that proposes exception.notice (promotion/changes/exception_commands.h) when an
 * exception is about to expire or has expired. It keeps no state of its own. */

struct exception_notices;
struct worker;

struct exception_notices *exception_notices_open(struct worker *worker);
/* Waits for a proposal in flight, then frees the job and calls closed_cb. */
void exception_notices_close(struct exception_notices *notices, void (*closed_cb)(void *data),
                             void *data);

#endif
