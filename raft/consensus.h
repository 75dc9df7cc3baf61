#ifndef RAFT_CONSENSUS_H
#define RAFT_CONSENSUS_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "raft/disk/numbers.h"
#include "raft/exclusion.h"

#include <uv.h>

/* A replicated log that drives a state machine (struct machine). This is the public header of
 * raft/, together with raft/surviving_state.h, which is for a member that is not running. Code
 * outside raft/ does not use libraft.
 *
 * Call all functions on the loop given in the options (the control thread), unless their comment
 * allows any thread. A separate thread writes and syncs the log. A failed write or sync stops
 * the process with fail_stop(), because a node that cannot rely on its log must not vote. */

struct consensus;
struct disk_watch;
struct tls_context;

/* --- the machine that the log drives --------------------------------------------------------- */

/* A machine remembers the ids of at least this many recent commands. For a repeated command, it
 * returns the original result. */
constexpr unsigned COMMANDS_REMEMBERED = 65536;
constexpr unsigned COMMAND_SIZE_MAX = 512 * 1024;
constexpr unsigned RESULT_SIZE_MAX = 256 * 1024;

/* A log entry contains the commands that were proposed in the same loop iteration. time_ms is
 * the cluster's time at the proposal (raft/log_clock.h). The machine makes it monotonic. */
struct entry {
    uint64_t index;
    uint64_t term;
    uint64_t time_ms;
    const struct bytes *commands;
    size_t n;
    /* True if another entry or a call of publish() follows before any reader needs this entry.
     * Until then, the machine may hide the entry from its readers and report the older
     * applied_index(). */
    bool is_followed;
};

struct machine {
    void *data;
    /* Returns the index of the last entry in the machine's state. Entries up to that index are
     * not applied again. After a clean stop, the index may be ahead of the log's replay. */
    uint64_t (*applied_index)(void *data);
    /* Applies all commands of an entry, and appends the result of command i to results[i], which
     * is initialized with the limit RESULT_SIZE_MAX. This cannot fail, because a rejected
     * command also has a result. */
    void (*apply)(void *data, const struct entry *entry, struct buffer *results);
    /* Makes the hidden entries visible to readers. If this is NULL, is_followed is set only when
     * another entry is applied before anything else runs. */
    void (*publish)(void *data);
    /* Returns the weight of a command, which is the size in bytes of an ordinary command that
     * costs as much to apply. For example, a small command may undo many large ones. Entries are
     * limited by weight, because applying an entry delays all later ones. If this is NULL, the
     * weight is the command's size. */
    size_t (*weigh)(void *data, struct bytes command);
    /* Writes a hash of the whole state at applied_index(), as 64 hex digits and a NUL. It must
     * be cheap. If this is NULL, the states of members are not compared (raft/divergence.h). */
    void (*state_hash)(void *data, char text[65]);
    /* These three functions take a snapshot. snapshot_open() runs on the loop and must be cheap.
     * It returns a frozen view of the state (a read transaction) and its index. snapshot_write()
     * runs on a pool thread and passes the whole state to sink(), in pieces whose order the
     * machine chooses. snapshot_close() runs on the loop, and always follows snapshot_open(). */
    void *(*snapshot_open)(void *data, uint64_t *index);
    enum error (*snapshot_write)(void *view,
                                 enum error (*sink)(void *sink_data, struct bytes piece),
                                 void *sink_data, struct reason *why);
    void (*snapshot_close)(void *view);
    /* Replace the state with a snapshot, reading pieces until source() gives 0 bytes. On the
     * loop. */
    enum error (*restore)(void *data, uint64_t index,
                          enum error (*source)(void *source_data, void *out, size_t size,
                                               size_t *n),
                          void *source_data, struct reason *why);
    /* Reads a snapshot like restore(), but changes nothing, and runs on any thread. Returns
     * ERROR_CORRUPT if restore() would find it damaged. If this is NULL, only the checksums of
     * snapshot files are verified. */
    enum error (*snapshot_check)(uint64_t index,
                                 enum error (*source)(void *source_data, void *out, size_t size,
                                                      size_t *n),
                                 void *source_data, struct reason *why);
};

/* --- life ------------------------------------------------------------------------------------ */

