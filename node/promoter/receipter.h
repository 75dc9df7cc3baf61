#ifndef NODE_PROMOTER_RECEIPTER_H
#define NODE_PROMOTER_RECEIPTER_H

/* The leader's work for stage receipts (promotion/receipts/stage_receipts.h): signs those that are
 * wanted, makes them durable and proposes them, and has those withdrawn that no longer count. */

struct receipter;
struct worker;

struct receipter *receipter_open(struct worker *worker);
/* Look for work; it then goes on by itself until there is none. Call it after changes of the
 * catalog, and now and then. One lookup while no stage has receipts. */
void receipter_wake(struct receipter *receipter);
/* Let the work under way finish, then call closed_cb. */
void receipter_close(struct receipter *receipter, void (*closed_cb)(void *data), void *data);

#endif
