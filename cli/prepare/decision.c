#include "cli/prepare/decision.h"

#include "base/assert.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Sentences name the chart's values, because that is what their readers can change. */

static bool is_set(const char *id)
{
    return id[0] != '\0';
}

static bool is_same(const char *a, const char *b)
{
    return is_set(a) && strcmp(a, b) == 0;
}

static bool differ(const char *a, const char *b)
{
    return is_set(a) && is_set(b) && strcmp(a, b) != 0;
}

/* Always true: the rule has decided. */
[[gnu::format(printf, 3, 4)]]
static bool decide(struct prepare_decision *out, enum prepare_action action, const char *format,
                   ...)
{
    va_list arguments;

    out->action = action;
    va_start(arguments, format);
    vsnprintf(out->text, sizeof out->text, format, arguments);
    va_end(arguments);
    return true;
}

/* --- ids -------------------------------------------------------------------------------------- */

/* --cluster-id, which cannot be right while that cluster is being replaced. */
static const char *pinned(const struct prepare_facts *facts)
{
    return is_same(facts->cluster_id, facts->recover_of) ? "" : facts->cluster_id;
}

/* The cluster that should run here, as far as anything outside the volumes tells. */
static const char *expected(const struct prepare_facts *facts)
{
    return is_set(facts->secret_cluster) ? facts->secret_cluster : pinned(facts);
}

static bool is_recovering(const struct prepare_facts *facts)
{
    return is_set(facts->recover_of) && !differ(expected(facts), facts->recover_of);
}

static bool is_recovery_node(const struct prepare_facts *facts)
{
    return is_same(facts->recover_node, facts->name);
}

static bool is_chosen(const struct prepare_facts *facts)
{
    return is_recovering(facts) && is_recovery_node(facts);
}

bool prepare_has_nothing_to_replace(const struct prepare_facts *facts)
{
    return is_recovery_node(facts) && differ(facts->volume_cluster, facts->recover_of);
}

/* --- peers ------------------------------------------------------------------------------------ */

bool prepare_peer_admits(const struct discovered *peer, const char *cluster)
{
    return peer->state == PEER_MEMBER && peer->is_proven && is_same(peer->cluster, cluster);
}

/* The first peer in this state, unless it is a member of the cluster but_of; NULL: none. */
static const struct discovered *find(const struct prepare_facts *facts, enum peer_state state,
                                     const char *but_of)
{
    for (size_t i = 0; i < facts->n_peers; i++) {
        if (facts->peers[i].state == state && !is_same(but_of, facts->peers[i].cluster)) {
            return &facts->peers[i];
        }
    }
    return NULL;
}

static const char *address_of(const struct prepare_facts *facts, const struct discovered *peer)
{
    return facts->addresses[peer - facts->peers];
}

/* --- rules that several cases share. False: the rule does not apply --------------------------- */

static bool waits_for_api(const struct prepare_facts *facts, struct prepare_decision *out)
{
    return facts->secret == SECRET_UNKNOWN &&
           decide(out, PREPARE_WAIT,
                  "waiting for Kubernetes: only the secret %s records which cluster exists. The "
                  "pod's account needs the get, create and patch permissions for it, and access to "
                  "the API server",
                  facts->secret_name);
}

/* Two clusters behind one service would each get a part of the pushes. */
static bool waits_for_members_to_stop(const struct prepare_facts *facts,
                                      struct prepare_decision *out)
{
    const struct discovered *member = find(facts, PEER_MEMBER, "");

    return member != NULL && decide(out, PREPARE_WAIT,
                                    "waiting to create a new cluster: %s still runs in cluster %s. "
                                    "To abandon that cluster, delete the pod %s; to keep it, "
                                    "remove the `recovery` values." PREPARE_MANUAL,
                                    member->name, member->cluster, member->name);
}

/* Without the secret's word, only the volumes can tell that no cluster exists. */
static bool waits_for_empty_peers(const struct prepare_facts *facts, struct prepare_decision *out)
{
    const struct discovered *member = find(facts, PEER_MEMBER, "");
    const struct discovered *silent = find(facts, PEER_SILENT, "");

    if (member != NULL) {
        return decide(
            out, PREPARE_WAIT,
            "waiting: no new cluster is created, because %s runs in cluster %s." PREPARE_MANUAL,
            member->name, member->cluster);
    }
    return silent != NULL && decide(out, PREPARE_WAIT,
                                    "waiting for %s: a new cluster is created only when all other "
                                    "nodes report that their volumes are empty. If its pod does "
                                    "not start, `kubectl describe pod` shows why",
                                    address_of(facts, silent));
}

