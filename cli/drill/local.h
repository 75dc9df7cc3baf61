#ifndef CLI_DRILL_LOCAL_H
#define CLI_DRILL_LOCAL_H

#include "base/error.h"
#include "cli/drill/freezer.h"

#include <stddef.h>

/* A throw-away cluster: nodes of this same program in a directory of their own, with the layout of
 * scripts/cluster. With a network, each node lives in a network namespace behind one bridge, so
 * that it can be cut off; with a disk, the last voter's data is on a small tmpfs, so that it can be
 * filled, or on a loop device, so that it can also be frozen. These need root.
 * drill_local_stop() removes everything. */

struct drill_faults;
struct drill_setup;

constexpr int DRILL_LOCAL_NODES_MAX = 9;
constexpr unsigned DRILL_LOCAL_ZONES = 3;
constexpr unsigned DRILL_LOCAL_STANDBY = 2;   /* The fewest nodes that can take over the pushes. */
#define DRILL_LOCAL_PASSWORD "admin-password" /* A file in the directory. */

enum drill_disk { DRILL_DISK_SHARED, DRILL_DISK_SMALL, DRILL_DISK_FREEZABLE };

struct drill_local_plan {
    size_t n_nodes;   /* The number of nodes in the active site. */
    size_t n_standby; /* Further nodes, in the site "standby". */
    /* The nodes of the active site are dealt to the zones a, b and c, and only the first of each
     * zone votes. */
    bool has_zones;
    bool has_network;
    enum drill_disk disk;
};

struct drill_local {
    char directory[128], network[16];
    char password[33];            /* The admin's. */
    size_t n_nodes;               /* The number of nodes in both sites. */
    unsigned disk;                /* From 1; 0: none. */
    struct drill_freezer freezer; /* Open with DRILL_DISK_FREEZABLE. */
    /* Private. */
    enum drill_disk disk_kind;
    size_t n_active;
    unsigned base_port, subnet;
    bool has_zones, has_network, has_mount;
    size_t n_namespaces;
    int reservations[3]; /* Sockets that reserve the ports for clients, log and content. */
    size_t n_reservations;
};

/* Fills in the names and URLs of setup->nodes, and the login, which borrows local->password. Call
 * drill_local_stop() even after an error. ERROR_UNSUPPORTED: has_network or a disk of its own
 * without root. */
enum error drill_local_start(struct drill_local *local, struct drill_setup *setup,
                             const struct drill_local_plan *plan, struct reason *why);
/* injector: those that the drill used. */
void drill_local_stop(struct drill_local *local, const struct drill_faults *injector);

#endif