struct consensus_options {
    uv_loop_t *loop;
    const char *directory; /* Holds log/ and snapshots/. */
    /* The id of this member. It is never 0, and never reused in a cluster. */
    uint64_t id;
    const char *cluster; /* The cluster id, 32 hex digits. Every hello message contains it. */
    /* The "host:port" at which peers reach this member, and on which it listens by default. The
     * host is an IP address or a name. The address may change between starts, because peers
     * learn it from the hello message. */
    const char *address;
    const char *listen; /* Listen here instead, if not NULL; required if address has a name. */
    /* Further hosts to try for unreachable members while there is no majority. Each has the form
     * "host:port", but the port is ignored. The array is borrowed until the member is closed. */
    const char (*places)[80];
    size_t n_places;
    struct tls_context *tls;
    struct machine machine;
    /* 0 means 600. The actual timeout is random, from this value up to twice as much. */
    unsigned election_timeout_ms;
    unsigned heartbeat_ms;       /* 0 means 80. */
    unsigned snapshot_threshold; /* 0 means 16,384 commands (or entries). */
    unsigned snapshot_trailing;  /* 0 means 16,384. */
    uint64_t segment_size;       /* In bytes. 0 means LOG_SEGMENT_DEFAULT. */
    uint64_t kept_free; /* The bytes of disk space that this member keeps free. This module only
                           reports the value to the other members. */
    /* Monitors the disks of the log and of the machine, and is borrowed until the member is
     * closed. If it is NULL, only the log's own writes show whether the disk works. */
    struct disk_watch *disk_watch;
    /* Returns true if the member with this id has left the cluster. Its connections are then
     * refused, although its certificate is still valid. May be NULL. */
    bool (*is_retired)(void *data, uint64_t id);
    /* Writes what the operator can do about a member that stops for good. May be NULL. */
    void (*advise)(void *data, enum exclusion kind, struct reason *out);
    /* Returns the bytes of used disk space that are still reported as free. May be NULL. */
    uint64_t (*borrowed_space)(void *data);
    void *data;
};

/* Opens the files and the listener, but does not start the member. Returns ERROR_BUSY if another
 * process uses them, or ERROR_CORRUPT for damage other than a torn last write, in which case the
 * reason names the file. May also return ERROR_FOREIGN or ERROR_IO. */
enum error consensus_open(const struct consensus_options *options, struct consensus **out,
                          struct reason *why);
/* Makes this member the only voter of a new cluster. Call it directly after consensus_open().
 * Returns ERROR_EXISTS unless the directory is empty. */
enum error consensus_bootstrap(struct consensus *consensus, struct reason *why);
/* Replays the log and starts to participate in the cluster. If the newest snapshot is ahead of
 * the machine, the machine is restored from it. Returns ERROR_CORRUPT if the log cannot be
 * replayed or ends before the machine's last applied entry. Returns ERROR_DENIED if the member is
 * excluded for good (raft/exclusion.h). */
enum error consensus_start(struct consensus *consensus, struct reason *why);
/* Stops the member. A leader first transfers its leadership, for at most one election timeout.
 * Waiting calls fail with ERROR_CANCELED, and connections and files are closed. The loop then
 * calls closed_cb, after which consensus is invalid. */
void consensus_stop(struct consensus *consensus, void (*closed_cb)(void *data), void *data);

/* Fails all waiting proposals and reads with ERROR_CANCELED before it returns. Commands that are
 * already in the log may still be applied. Call this just before a stop, but never from the
 * callback of a proposal or a read. */
void consensus_cancel(struct consensus *consensus);

/* Makes the member ignore the entries, votes and answers of all others until it is closed, so that
 * its log stays as it is. Any thread may call it, also before consensus_start(). */
void consensus_secede(struct consensus *consensus);

/* Reports whether the machine has run out of space for further entries. While the machine is
 * full, a leader transfers its leadership and accepts no commands, and any other member accepts
 * no entries. Repeated calls are cheap. */
void consensus_machine_is_full(struct consensus *consensus, bool is_full);

/* Reports that the machine's work on the loop, such as applying an entry or a dry run, has just
 * advanced. If that work takes long, these calls keep the other members from treating this one as
 * failed, for at most 30 seconds (raft/busy.h). Call it at least once per heartbeat interval, also
 * from inside apply(), but never while waiting for something. It usually only reads the clock. */
void consensus_note_progress(struct consensus *consensus);

/* --- proposing ------------------------------------------------------------------------------- */

/* A command in progress. The caller embeds this struct and keeps it valid until the callback. */
struct proposal {
    void *data; /* For the caller's use. */
    /* Private. */
    struct list link;
    struct buffer command;
    uint64_t number;
    uint64_t asked_ms, deadline_ms;
    uint64_t sent_ms;
    uint64_t began_at; /* The number of commands applied here before the first attempt. */
    unsigned attempts;
    int state;
    size_t size, weight; /* See weigh() in struct machine. */
    bool is_counted, is_announced;
    void (*cb)(struct proposal *proposal, enum error error, uint64_t index, struct bytes result);
};

