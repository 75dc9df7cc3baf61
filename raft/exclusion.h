#ifndef RAFT_EXCLUSION_H
#define RAFT_EXCLUSION_H

#include "base/error.h"

#include <stdint.h>

/* Why a member must not take part in its cluster with the state that it has. The member stores the
 * reason as a file in log/ when it learns it, because a service manager starts it again and again,
 * and the member that told it may be gone by then. A join or a recovery replaces log/, and so ends
 * the exclusion.
 *
 * The functions block. directory is that of struct consensus_options. */

struct consensus;

/* If several are stored, the first one counts. */
enum exclusion : uint8_t {
    EXCLUSION_NONE,
    /* A leader's log contradicts an entry that this member knows as committed. A majority has then
     * lost that entry, and this member may have the only copy. */
    EXCLUSION_CONTRADICTED,
    EXCLUSION_DELETED, /* The cluster has removed it. */
    EXCLUSION_CLONED,  /* Another process runs as this member. */
    /* Its log lacks entries that it had acknowledged, or has again given another state. */
    EXCLUSION_REVERTED,
    /* The last three are provisional: each start examines their causes again, and stops or finds no
     * quorum while a cause lasts. They are stored for the commands that do not start the member. */
    EXCLUSION_DAMAGED, /* Its log cannot be read, or gives another state than the majority's. */
    /* Its cluster has gone on with certificates that it does not trust. A stranger can claim that,
     * so it must not be able to stop a member for good. */
    EXCLUSION_SHUT_OUT,
    /* An unrelated cluster runs at the addresses of the others. It may have the only copy. */
    EXCLUSION_STRANDED,
    EXCLUSION_N,
};

bool exclusion_is_provisional(enum exclusion kind);
/* Returns the stored exclusion. Unless that is EXCLUSION_NONE, finding says what has happened. */
enum exclusion exclusion_read(const char *directory, struct reason *finding);
/* finding is a sentence without advice, or NULL for the usual one of this kind. */
enum error exclusion_store(const char *directory, enum exclusion kind, const char *finding,
                           struct reason *why);
/* Removes a provisional exclusion, if there is one. */
void exclusion_lift(const char *directory, enum exclusion kind);
/* Stores the exclusion, and ends the process with the finding and the owner's advice. */
[[noreturn, gnu::format(printf, 3, 4)]]
void exclusion_stop(const struct consensus *consensus, enum exclusion kind, const char *format,
                    ...);
/* Calls exclusion_stop() for EXCLUSION_CONTRADICTED. */
[[noreturn]] void exclusion_stop_contradicted(const struct consensus *consensus);

#endif
