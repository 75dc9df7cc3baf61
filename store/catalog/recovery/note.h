#ifndef STORE_CATALOG_RECOVERY_NOTE_H
#define STORE_CATALOG_RECOVERY_NOTE_H

#include "base/bytes.h"

#include <jansson.h>

struct command_context;
struct recovery;

/* Write the audit record of a recovery. left: the names of the lost members; takes ownership. */
void recovery_note(const struct command_context *context, const char *old_cluster,
                   const struct recovery *recovery, json_t *left);
/* The record of a cluster that was made from a backup of old_cluster. */
void adoption_note(const struct command_context *context, struct bytes old_cluster);

#endif
