#include "cli/prepare/labels.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"
#include "cli/kubernetes/api.h"
#include "cli/kubernetes/machine_label.h"
#include "node/core/config.h"

#include <stdio.h>
#include <string.h>

static_assert(MACHINE_LABEL_MAX == ZONE_NAME_MAX, "every label fits into the name of a zone");

static enum error learn_vote(const char *voters, struct config *config, struct reason *why)
{
    const char *dash = strrchr(config->name, '-');
    uint64_t n_voters, number;

    if (bytes_to_uint(bytes_of_string(voters), &n_voters) != OK || n_voters == 0) {
        return fail(why, ERROR_INVALID, "--voters must be a whole number of at least 1");
    }
    if (dash == NULL || bytes_to_uint(bytes_of_string(dash + 1), &number) != OK) {
        return fail(why, ERROR_INVALID,
                    "--voters needs a name that ends in the pod's number, such as caisson-0");
    }
    return number < n_voters ? OK : config_set(config, "join.votes", "false", why);
}

/* A node that has run on this machine must be able to start without the API server. */
static bool recalls_zone(const char *directory, struct zone_file *zone)
{
    struct zone_file saved;
    struct reason unread;

    if (zone_file_read(directory, &saved, &unread) != OK ||
        strcmp(saved.machine, zone->machine) != 0) {
        return false;
    }
    *zone = saved;
    return true;
}

static enum error learn_zone(const struct prepare_labels *given, const char *directory,
                             struct zone_file *zone, struct reason *why)
{
    struct reason inner = {""};
    enum error error = machine_label_read(given->machine, given->zone_label, zone->zone, &inner);

    snprintf(zone->machine, sizeof zone->machine, "%s", given->machine);
    if (error != OK && recalls_zone(directory, zone)) {
        LOG_WARN("keeping the zone %s, which the machine %s had at the last start: %s", zone->zone,
                 zone->machine, inner.text);
        return OK;
    }
    if (error != OK) {
        return fail(why, error,
                    "the zone of the machine %s is unknown. The pod's account needs the get "
                    "permission for nodes, and access to the API server (%s)",
                    zone->machine, inner.text);
    }
    if (zone->zone[0] == '\0') {
        return fail(why, ERROR_INVALID,
                    "the machine %s has no label %s, so the zone of this node is unknown. Add the "
                    "label with `kubectl label node`, or correct zones.topologyKey",
                    zone->machine, given->zone_label);
    }
    LOG_INFO("the machine %s is in the zone %s", zone->machine, zone->zone);
    return OK;
}

enum error prepare_labels_learn(const struct prepare_labels *given, struct config *config,
                                struct zone_file *zone, struct reason *why)
{
    enum error error = given->voters != NULL ? learn_vote(given->voters, config, why) : OK;

    *zone = (struct zone_file){.zone = ""};
    if (error == OK && (given->zone_label != NULL || given->machine != NULL)) {
        if (given->zone_label == NULL || given->machine == NULL ||
            !kubernetes_is_name(given->machine)) {
            return fail(why, ERROR_INVALID,
                        "--zone-label and --machine need each other, and --machine must be the "
                        "name of a Node in Kubernetes");
        }
        error = learn_zone(given, config->data_dir, zone, why);
        error = error == OK ? config_set(config, "join.zone", zone->zone, why) : error;
    }
    return error == OK ? config_check(config, why) : error;
}

enum error prepare_labels_save(const char *directory, const struct zone_file *zone,
                               struct reason *why)
{
    struct zone_file saved;
    struct reason unread;
    bool has_zone = zone_file_read(directory, &saved, &unread) == OK &&
                    strcmp(saved.zone, zone->zone) == 0;
    enum error error;

    if (has_zone && strcmp(saved.machine, zone->machine) == 0) {
        return OK;
    }
    error = zone_file_write(directory, zone, why);
    /* A full disk must not stop a node that has only moved within its zone. */
    return has_zone ? OK : error;
}
