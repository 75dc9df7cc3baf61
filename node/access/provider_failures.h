#ifndef NODE_ACCESS_PROVIDER_FAILURES_H
#define NODE_ACCESS_PROVIDER_FAILURES_H

#include "base/error.h"
#include "node/core/failure_kind.h"

#include <stdint.h>

/* The one place to report that something failed at a directory or an issuer. It writes the log, and
 * keeps a count and the last reason by provider and kind, for /metrics and `caisson doctor`
 * (node/api/access/failures.h). Each node has its own, in memory: access_provider_failures().
 * Thread-safe. A wrong password is not such a failure. */

struct provider_failure {
    uint64_t n;           /* Since the node started. */
    uint64_t at_ms;       /* The wall-clock time of the last failure; 0: there was none. */
    uint64_t over_ms;     /* When it was last seen not to fail so; 0: never. */
    bool is_standing;     /* See provider_failure_stands(). */
    struct reason reason; /* UTF-8, without control characters. */
};

struct provider_failures;

struct provider_failures *provider_failures_open(void);
void provider_failures_close(struct provider_failures *failures);

/* Report a failure. provider: the name of one that exists. The sentence is logged, unless it was
 * within the last minute: it should name the provider, may quote it, and must hold no secret. */
[[gnu::format(printf, 4, 5)]]
void provider_failed(struct provider_failures *failures, const char *provider,
                     enum failure_kind kind, const char *format, ...);
/* Report a login that succeeded, or new settings: earlier failures no longer worry `doctor`. */
void provider_worked(struct provider_failures *failures, const char *provider);
/* Report less: it has answered. That ends only FAILURE_SILENT. */
void provider_answered(struct provider_failures *failures, const char *provider);
/* Keep the last FAILURE_SETUP from being over when something else works, here or at another node,
 * because it concerns only some people. With false, end it. */
void provider_failure_stands(struct provider_failures *failures, const char *provider,
                             bool is_standing);

/* "silent", "setup", "person". */
const char *failure_kind_name(enum failure_kind kind);
/* Visit each provider that was reported, under the lock. */
typedef void (*provider_failures_visit)(void *data, const char *provider,
                                        const struct provider_failure kinds[FAILURE_KINDS]);
void provider_failures_walk(struct provider_failures *failures, provider_failures_visit visit,
                            void *data);

#endif
