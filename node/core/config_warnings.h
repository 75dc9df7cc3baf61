#ifndef NODE_CORE_CONFIG_WARNINGS_H
#define NODE_CORE_CONFIG_WARNINGS_H

struct config;

/* Finds settings that are valid but make a node useless, since it would refuse all uploads, or
 * never finish its work. Calls tell with a sentence for each. The node still runs with them. */
void config_warnings(const struct config *config, void (*tell)(void *data, const char *sentence),
                     void *data);

#endif
