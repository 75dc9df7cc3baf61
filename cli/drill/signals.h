#ifndef CLI_DRILL_SIGNALS_H
#define CLI_DRILL_SIGNALS_H

#include "base/error.h"

#include <signal.h>
#include <stdint.h>

/* Signals are blocked in all threads of a drill, and taken only where it is safe to stop. */

/* The signals that end a drill: SIGINT, SIGTERM and SIGHUP. */
void drill_signals(sigset_t *out);
/* Wait. Only for the thread of drill_run(). ERROR_CANCELED: one of drill_signals() arrived. */
enum error drill_sleep(uint64_t ms, struct reason *why);

#endif