typedef void (*proposal_cb)(struct proposal *proposal, enum error error, uint64_t index,
                            struct bytes result);

/* Proposes a command, which is copied. The leader appends it to the log, and any other member
 * forwards it to the leader. The proposal waits for elections and is retried after the loss of a
 * leader until timeout_ms have passed, so the log may contain a command more than once. The
 * machine must recognize a repeated command id and return the original result. Retries stop
 * before the machine can have forgotten the id.
 *
 * The callback never runs inside this call. It receives the index of the entry that was applied,
 * or one of these errors:
 * - ERROR_UNAVAILABLE: the command was not proposed, or its outcome is unknown.
 * - ERROR_TOO_LARGE: the command exceeds the size limit.
 * - ERROR_BUSY: it was not proposed, because thousands are waiting (raft/propose.h). */
void consensus_propose(struct consensus *consensus, struct proposal *proposal, struct bytes command,
                       uint64_t timeout_ms, proposal_cb cb);
/* Like consensus_propose(), for a command whose effect members also serve without a quorum. The
 * leader announces the commit before it returns the result, so that the members that stored the
 * command apply it even if the leader then crashes. This costs one message to each of them. */
void consensus_propose_announced(struct consensus *consensus, struct proposal *proposal,
                                 struct bytes command, uint64_t timeout_ms, proposal_cb cb);

/* --- reading --------------------------------------------------------------------------------- */

/* A request to wait until the local machine has applied everything that was acknowledged before
 * the call. */
struct read_index {
    void *data;
    /* Private. */
    struct list link;
    uint64_t asked_ms, deadline_ms;
    uint64_t index;
    void (*cb)(struct read_index *read, enum error error, uint64_t index);
};

typedef void (*read_index_cb)(struct read_index *read, enum error error, uint64_t index);

/* Has a quorum confirm the current leader. This works on any member, and all waiting reads share
 * one round of messages. The callback receives ERROR_UNAVAILABLE after timeout_ms. */
void consensus_read_index(struct consensus *consensus, struct read_index *read, uint64_t timeout_ms,
                          read_index_cb cb);
/* Waits until the local machine has applied index, as for X-Min-Raft-Index. The callback
 * receives ERROR_TIMEOUT after timeout_ms. */
void consensus_wait_applied(struct consensus *consensus, struct read_index *read, uint64_t index,
                            uint64_t timeout_ms, read_index_cb cb);

/* Makes the machine publish the entries that it still hides from readers (raft/pace.h). This is
 * for callers that need the state between two entries, such as a dry run. The two functions
 * above do it automatically. */
void consensus_publish(struct consensus *consensus);

/* --- members --------------------------------------------------------------------------------- */

constexpr int CONSENSUS_MEMBERS_MAX = 16;
constexpr int MEMBER_ADDRESS_MAX = 80;

enum member_role { MEMBER_LEARNER, MEMBER_VOTER };

struct member {
    uint64_t id;
    char address[MEMBER_ADDRESS_MAX];
    bool is_nonvoting; /* It is to be a learner for good; its role may still be another. */
};

/* Sets the desired members. The leader changes the Raft configuration one step at a time: it
 * adds desired members as learners, promotes learners that have caught up to voters, and removes
 * all other members. It never makes a removal that would leave no quorum of reachable voters.
 *
 * Last, it makes learners of the voters with is_nonvoting, after handing over if it is one of them.
 * That waits until a majority of the desired voters vote and are healthy, and the rest of them vote
 * too or have been unreachable for ten seconds.
 *
 * Every member calls this repeatedly with the members in its applied state. Only the leader
 * acts, and only on a call made after it has applied everything from before its term.
 *
 * If the address of a member differs, that member has moved (see consensus_options.address).
 * Connections then use the new address, and a snapshot is taken so that the members find each
 * other even if all of them crash. */
void consensus_want_members(struct consensus *consensus, const struct member *members, size_t n);
/* Makes log lines and messages refer to members by name instead of by id. find runs on the loop
 * until the member is closed. It writes at most size bytes including the NUL, or returns false
 * if it does not know the name. */
void consensus_name_members(struct consensus *consensus,
                            bool (*find)(void *data, uint64_t id, char *name, size_t size),
                            void *data);
