#ifndef CLI_DRILL_SWITCH_H
#define CLI_DRILL_SWITCH_H

#include "base/error.h"

/* Moves the role of the active site, as `caisson site switch-over` does. Only for the thread of
 * drill_run(). */

struct drill_http;

/* Makes the drill's standby site the active one, and waits until that is complete. The request may
 * have taken effect even after an error, so always call drill_switch_back(). ERROR_CANCELED: a
 * signal arrived. */
enum error drill_switch_to_standby(struct drill_http *http, struct reason *why);
/* Makes the original site the active one again, unless it still is. A signal does not stop this,
 * and gives ERROR_CANCELED afterwards. Any other error says how to finish by hand. */
enum error drill_switch_back(struct drill_http *http, struct reason *why);

#endif
