#ifndef PROMOTION_EVIDENCE_TIMESTAMP_H
#define PROMOTION_EVIDENCE_TIMESTAMP_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Trusted times of signatures, from RFC 3161 timestamps and transparency logs. */

struct refusal;
struct signature_claim;
struct trust;

constexpr uint64_t CLOCK_SKEW_MS = 5 * 60 * 1000; /* How far a proven time may be in the future. */

/* What the timestamps and log entries of a signature prove. It starts as zeros. */
struct proven {
    size_t n_times;
    uint64_t first_ms, last_ms; /* The earliest and the latest of those times. */
    size_t n_entries;           /* Verified entries, with or without a time. */
    /* The numbers that were skipped because the trust does not list their authority or log. */
    size_t n_unknown_timestamps, n_unknown_entries;
};

void proven_add_time(struct proven *proven, uint64_t at_ms);
/* Verify the claim's timestamps and add them to proven. ERROR_DENIED with the refusal: one cannot
 * be read, is about something else, or names a trusted authority that does not vouch for it. */
enum error timestamp_verify(const struct trust *trust, const struct signature_claim *claim,
                            uint64_t now_ms, struct proven *proven, struct refusal *refusal);

#endif
