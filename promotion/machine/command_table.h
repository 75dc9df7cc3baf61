#ifndef PROMOTION_MACHINE_COMMAND_TABLE_H
#define PROMOTION_MACHINE_COMMAND_TABLE_H

#include "store/catalog/command.h"

/* The rows of promotion/'s commands, for catalog_open(). They name functions of all other folders
 * of promotion/, so none of those may include this file. */

extern const struct command_row promotion_commands[];
extern const size_t promotion_commands_n;

#endif
