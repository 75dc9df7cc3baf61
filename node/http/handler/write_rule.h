#ifndef NODE_HTTP_HANDLER_WRITE_RULE_H
#define NODE_HTTP_HANDLER_WRITE_RULE_H

/* Refuses writes early if a repository only accepts promotions, or is read-only. The apply of every
 * command that writes content enforces both (store/catalog/content/rules.c, config/read_only.c);
 * this checks before the body is read, and explains the refusal. */

struct exchange;

/* Returns true if clients may write to the route's {name}. Otherwise the handler must return:
 * either 403 DENIED was answered, or this node first catches up with the log, in which the rule may
 * have ended, and then calls `handler` again. So nothing else may be pending for the exchange. */
bool write_rule_allows(struct exchange *exchange, void (*handler)(struct exchange *exchange));
/* The same for deletions, which are only refused here in read-only mode. */
bool write_rule_lets_change(struct exchange *exchange, void (*handler)(struct exchange *exchange));
/* Answer a command refused with ERROR_PROMOTION_ONLY; text: the reason. The detail has the
 * repository, pipeline and stage, and the command to use instead. */
void write_rule_refuse(struct exchange *exchange, const char *text);

#endif