static bool waits_to_replace(const struct prepare_facts *facts, struct prepare_decision *out)
{
    return waits_for_api(facts, out) || waits_for_members_to_stop(facts, out);
}

/* A backup is no trace of a cluster here, so its restore is as careful as a founding. */
static bool waits_to_restore(const struct prepare_facts *facts, struct prepare_decision *out)
{
    return waits_to_replace(facts, out) ||
           (!is_set(facts->secret_cluster) && waits_for_empty_peers(facts, out));
}

static bool stops_for_secret(const struct prepare_facts *facts, struct prepare_decision *out)
{
    return differ(facts->volume_cluster, facts->secret_cluster) &&
           decide(out, PREPARE_STOP,
                  "the volume of %s belongs to cluster %s, but the secret %s names cluster %s. If "
                  "the volume is from before a recovery or a restore, delete its claim and this "
                  "pod: the node then joins with an empty volume. If the secret is wrong, correct "
                  "its cluster-id." PREPARE_MANUAL,
                  facts->name, facts->volume_cluster, facts->secret_name, facts->secret_cluster);
}

static bool stops_for_pin(const struct prepare_facts *facts, const char *what, const char *cluster,
                          struct prepare_decision *out)
{
    return differ(cluster, pinned(facts)) &&
           decide(out, PREPARE_STOP,
                  "the %s belongs to cluster %s, but cluster.id is %s. A recovery or a restore "
                  "changes the id: correct cluster.id, or delete the claim of an outdated "
                  "volume." PREPARE_MANUAL,
                  what, cluster, pinned(facts));
}

/* --- a volume with a node --------------------------------------------------------------------- */

static bool decide_lost_node(const struct prepare_facts *facts, struct prepare_decision *out)
{
    if (!is_set(facts->recover_node)) {
        return decide(out, PREPARE_COMPARE,
                      "cluster %s is to be replaced, and nothing was changed yet. Set "
                      "recovery.node to the pod whose last entry has the highest term, then the "
                      "highest entry number, and delete the pods." PREPARE_MANUAL,
                      facts->volume_cluster);
    }
    if (!is_chosen(facts)) {
        return decide(
            out, PREPARE_STOP,
            "the volume of %s belongs to cluster %s, which recovery.of replaces. When %s runs in "
            "the new cluster, delete this volume's claim and this pod: the node then joins with an "
            "empty volume. To keep the old cluster, remove the `recovery` values." PREPARE_MANUAL,
            facts->name, facts->volume_cluster, facts->recover_node);
    }
    if (facts->has_backup) {
        return decide(out, PREPARE_STOP,
                      "a restore needs an empty volume, but the volume of %s has a node of cluster "
                      "%s. Choose another recovery.node, delete this volume's claim and this pod, "
                      "or recover from the volume instead of the backup." PREPARE_MANUAL,
                      facts->name, facts->volume_cluster);
    }
    return waits_to_replace(facts, out) ||
           decide(out, PREPARE_RECOVER, "recovering cluster %s from the volume of %s",
                  facts->volume_cluster, facts->name);
}

/* An old volume must not put its id into a secret that was lost. */
static bool waits_for_rival(const struct prepare_facts *facts, struct prepare_decision *out)
{
    const struct discovered *rival = find(facts, PEER_MEMBER, facts->volume_cluster);

    return rival != NULL && !is_set(expected(facts)) &&
           decide(out, PREPARE_WAIT,
                  "waiting: the volume of %s belongs to cluster %s, but %s runs in cluster %s, and "
                  "the secret %s names none. Set cluster.id to the correct ID." PREPARE_NEW_VALUES,
                  facts->name, facts->volume_cluster, rival->name, rival->cluster,
                  facts->secret_name);
}

/* A damaged or reverted node joins again by itself, and one that is shut out has to start to learn
 * whether it still is. */
static bool stops_for_data_state(const struct prepare_facts *facts, struct prepare_decision *out)
{
    if (facts->data == DATA_CONTRADICTED) {
        return decide(
            out, PREPARE_STOP,
            "%s. Keep this volume, which may have the only copy, and recover from it: set "
            "recovery.of to %s and recovery.node to %s." PREPARE_NEW_VALUES,
            facts->finding, facts->volume_cluster, facts->name);
    }
    return (facts->data == DATA_DELETED || facts->data == DATA_CLONED) &&
           decide(out, PREPARE_STOP, "%s. " PREPARE_NEW_VOLUME, facts->finding);
}

