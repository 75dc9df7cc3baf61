#ifndef NODE_CLUSTER_ZONE_FILE_H
#define NODE_CLUSTER_ZONE_FILE_H

#include "base/error.h"
#include "store/catalog/member_labels.h"

/* The file in the data directory in which `caisson cluster prepare` records the zone that
 * Kubernetes reported. A node that starts with this file keeps its member in that zone
 * (docs/decisions/0068-kubernetes.md). All functions block. */

constexpr int MACHINE_NAME_MAX = 253; /* As for the name of a Node in Kubernetes. */

struct zone_file {
    char zone[ZONE_NAME_MAX + 1];       /* It is empty if there is no file. */
    char machine[MACHINE_NAME_MAX + 1]; /* The machine that has this zone. */
};

/* A missing file is no error. Returns ERROR_INVALID if the file names no valid zone, or an error of
 * durable_read(). After an error, *out is empty. */
enum error zone_file_read(const char *directory, struct zone_file *out, struct reason *why);
/* Writes the file, or removes it if the zone is empty. Errors are those of durable_write(). */
enum error zone_file_write(const char *directory, const struct zone_file *file, struct reason *why);

#endif
