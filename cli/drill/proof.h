#ifndef CLI_DRILL_PROOF_H
#define CLI_DRILL_PROOF_H

#include "base/error.h"
#include "cli/drill/faults.h"

#include <stddef.h>
#include <stdint.h>

/* Decides whether a fault happened, from what the drill saw of the cluster. A hook's exit code
 * proves nothing. Pure. */

enum drill_sign {
    DRILL_SIGN_RESTARTED, /* Its process is younger than the fault. */
    DRILL_SIGN_DISK_FULL, /* Its free space is at or below its mark. */
    DRILL_SIGN_DISK_BAD,  /* /readyz fails, and its health names a bad disk. */
    DRILL_SIGN_AWAY,      /* Two requests in a row got no view of the cluster. */
    DRILL_SIGN_UNREADY,   /* /readyz fails. */
    DRILL_SIGN_N
};

/* When each thing was first seen after the fault began, in microseconds since the drill's start.
 * 0: never. */
struct drill_sightings {
    uint64_t signs_us[DRILL_SIGN_N]; /* At the node that was to be broken. */
    uint64_t elected_us;             /* Another node led. */
    /* These two are the last times, not the first. */
    uint64_t answered_us; /* An answer of the node arrived. */
    uint64_t silent_us;   /* A request began that it did not answer. */
};

struct drill_proof {
    const char *seen; /* Static: "away", "restarted", ...; NULL: the fault was not observed. */
    uint64_t seen_us;
};

/* True if the other voters are a majority, and must serve while the leader is broken. */
bool drill_others_must_serve(size_t n_voters);
/* node: its name, for the message. ERROR_IO: the fault was not observed; why says what to check,
 * and out->seen is NULL. */
enum error drill_prove(enum drill_fault fault, const struct drill_sightings *sightings,
                       size_t n_voters, const char *node, struct drill_proof *out,
                       struct reason *why);
/* True if the node gave no answer from from_us on, and was still silent when asked after to_us. */
bool drill_stayed_away(const struct drill_sightings *sightings, uint64_t from_us, uint64_t to_us);

#endif
