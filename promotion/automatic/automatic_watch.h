#ifndef PROMOTION_AUTOMATIC_AUTOMATIC_WATCH_H
#define PROMOTION_AUTOMATIC_AUTOMATIC_WATCH_H

#include <stdint.h>

/* The leader's search for changes that automatic stages have not taken yet
 * (promotion/automatic/automatic.h). It reads only the repositories that changed. At the start and
 * after a change of policy, it reads all repositories that automatic stages take from, in short
 * steps. */

/* A step of a search begins no further repository after this much work, counted in rows. */
constexpr unsigned AUTOMATIC_STEP_WORK = 1000;

struct automatic_watch;
struct buffer;
struct catalog;

/* The catalog is borrowed. */
struct automatic_watch *automatic_watch_open(struct catalog *catalog);
void automatic_watch_close(struct automatic_watch *watch);
/* Write a command to out that takes the oldest change not taken yet; now_ms goes into the id of its
 * promotion. Returns false, with out unchanged, if there is none, or if it has to rest first: ask
 * again every second or sooner. It also returns false if the search needs another step. */
bool automatic_watch_next(struct automatic_watch *watch, uint64_t now_ms, struct buffer *out);
/* Reads the catalog's changes, which is cheap. False: automatic_watch_next() has nothing to do.
 * That function reads each repository whole, so a caller may leave it to another thread. */
bool automatic_watch_has_work(struct automatic_watch *watch, uint64_t now_ms);
/* True if the search needs another step: call automatic_watch_next() again soon. */
bool automatic_watch_is_searching(const struct automatic_watch *watch);
/* The work of all searches so far, which the watch exists to keep low. */
uint64_t automatic_watch_work(const struct automatic_watch *watch);
/* Read everything again, since a command was lost or another node was the leader meanwhile. */
void automatic_watch_again(struct automatic_watch *watch);
/* Tell the watch that this node is not the leader at now_ms. Tags rest from then on. */
void automatic_watch_follow(struct automatic_watch *watch, uint64_t now_ms);

#endif
