#ifndef CLI_EVENTS_PAUSED_H
#define CLI_EVENTS_PAUSED_H

#include <stdint.h>

/* After a restore or a recovery that has paused n webhooks: say so, unless n is 0. */
void cli_paused_webhooks_print(int64_t n);

#endif