/* Starts to transfer leadership to the voter id, which must be caught up and not sick (see
 * health_is_sick()). An id of 0 prefers a voter that is to keep its vote. May return
 * ERROR_NOT_FOUND or ERROR_UNAVAILABLE. The transfer is asynchronous, and consensus_status() shows
 * its outcome. */
enum error consensus_transfer(struct consensus *consensus, uint64_t id, struct reason *why);
/* Like consensus_transfer(), for a request by an operator. If the other member does not take
 * over in time, as on a busy machine, this leader retries for some seconds. */
enum error consensus_hand_over(struct consensus *consensus, uint64_t id, struct reason *why);
/* Takes a snapshot now instead of at the threshold. May return ERROR_BUSY. */
enum error consensus_snapshot(struct consensus *consensus);
/* Makes sure, in the background, that this member never applies the entries up to index again: it
 * replaces them on its disk by snapshots (raft/checkpoint.h). The machine must have applied them.
 * Repeat the call after each start. It is cheap if the work is done, and 0 asks for nothing. */
void consensus_want_checkpoint(struct consensus *consensus, uint64_t index);

enum consensus_role { ROLE_FOLLOWER, ROLE_CANDIDATE, ROLE_LEADER, ROLE_LEARNER, ROLE_STOPPED };

const char *consensus_role_name(enum consensus_role role);

/* Positions of a member's log and snapshot. Readers of the machine see all entries up to
 * applied_index. */
struct log_progress {
    uint64_t term, commit_index, applied_index, last_index, snapshot_index;
    uint64_t log_bytes, snapshot_bytes;
};

/* Whether a member makes progress, according to its own recent report (raft/health.h). The
 * numbers are sent to other members, so add new values only at the end. */
enum member_health : uint8_t {
    HEALTH_UNKNOWN, /* It has not reported for some seconds, or never. */
    HEALTH_GOOD,
    /* Its disk is slow, but it keeps serving because the others cannot do better. */
    HEALTH_DISK_SLOW,
    HEALTH_BEHIND,     /* Committed entries have waited for seconds to be applied there. */
    HEALTH_DISK_HANGS, /* Its disk does not answer, or is much slower than the others. */
    HEALTH_DISK_FAILS, /* Writes or reads of its disk end with errors. */
    /* The thread that runs the log is blocked. Only the local member can have this value. */
    HEALTH_STUCK,
    /* The caller of consensus_report() has stopped reporting, while that of another voter has not.
     */
    HEALTH_WORKER_HANGS,
    HEALTH_N
};

/* Returns the name for programs, such as "disk_hangs". These names are a public interface. */
const char *health_name(enum member_health health);
/* The inverse of health_name(). Returns HEALTH_UNKNOWN for a name that this version does not
 * know. */
enum member_health health_of_name(const char *name);
/* Returns a clause for users, such as "its disk hangs or is very slow". */
const char *health_text(enum member_health health);
/* Returns true if the member has reported recently, so that the details in its status are
 * current. */
bool health_is_reported(enum member_health health);
/* Returns true if the member should neither serve clients nor lead. Returns false for
 * HEALTH_UNKNOWN, although that does not mean healthy. */
bool health_is_sick(enum member_health health);
/* Returns true if the member is sick and cannot store or read content. */
bool health_has_bad_disk(enum member_health health);

/* The most important of a member's failures to connect to another one. */
struct link_fault {
    uint64_t member; /* 0: there is none, or its version does not report it. */
    uint64_t port;   /* A number whose meaning is up to the caller of consensus_report(). */
    char error[160];
};

/* What the caller of consensus_report() has found out about this member. */
struct member_report {
    uint64_t troubles;                       /* Bits whose meaning is up to the caller. */
    uint64_t reached[CONSENSUS_MEMBERS_MAX]; /* The members that it reaches on new connections. */
    size_t n_reached;
    struct link_fault fault;
};

