#ifndef PROMOTION_GATES_WEBHOOK_H
#define PROMOTION_GATES_WEBHOOK_H

#include <stdint.h>

/* The settings of a gate of type "webhook". */

struct webhook_settings {
    const char *url, *secret; /* secret: the name of the secret in the nodes' configuration. */
    uint64_t timeout_ms;      /* For one attempt. */
    uint64_t retries, backoff_ms;
    bool is_callback;     /* The system answers later, with a request of its own. */
    uint64_t deadline_ms; /* Time limit for that request. */
    uint64_t cache_ms;    /* An answer counts this long; 0: as long as the plan. */
};

#endif
