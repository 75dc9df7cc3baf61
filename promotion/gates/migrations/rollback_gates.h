#ifndef PROMOTION_GATES_MIGRATIONS_ROLLBACK_GATES_H
#define PROMOTION_GATES_MIGRATIONS_ROLLBACK_GATES_H

/* The default gates of a rollback that was requested below LEVEL_12. Logs are applied by this rule,
 * so it must never change. */

struct gate;

/* Must such a rollback pass the gate, if its stage lists no gates for rollbacks? */
bool gate_judged_rollbacks(const struct gate *gate);

#endif