static bool decide_node(const struct prepare_facts *facts, struct prepare_decision *out)
{
    if (stops_for_secret(facts, out) ||
        stops_for_pin(facts, "volume", facts->volume_cluster, out)) {
        return true;
    }
    if (is_same(facts->volume_cluster, facts->recover_of)) {
        return decide_lost_node(facts, out);
    }
    if (stops_for_data_state(facts, out)) {
        return true;
    }
    if (facts->secret == SECRET_UNUSED || facts->secret == SECRET_UNKNOWN ||
        (is_set(facts->secret_cluster) && facts->has_join_secret)) {
        return decide(out, PREPARE_START, "the volume has a node of cluster %s",
                      facts->volume_cluster);
    }
    return waits_for_rival(facts, out) ||
           decide(out, PREPARE_WRITE_SECRET, "writing the secret %s for cluster %s",
                  facts->secret_name, facts->volume_cluster);
}

/* It starts only once the secret names it, and time may have passed since it was made. */
static bool decide_new_node(const struct prepare_facts *facts, struct prepare_decision *out)
{
    bool is_wanted = is_chosen(facts) && is_same(facts->replaces, facts->recover_of);

    if (facts->secret == SECRET_UNUSED || is_same(facts->volume_cluster, facts->secret_cluster)) {
        return decide_node(facts, out);
    }
    if (waits_for_api(facts, out) || (!is_wanted && stops_for_secret(facts, out)) ||
        stops_for_pin(facts, "volume", facts->volume_cluster, out)) {
        return true;
    }
    return (is_wanted ? waits_for_members_to_stop(facts, out)
                      : waits_for_empty_peers(facts, out)) ||
           decide(out, PREPARE_WRITE_SECRET, "writing the secret %s for the new cluster %s",
                  facts->secret_name, facts->volume_cluster);
}

/* --- an empty volume -------------------------------------------------------------------------- */

/* Without an expected id, all members must agree, but for those of a cluster that is given up. */
static bool joins(const struct prepare_facts *facts, struct prepare_decision *out)
{
    const char *cluster = expected(facts);
    bool is_admitted = false;

    for (size_t i = 0; i < facts->n_peers && !is_set(expected(facts)); i++) {
        const struct discovered *peer = &facts->peers[i];

        if (prepare_peer_admits(peer, peer->cluster) &&
            !is_same(peer->cluster, facts->recover_of)) {
            if (differ(cluster, peer->cluster)) {
                return decide(out, PREPARE_WAIT,
                              "waiting: the other nodes run in two clusters, %s and %s. Set "
                              "cluster.id to the correct ID." PREPARE_NEW_VALUES,
                              cluster, peer->cluster);
            }
            cluster = peer->cluster;
        }
    }
    for (size_t i = 0; i < facts->n_peers; i++) {
        is_admitted = is_admitted || prepare_peer_admits(&facts->peers[i], cluster);
    }
    out->cluster = cluster;
    return is_admitted && !is_same(cluster, facts->recover_of) &&
           decide(out, PREPARE_JOIN, "joining cluster %s", cluster);
}

static bool decide_empty_in_recovery(const struct prepare_facts *facts,
                                     struct prepare_decision *out)
{
    if (!is_chosen(facts)) {
        return decide(out, PREPARE_WAIT, "waiting for %s to replace cluster %s: see its log",
                      is_set(facts->recover_node) ? facts->recover_node : "recovery.node",
                      facts->recover_of);
    }
    if (!facts->has_backup) {
        return decide(out, PREPARE_WAIT,
                      "waiting: the volume of %s is empty, so nothing can be recovered from it. "
                      "Specify a pod with data as recovery.node, or a backup as "
                      "recovery.backupClaim." PREPARE_NEW_VALUES,
                      facts->name);
    }
    return waits_to_restore(facts, out) ||
           decide(out, PREPARE_RESTORE, "restoring a backup to replace cluster %s",
                  facts->recover_of);
}

static bool waits_for_join_secret(const struct prepare_facts *facts, struct prepare_decision *out)
{
    const struct discovered *member = find(facts, PEER_MEMBER, "");

    if (facts->secret == SECRET_UNUSED) {
        return !facts->has_join_secret &&
               decide(out, PREPARE_WAIT,
                      "waiting for join.secret_file: the key join-secret of "
                      "identity.existingSecret needs %d to %d characters",
                      SHARED_SECRET_MIN, SHARED_SECRET_MAX);
    }
    if (facts->secret == SECRET_MISSING) {
        return member != NULL &&
               decide(out, PREPARE_WAIT,
                      "waiting for the secret %s, which is missing although %s runs in cluster %s. "
                      "Restore it, or delete the pod %s: it writes the secret when it starts",
                      facts->secret_name, member->name, member->cluster, member->name);
    }
    return (!is_set(facts->secret_cluster) || !facts->has_join_secret) &&
           decide(out, PREPARE_WAIT,
                  "waiting: the secret %s has no valid key %s. A pod whose volume has data writes "
                  "it when it starts. If there never was a cluster, delete the secret",
                  facts->secret_name, is_set(facts->secret_cluster) ? "join-secret" : "cluster-id");
}

