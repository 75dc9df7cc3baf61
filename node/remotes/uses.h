#ifndef NODE_REMOTES_USES_H
#define NODE_REMOTES_USES_H

#include "base/bytes.h"
#include "base/digest.h"

#include <stdint.h>

/* Records which manifests were pulled from this node since its last report to the log. It reports
 * within seconds if the manifest had not been pulled for long, by anybody, or belongs to a cache;
 * otherwise once an hour for remotes, and twice a day for all others. This keeps the log small,
 * however busy the cluster is. */

struct remotes;
struct uses;
struct worker;

/* A manifest was pulled. Cheap; call from any worker. */
void remote_used(struct worker *worker, struct bytes repository, const struct digest *digest);

/* Manifests of remotes that clients got last, in no particular order: they refer to the blobs that
 * these clients need next. Call from any worker. */
constexpr unsigned REMOTE_LAST = 64;
void remote_last_note(struct worker *worker, const struct digest *digest);
/* algorithm 0: none. */
void remote_last(struct worker *worker, struct digest out[REMOTE_LAST]);

/* --- on the home worker ----------------------------------------------------------------------- */

/* interval_ms: between two reports of the same manifest of a remote; 0: an hour. */
struct uses *uses_open(struct remotes *remotes, uint64_t interval_ms);
void uses_tick(struct uses *uses); /* Call every REMOTES_TICK_MS. */
/* Proposes the oldest pulls now, unless a proposal is pending. A node that stops calls this once.
 */
void uses_report(struct uses *uses);
/* Call when no other thread uses it any more. */
void uses_close(struct uses *uses);

#endif
