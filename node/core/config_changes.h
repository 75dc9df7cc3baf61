#ifndef NODE_CORE_CONFIG_CHANGES_H
#define NODE_CORE_CONFIG_CHANGES_H

/* Compares two configurations, and determines which changes a running node can apply. */

struct config;

/* Call tell for each key of the file whose value differs. is_live: a running node can use the new
 * value. */
void config_compare(const struct config *running, const struct config *fresh,
                    void (*tell)(void *data, const char *key, bool is_live), void *data);
/* Copy the values of all live keys. */
void config_take_live(struct config *running, const struct config *fresh);

#endif
