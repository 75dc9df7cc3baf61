#ifndef CLI_DRILL_WATCH_H
#define CLI_DRILL_WATCH_H

/* Tracks the leader, and the nodes that answer, while a drill runs. */

struct drill_setup;
struct drill_sightings;
struct drill_watch;

void drill_watch_start(struct drill_watch *watch, const struct drill_setup *setup);
void drill_watch_stop(struct drill_watch *watch);
/* The leader of the newest known term; false if none is known yet. */
bool drill_watch_leader(struct drill_watch *watch, unsigned *node);
/* Forget what was seen of a node: a fault is about to begin there. */
void drill_watch_expect(struct drill_watch *watch, unsigned node);
/* What was seen of the node since drill_watch_expect(). */
void drill_watch_sightings(struct drill_watch *watch, unsigned node, struct drill_sightings *out);

#endif
