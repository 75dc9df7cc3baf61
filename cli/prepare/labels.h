#ifndef CLI_PREPARE_LABELS_H
#define CLI_PREPARE_LABELS_H

#include "base/error.h"
#include "node/cluster/zone_file.h"

/* The zone and the vote that `caisson cluster prepare` gives a pod's node. Blocking. */

struct config;

/* The options of the command. One that was not given is NULL. */
struct prepare_labels {
    const char *machine, *zone_label, *voters;
};

/* Sets join.zone and join.votes as the options ask, and fills *zone, which stays empty without
 * --zone-label. It changes no file. Returns ERROR_INVALID for a wrong option or a machine without a
 * zone, or an error of machine_label_read(). */
enum error prepare_labels_learn(const struct prepare_labels *given, struct config *config,
                                struct zone_file *zone, struct reason *why);
/* Leaves the zone for `caisson serve` in a data directory that has a node. Errors are those of
 * zone_file_write(). */
enum error prepare_labels_save(const char *directory, const struct zone_file *zone,
                               struct reason *why);

#endif
