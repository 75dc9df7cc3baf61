#ifndef NODE_ACCESS_WANTED_H
#define NODE_ACCESS_WANTED_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* Images that people tried to pull from remotes that do not allow direct use (direct: false), as
 * candidates for promotion. Counted by this node alone, in memory: the last WANTED_MAX pairs of
 * image and user. Thread-safe. */

constexpr unsigned WANTED_MAX = 500;
constexpr unsigned WANTED_AGAIN_MS = 10000; /* Clients send several requests for one pull. */

struct wanted;

struct wanted *wanted_open(void);
void wanted_close(struct wanted *wanted);
/* reference: a tag or a digest. now_ms: the log's time. */
void wanted_add(struct wanted *wanted, struct bytes repository, struct bytes reference,
                struct bytes user, uint64_t now_ms);
/* The entries of a remote as an array of {"repository", "reference", "user", "count", "last_ms"}.
 * The caller owns it. */
json_t *wanted_list(struct wanted *wanted, struct bytes remote);
/* Merge another node's array into list: entries for the same image and user are added up. Malformed
 * entries are ignored. */
void wanted_merge(json_t *list, const json_t *others);

#endif
