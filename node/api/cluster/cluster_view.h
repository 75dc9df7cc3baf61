#ifndef NODE_API_CLUSTER_CLUSTER_VIEW_H
#define NODE_API_CLUSTER_CLUSTER_VIEW_H

#include "base/tls/tls.h"
#include "node/api/cluster/capacity.h"
#include "node/api/cluster/cluster_health.h"
#include "node/api/cluster/site_view.h"
#include "node/content/repair.h"
#include "node/content/upkeep/collector.h"
#include "node/content/upkeep/file_deleter.h"
#include "raft/consensus.h"
#include "store/blobs/blob_store.h"
#include "store/catalog/backup/backups.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/member_labels.h"

#include <jansson.h>

/* The cluster as one node sees it at one moment: the status of the log, joined with the catalog's
 * facts about the members. /api/v1/cluster, /metrics and the command line all use it, so that they
 * agree. */

struct worker;

constexpr int VIEW_NAME_MAX = 64;

struct member_view {
    uint64_t id;
    char name[VIEW_NAME_MAX];
    char client_address[MEMBER_ADDRESS_MAX]; /* From the member table. */
    char data_address[MEMBER_ADDRESS_MAX];
    /* URL of this node; "": another node, whose scheme is not known. */
    char url[MEMBER_ADDRESS_MAX + 8];
    const char *role; /* "leader", "follower" or "learner". */
    bool reachable;   /* Reachable from this node; always true for itself. */
    unsigned level;   /* Its announced level; 0: not announced yet. */
    char version[VIEW_NAME_MAX];
    char build[VIEW_NAME_MAX]; /* The commit, as in node/core/build.h; "": unknown. */
    bool is_witness;
    char zone[ZONE_NAME_MAX + 1]; /* "": it is a zone of its own. */
    unsigned weight;
    bool is_nonvoting; /* As the operator wants it. role shows whether it has a vote now. */
    bool is_standby;   /* It is then not meant to vote now, whatever is_nonvoting says. */
    /* What a witness stores, not counting its cache of the bucket. */
    uint64_t held_blobs, held_bytes;
    uint64_t match_index;
    uint64_t round_trip_us;
    /* Validity of its certificates; zeros: unknown, or no certificate. */
    struct tls_period peers, clients;
};

/* State of garbage collection, and the reason if it is blocked. */
struct collection_view {
    const char *state; /* "idle": nothing is due; "running", "waiting", "stopped". */
    char why[160];
    uint64_t waits_ms;   /* If "waiting": for how long. */
    bool is_held_up;     /* Paused by a backup (store/catalog/backup/backups.h). */
    uint64_t backup_ms;  /* Time of the last complete backup; 0: none. */
    uint64_t created_ms; /* Time of the cluster's creation; 0: not known. */
    struct partial_backup partial_backup;
    struct collected last;
};

struct cluster_view {
    char cluster[33];
    char node_name[VIEW_NAME_MAX];
    struct consensus_status log;
    struct member_view members[CONSENSUS_MEMBERS_MAX]; /* In the order in which they joined. */
    size_t n_members;
    bool is_tls;              /* This node serves clients over TLS. */
    bool refuses_certificate; /* See struct self. */
    struct tls_period ca;     /* Validity of the CA between members. */
    uint64_t applied_index;   /* The log entry that state_hash belongs to. */
    char state_hash[65];
    unsigned level;            /* store/catalog/level.h */
    unsigned own_level;        /* The highest that this program knows. */
    uint64_t under_replicated; /* Blobs with fewer live copies than required. */
    /* Age of the oldest of them; if there are many, only some are examined. */
    uint64_t under_replicated_ms;
    uint64_t misplaced;         /* Blobs with enough copies, some on the wrong member. */
    uint64_t single;            /* Blobs with a copy on only one member. */
    uint64_t lost;              /* Blobs with no copy. */
    uint64_t in_one_zone;       /* Blobs whose copies are all in the same zone. */
    unsigned copies;            /* The cluster's setting, limited to the number of members. */
    struct placement placement; /* It has the members in the same order as members[]. */
    struct capacity capacity;
    /* The highest number of copies that a push waits for, in any repository. */
    unsigned write_quorum;
    uint64_t kept_free;          /* free_space_mark of this node. */
    struct repair_status repair; /* This node's repair status; zeros in a program without repair. */
    struct collector_status collector; /* The status of this node's collector. */
    uint64_t history_records[HISTORY_PARTS];
    uint64_t receipts_pending; /* Images that wait for the receipts of their stage. */
    uint64_t last_event;
    struct collection_view collection;
    struct file_deleter_status deleter;
    uint64_t quarantined; /* Corrupt copies found on this node since its start. */
    struct blob_store_space space;
    uint64_t resident_bytes;
    uint64_t uptime_ms;
    uint64_t time_ms, cleanup_time_ms; /* See agreed_time_ms() and deletion_time_ms(). */
    struct sites_view sites;
    struct cluster_health health;
};

void cluster_view_take(struct worker *worker, struct cluster_view *view);
json_t *cluster_view_json(const struct cluster_view *view);
/* Adds a sentence to "warnings" in the result of cluster_view_json(), and its code to
 * "warning_codes". The codes are a public interface. */
void cluster_add_warning(json_t *cluster, const char *code, json_t *sentence_taken);

/* Has any member a zone, a weight, or no vote? */
bool view_has_labels(const struct cluster_view *view);
/* Is the node that took the view a member of the standby site? */
bool view_is_from_standby(const struct cluster_view *view);
/* The part of all content that a member of the active site should hold. False for other ids. */
bool view_share(const struct cluster_view *view, uint64_t id, double *out);
/* The log's status of a member; NULL: it is not in the log's configuration. */
const struct member_status *view_status(const struct cluster_view *view, uint64_t id);
/* Is the member still catching up with the log? lag: entries that some member reports as committed
 * and this one has not applied; also 0 if it or the leader has not reported yet. */
bool member_is_behind(const struct consensus_status *log, uint64_t id, uint64_t *lag);

#endif
