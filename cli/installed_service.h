#ifndef CLI_INSTALLED_SERVICE_H
#define CLI_INSTALLED_SERVICE_H

#include "base/error.h"

#include <stdint.h>

/* Changes the installed node (cli/installed.h) while its service is stopped:
 *
 *   check its certificate --> stop --> check its ports --> run --> start --> wait until it is ready
 *
 * The service is also started again after a failure. Without systemd, the node must be stopped
 * already, and stays so. */

constexpr unsigned INSTALLED_READY_MS = 60000;

struct config;
struct installed;
struct installed_plan;
struct node_identity;

struct installed_change {
    /* The node after the change. */
    const struct config *config;
    const struct node_identity *identity;
    enum error (*run)(void *data, struct reason *why);
    void *data;
    /* Signals are ignored during run, because nobody else would start the service again. A long
     * change can be interrupted. */
    bool is_long;
    uint64_t ready_ms; /* How long to wait. With 0, it is enough that the process runs. */
    /* Unless NULL, it is called every few seconds of that wait, and its error ends the wait. */
    enum error (*check)(void *data, struct reason *why);
    /* The results. */
    bool is_made;    /* run has succeeded. */
    bool is_started; /* systemd runs the node. */
};

/* Returns the error of run, ERROR_BUSY if the node runs without systemd or a port is in use,
 * ERROR_TIMEOUT if the service does not answer, or ERROR_UNAVAILABLE if it does not become ready.
 */
enum error installed_change(const struct installed *node, struct installed_change *change,
                            struct reason *why);
/* For a node that runs, and whose configuration stays: installs any new certificate without a
 * restart, and waits until the node is ready and serves it. Errors are as above. */
enum error installed_refresh(const struct installed *node, const struct installed_plan *plan,
                             uint64_t ready_ms, struct reason *why);

#endif
