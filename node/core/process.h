#ifndef NODE_CORE_PROCESS_H
#define NODE_CORE_PROCESS_H

#include "base/error.h"

/* Restart in place: the same program with the same arguments and process id, so that a supervisor
 * does not notice. Files and threads end as at an exit. Returns only after a failure. */
enum error process_reexec(struct reason *why);

#endif