/* A cluster exists, or did, but nobody admits this node to it. */
static bool waits_for_cluster(const struct prepare_facts *facts, struct prepare_decision *out)
{
    const char *cluster = expected(facts);

    for (size_t i = 0; i < facts->n_peers; i++) {
        const struct discovered *peer = &facts->peers[i];

        if (peer->state == PEER_MEMBER && !differ(cluster, peer->cluster)) {
            return decide(out, PREPARE_WAIT,
                          "waiting: %s runs in cluster %s, but does not know this join secret. If "
                          "the secret has changed, delete the pod %s: it reads it when it starts",
                          peer->name, peer->cluster, peer->name);
        }
    }
    if (!is_set(cluster)) {
        return false;
    }
    if (find(facts, PEER_SILENT, "") != NULL || find(facts, PEER_MEMBER, "") != NULL) {
        return decide(out, PREPARE_WAIT,
                      "waiting for a node of cluster %s to start, since this volume is empty. If "
                      "none does, their logs show why." PREPARE_MANUAL,
                      cluster);
    }
    return decide(out, PREPARE_WAIT,
                  "waiting: all volumes are empty, but cluster %s existed, so no new cluster is "
                  "created. To continue, reattach the old volumes; restore a backup (recovery.of, "
                  "recovery.node, recovery.backupClaim); or, to start over without the data, unset "
                  "cluster.id and %s%s." PREPARE_NEW_VALUES,
                  cluster,
                  facts->secret == SECRET_UNUSED ? "set cluster.found" : "delete the secret ",
                  facts->secret_name);
}

static bool decide_founding(const struct prepare_facts *facts, struct prepare_decision *out)
{
    if (!facts->is_first) {
        return decide(out, PREPARE_WAIT,
                      "waiting for the first node to bootstrap a cluster, or for a node with data "
                      "to start: see their logs");
    }
    if (facts->secret == SECRET_UNUSED && !facts->may_found) {
        return decide(
            out, PREPARE_WAIT,
            "waiting for a node with data. If this is the first install, set "
            "cluster.found once; if all volumes are lost, restore a backup." PREPARE_NEW_VALUES);
    }
    return waits_for_empty_peers(facts, out) ||
           decide(out, PREPARE_FOUND, "bootstrapping a cluster: all volumes are empty");
}

static bool decide_empty(const struct prepare_facts *facts, struct prepare_decision *out)
{
    /* If the secret is lost, a member of another cluster shows that the recovery is long over. */
    bool is_over = !is_set(expected(facts)) && find(facts, PEER_MEMBER, facts->recover_of) != NULL;

    if (waits_for_api(facts, out) || stops_for_pin(facts, "secret", facts->secret_cluster, out) ||
        joins(facts, out)) {
        return true;
    }
    if (is_recovering(facts) && !is_over) {
        return decide_empty_in_recovery(facts, out);
    }
    return waits_for_join_secret(facts, out) || waits_for_cluster(facts, out) ||
           decide_founding(facts, out);
}

static bool decide_restoring(const struct prepare_facts *facts, struct prepare_decision *out)
{
    if (is_chosen(facts) && facts->has_backup) {
        return decide_empty_in_recovery(facts, out);
    }
    return decide(out, PREPARE_STOP,
                  "the volume of %s contains an incomplete restore. Set the `recovery` values as "
                  "they were, or delete its claim and this pod." PREPARE_MANUAL,
                  facts->name);
}

void prepare_decide(const struct prepare_facts *facts, struct prepare_decision *out)
{
    PRE(facts->secret == SECRET_PRESENT || !is_set(facts->secret_cluster));
    *out = (struct prepare_decision){.cluster = ""};
    switch (facts->volume) {
    case VOLUME_EMPTY:
        decide_empty(facts, out);
        break;
    case VOLUME_NODE:
        decide_node(facts, out);
        break;
    case VOLUME_NEW_NODE:
        decide_new_node(facts, out);
        break;
    case VOLUME_DAMAGED:
        decide(out, PREPARE_START, "the volume has a damaged node, which will join again");
        break;
    case VOLUME_RECOVERING:
        decide(out, PREPARE_RECOVER, "finishing an interrupted recovery");
        break;
    case VOLUME_RESTORING:
        decide_restoring(facts, out);
        break;
    }
    POST(out->text[0] != '\0');
}
