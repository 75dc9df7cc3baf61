#ifndef CLI_PREPARE_STEPS_H
#define CLI_PREPARE_STEPS_H

#include "base/error.h"

/* The four ways in which `caisson cluster prepare` gets a node into the data directory. Each can be
 * repeated after a crash, and logs its result. Blocking. The first three make a new cluster, and
 * leave the volume's note (cli/prepare/volume.h). */

struct config;

struct prepare_order {
    const struct config *config;
    const char *password_file; /* NULL: none. */
    bool makes_password;       /* Without that file; for the secret. */
    const char *recover_of, *backup;
};

enum error prepare_found(const struct prepare_order *order, struct reason *why);
enum error prepare_recover(const struct prepare_order *order, struct reason *why);
enum error prepare_restore(const struct prepare_order *order, struct reason *why);
/* Print the report that a recovery would give, and change nothing. */
enum error prepare_compare(const struct config *config, struct reason *why);
/* Say that the volume already has a node of this cluster, and print the report of its recovery or
 * the notes of a restore again. Kubernetes deletes a pod's log with the pod, and the image has no
 * shell to read files. */
void prepare_repeat_report(const struct prepare_order *order, const char *cluster);
/* Ask one member once. Errors as from join_cluster(). */
enum error prepare_join(const struct config *config, const char (*address)[80], const char *token,
                        struct reason *why);

#endif
