#ifndef NODE_CLUSTER_UNCOMMITTED_H
#define NODE_CLUSTER_UNCOMMITTED_H

#include "raft/consensus.h"

#include <jansson.h>

/* Append the changes of an entry to a list, described for people: {"index", "time", "actor",
 * "command", "object"}. object is the name that the command is about ("dev/web:1.0"), or null.
 * Refused commands changed nothing and are left out. */
void uncommitted_add(json_t *list, const struct entry *entry, const struct buffer *results);
/* The same for an entry that is not applied, so that commands that would be refused are listed too.
 * Commands that only store blobs are left out unless with_content is set. The command "?" stands
 * for one that cannot be decoded. */
void uncommitted_add_unapplied(json_t *list, const struct entry *entry, bool with_content);

#endif
