#ifndef CLI_DRILL_REPOSITORY_H
#define CLI_DRILL_REPOSITORY_H

#include "base/error.h"

/* Keeps a drill's images out of pipelines: once they are in a promotion-only stage, nobody can
 * delete them. */

struct drill_setup;

/* Asks the first node, and blocks. ERROR_UNSUPPORTED, with what to do: a stage would automatically
 * promote the drill's tags from its repository. ERROR_UNAVAILABLE: the node does not tell. */
enum error drill_repository_check(const struct drill_setup *setup, struct reason *why);

#endif