struct member_status {
    struct member member;
    enum member_role role;
    bool connected;       /* This node has a connection to it. */
    bool is_one_way;      /* It is connected, but has no connection of its own to this node. */
    char link_error[160]; /* Why it is not connected, or "". */
    bool has_twin;        /* This node keeps refusing a second process that runs as this member. */
    uint64_t match_index; /* Leader only: the last entry that the member has stored. */
    uint64_t round_trip_us; /* 0 if not measured yet. */
    uint64_t heard_ms_ago;  /* UINT64_MAX means never. */
    /* The following fields come from the member's own report, which arrives about once a second
     * (raft/gossip.h). For the local member, they are current. */
    bool has_told;
    uint64_t told_ms_ago;
    struct log_progress progress;
    uint64_t free_bytes, total_bytes;
    /* The member's option kept_free, or the local one if its version does not report it. */
    uint64_t kept_free;
    /* Over the last 1,024 syncs of its log. 0 if there was none yet, or if its version does not
     * report it. */
    uint64_t fsync_p99_us;
    int64_t clock_skew_ms; /* Its wall clock minus that of this node. */
    uint64_t note;         /* The value that it passed to consensus_note(). */
    /* The value that it passed to consensus_signs(). */
    uint64_t signs;
    /* The age of the last moment that it passed to consensus_note_current(). It keeps growing
     * without reports. UINT64_MAX means that there is none. */
    uint64_t current_ms_ago;
    bool is_leaving; /* Its last report said that it had called consensus_say_leaving(). */
    /* The time since it last announced a stop, even if it is running again. UINT64_MAX means
     * never. */
    uint64_t left_ms_ago;
    enum member_health health;
    /* The remaining fields are 0 unless health_is_reported(). In the bit sets, bit i stands for
     * members[i] of this status. A member always hears and reaches itself. */
    uint64_t disk_wait_ms;    /* How long its disk keeps it waiting. */
    uint32_t hears;           /* The members to which its Raft connections are up and in use. */
    bool has_report;          /* It has called consensus_report(). */
    uint64_t reported_ms_ago; /* The age of that report. */
    uint64_t troubles;        /* The troubles in that report. */
    uint32_t reaches;
    struct link_fault fault;
};

struct consensus_status {
    uint64_t id, leader; /* leader is 0 if no leader is known. */
    enum consensus_role role;
    enum member_health health; /* This member's health. */
    struct log_progress progress;
    uint64_t last_term;                      /* The term of the entry at progress.last_index. */
    uint64_t fsync_p50_us, fsync_p99_us;     /* Percentiles of the log's last 1,024 sync times. */
    uint64_t fsync_count, fsync_sum_us;      /* Since the process started. */
    uint64_t fsync_classes[FSYNC_CLASSES_N]; /* The counts for each class (raft/disk/numbers.h). */
    int64_t clock_offset_ms; /* The time that an entry would get now, minus the monotonic clock. */
    uint64_t elections, guard_held, guard_clamped_acks, guard_clamped_commits;
    uint64_t unsaved_bytes;    /* The size of the applied entries that are not in a snapshot yet. */
    unsigned states_differ;    /* Members with a different state at the same index. */
    bool has_damaged_snapshot; /* Its newest one is damaged, and not yet replaced. */
    bool has_lost_files; /* Files of the log were deleted or truncated, and are not replaced yet. */
    bool has_quorum; /* This node has recently heard a majority, as leader or through its leader. */
    struct member_status members[CONSENSUS_MEMBERS_MAX];
    size_t n_members;
};

/* Set a number that the other members see in their status of this one; its meaning is up to the
 * caller. From any thread. */
void consensus_note(struct consensus *consensus, uint64_t note);
/* Like consensus_note(), for a second number. */
void consensus_signs(struct consensus *consensus, uint64_t signs);
/* Like consensus_note(), for the statement that this member's machine has everything that was
 * acknowledged more than age_ms ago. */
void consensus_note_current(struct consensus *consensus, uint64_t age_ms);
/* Like consensus_note(), for a report, which is copied. The other members see its age, so repeat
 * the call while the report is true. */
void consensus_report(struct consensus *consensus, const struct member_report *report);
/* Announces that this member is about to stop. The other members see this in their status until
 * it has started again. Call it on the loop. */
void consensus_say_leaving(struct consensus *consensus);
/* Copies the most recently published status. Any thread may call it. If the loop has not
 * published a status for some seconds, the result shows this member as HEALTH_STUCK and without
 * a quorum, and the health of the others as unknown. */
void consensus_status(const struct consensus *consensus, struct consensus_status *out);
/* Returns true if content transfers should avoid the member, because it reports a bad disk or
 * has stopped reporting. Any thread may call it, and it is much cheaper than consensus_status(). */
bool consensus_avoids(const struct consensus *consensus, uint64_t member);
/* Returns the entry of status->members for this member, or NULL if the log's configuration does not
 * have it. */
const struct member_status *consensus_find_member(const struct consensus_status *status,
                                                  uint64_t member);
/* Is the member in the log's configuration, and its link up? A node is connected to itself. */
bool consensus_is_connected(const struct consensus_status *status, uint64_t member);

#endif
