#ifndef NODE_SCANS_LINE_H
#define NODE_SCANS_LINE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/list.h"
#include "base/map.h"
#include "node/scans/need.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/scans/scans.h"

#include <stddef.h>
#include <stdint.h>

/* What the leader remembers of one scanner: the images that wait, in their order, and its workers
 * with their claims. It knows no catalog, clock or lock. Others may read its structs.
 *
 *   scan_line_offer() --> waiting --scan_line_claim()--> claimed --scan_line_finish()--> gone
 *                            ^                              |
 *                            `-- failed, given up, expired -+--> lost, at the last expiry */

constexpr uint64_t SCAN_CLAIM_MS = 10 * 60 * 1000;  /* The time that a worker has for its jobs. */
constexpr uint64_t SCAN_ABSENT_MS = 10 * 60 * 1000; /* A worker that is silent for longer is gone. \
                                                     */
constexpr unsigned SCAN_TRIES = 3;
/* Images for each reason. A survey only counts further ones, and finds them again later. */
constexpr unsigned SCAN_LINE_MAX = 10000;
constexpr unsigned SCAN_WORKERS_MAX = 128;
constexpr unsigned SCAN_ERROR_MAX = 300;

struct scan_worker {
    struct list link;
    char name[SCAN_TEXT_MAX + 1], tool_version[SCAN_TEXT_MAX + 1];
    char database_error[SCAN_ERROR_MAX + 1];
    uint64_t database_ms; /* 0: it has none. */
    bool records_gaps;
    uint64_t asked_ms;
    uint64_t number; /* The number in the worker's last greeting. */
    struct list claims;
    uint64_t until_ms;    /* The end of its claims. */
    uint64_t progress_ms; /* When it got them, or last finished one. */
};

struct line_entry {
    struct list link; /* In the list of its reason, of its worker, or of the lost. */
    struct map_link by_digest;
    struct digest digest;
    char platform[PLATFORM_TEXT_MAX + 1];
    char *repository;
    enum scan_reason reason;
    bool has_result, is_lost;
    bool is_offered;             /* Since scan_line_doubt() for its reason. */
    bool is_requested;           /* Whatever its reason has become. */
    bool needs_gaps, is_upgrade; /* As in struct scan_need. */
    bool reads_layers; /* The owner's: its claim is for the layers, not for the package list. */
    unsigned n_failed;
    uint64_t database_from_ms, since_ms;
    struct scan_worker *worker; /* NULL: it is not claimed. */
};

struct scan_line {
    struct list waiting[SCAN_REASON_N], lost, workers;
    size_t n_waiting[SCAN_REASON_N];
    size_t n_upgrades;    /* The entries with is_upgrade. */
    uint64_t database_ms; /* The newest of the present workers, or of the last ones; 0: unknown. */
    uint64_t asked_ms;    /* By any worker; 0: never. */
    uint64_t n_finished;
    bool records_gaps; /* A worker that does has asked. */
    /* Private. */
    struct map entries;
    unsigned n_turns;
    /* Recent scans: [0] first ones, [1] of images with a result, which are much quicker. */
    uint64_t spent_ms[2], n_timed[2];
};

void scan_line_init(struct scan_line *line);
void scan_line_release(struct scan_line *line);

/* --- images ----------------------------------------------------------------------------------- */

/* NULL: the line does not have it. */
struct line_entry *scan_line_find(const struct scan_line *line, const struct digest *digest);
/* Add the image, or move it forward if the reason is more urgent. False: there is no room. */
bool scan_line_offer(struct scan_line *line, const struct scan_need *need, uint64_t now_ms);
/* A waiting image becomes the last for another reason. */
void scan_line_move(struct scan_line *line, struct line_entry *entry, const struct scan_need *need);
/* Forget it, claimed or not. */
void scan_line_drop(struct scan_line *line, struct line_entry *entry);
/* To find needs that have ended: clear is_offered of all that wait for this reason. */
void scan_line_doubt(struct scan_line *line, enum scan_reason reason);
/* Borrowed from the entry. */
struct scan_image line_entry_image(const struct line_entry *entry);

/* --- workers ---------------------------------------------------------------------------------- */

/* What a worker says of itself. Texts that are too long are cut. */
struct scan_greeting {
    struct bytes name, tool_version, database_error;
    uint64_t database_ms;
    uint64_t number;   /* Tells this request from all others. */
    bool records_gaps; /* Its results say what the tool could not judge. */
};

/* A worker asks for work, and so gives up its claims. NULL: too many others are present. */
struct scan_worker *scan_line_greet(struct scan_line *line, const struct scan_greeting *greeting,
                                    uint64_t now_ms);
/* The request with this greeting still waits. NULL: its worker has asked again, or has left. */
struct scan_worker *scan_line_resume(struct scan_line *line, uint64_t number, uint64_t now_ms);
/* A worker leaves, and gives up its claims. It need not be known. */
void scan_line_dismiss(struct scan_line *line, struct bytes name);
bool scan_worker_is_present(const struct scan_worker *worker, uint64_t now_ms);
/* The number of present workers that have a database. */
size_t scan_line_count_able(const struct scan_line *line, uint64_t now_ms);

/* Would a scan by this worker, with its database, meet the image's need? */
bool scan_worker_can_help(const struct scan_worker *worker, const struct line_entry *entry);
/* The first image that the worker can help; NULL: none. Promotions go first. Otherwise
 * every fourth turn is for the image that has waited longest, so that none starves. */
struct line_entry *scan_line_first(const struct scan_line *line, const struct scan_worker *worker);
void scan_line_claim(struct scan_line *line, struct scan_worker *worker, struct line_entry *entry,
                     uint64_t now_ms);
/* A claimed image waits again, as the last for its reason. That is not a failed try. */
void scan_line_give_back(struct scan_line *line, struct line_entry *entry);
/* Its scan has ended: forget it. */
void scan_line_finish(struct scan_line *line, struct line_entry *entry, uint64_t now_ms);
/* The try of a claimed image has failed. Returns the number of such tries; below SCAN_TRIES it
 * waits again, as the last for its reason. */
unsigned scan_line_fail(struct scan_line *line, struct line_entry *entry);
/* Claims whose time is over count as failed tries. Long absent workers are forgotten. */
void scan_line_expire(struct scan_line *line, uint64_t now_ms);

/* --- estimates -------------------------------------------------------------------------------- */

/* The time that one worker will need for it. */
uint64_t scan_line_cost_ms(const struct scan_line *line, const struct line_entry *entry);
/* The position of a waiting image, from 1, and the cost of all up to and including it. */
uint64_t scan_line_position(const struct scan_line *line, const struct line_entry *entry,
                            uint64_t *cost_ms);
/* The time until its result, if n_able workers share that cost; 0 without workers. */
uint64_t scan_line_wait_ms(const struct scan_line *line, const struct line_entry *entry,
                           uint64_t cost_ms, size_t n_able);

#endif
