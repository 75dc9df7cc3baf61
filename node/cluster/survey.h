#ifndef NODE_CLUSTER_SURVEY_H
#define NODE_CLUSTER_SURVEY_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/cluster/member_calls.h"

/* Before a take-over or a recovery makes a new cluster from one member's log, it asks all members
 * how much they have, whatever their role or site. A running member answers without a quorum:
 *
 *   GET SURVEY_PATH
 *   200 {"hears_leader", "last_term", "last_index"
 *        "plan"                         its pledge to a take-over (node/cluster/take_over_plan.h)
 *        "directory"                    the absolute path of its data directory
 *        "level", "cluster_level"       the feature levels of its program and of its catalog
 *        "free_bytes", "needed_bytes"   see node/cluster/survey_disk.h
 *        "lacks_blob_files"             it has found that some of its blob files are missing
 *        "has_damaged_log"              true if its disk lacks a part of the state in its memory
 *        "obstacle"                     why it could not restart into a new cluster, if so
 *        "members", "process"           their number, and one that tells its processes apart
 *        "addresses"                    the data address of each member, by its id
 *        "client_change_ms"}            see store/catalog/audit/client_change.h; 0 if none
 *
 * All functions but survey_ask() are pure. */

#define SURVEY_PATH "/internal/v1/take-over"

struct member_record;

/* The end of a member's log. */
struct log_end {
    uint64_t term, index;
    uint64_t committed; /* The entries up to this index are known to be committed. It may be 0. */
};

/* Sets the id, the name and the address of a call. */
void survey_address(struct member_call *call, const struct member_record *member);
/* Asks the members at once, with the certificate in the directory, and blocks for at most three
 * seconds. cas is in PEM. Call member_calls_release() at the end. */
void survey_ask(const char *directory, const char *cluster, struct bytes cas,
                struct member_call *members, size_t n);

/* The member must have answered. */
struct log_end survey_log_end(const struct member_call *member);
/* Returns true if `other` may have acknowledged changes that `own` lacks. Unless `before` is 0,
 * only the entries before that index count. It can miss an entry that was in flight when its leader
 * failed, if the leader that committed it later has reached neither of the two logs. */
bool survey_is_newer(const struct log_end *other, const struct log_end *own, uint64_t before);

/* These return NULL if no member that answered fits. Among equals, they return the first
 * whose log is not damaged. */
const struct member_call *survey_find_newest(const struct member_call *members, size_t n);
/* The newest of the members for which survey_is_newer() holds, or of all if own is NULL. */
const struct member_call *survey_find_newer(const struct member_call *members, size_t n,
                                            const struct log_end *own, uint64_t before);
const struct member_call *survey_find_led(const struct member_call *members, size_t n);

/* Like survey_find_newer(), for a recovery of the whole log. Restored machines that have started
 * have later terms than the disk with the latest data, so the time of the last change by a client
 * decides where it differs. own_change_ms is that time for `own`, or 0. */
const struct member_call *survey_find_newer_data(const struct member_call *members, size_t n,
                                                 const struct log_end *own, uint64_t own_change_ms);

/* Writes the sentences that say what `newer` has, and which command keeps it. own_name is the
 * member whose state `own` is. */
void survey_describe_newer(const struct member_call *newer, const char *own_name,
                           const struct log_end *own, uint64_t before, struct reason *out);
/* Turns those sentences into the refusal, and returns ERROR_CONFLICT. */
enum error survey_refuse_newer(const struct reason *description, struct reason *why);

/* Returns ERROR_CONFLICT if the member could not restart with the state of the founder, which may
 * be the member itself. Both must have answered. */
enum error survey_check_ready(const struct member_call *member, const struct member_call *founder,
                              struct reason *why);

#endif
