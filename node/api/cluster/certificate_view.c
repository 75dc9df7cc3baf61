#include "node/api/cluster/certificate_view.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/tls/tls.h"
#include "base/tls/tls_clock.h"
#include "node/api/cluster/cluster_view.h"
#include "node/core/control/troubles.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/members.h"

/* Members renew their certificates for each other after half of their lifetime. If less than this
 * is left, in per cent, the renewal fails. */
constexpr unsigned PEERS_LEFT = 45;

#define WARNING_CODE "certificate"

static struct tls_period period_of(const struct certificate_times *times)
{
    return (struct tls_period){(int64_t)times->begins_s, (int64_t)times->ends_s};
}

void certificates_take(struct catalog_txn *txn, struct cluster_view *view)
{
    struct cluster_record cluster;

    for (size_t i = 0; i < view->n_members; i++) {
        struct member_view *member = &view->members[i];
        struct member_certificates told;

        if (catalog_member_certificates(txn, member->id, &told) == OK) {
            member->peers = period_of(&told.peers);
            member->clients = period_of(&told.clients);
        }
    }
    if (catalog_cluster(txn, &cluster) != OK ||
        tls_certificate_period(cluster.ca_certificate, &view->ca, NULL) != OK) {
        view->ca = (struct tls_period){0, 0};
    }
}

/* --- JSON ------------------------------------------------------------------------------------- */

static void format_end(const struct tls_period *period, char text[CLOCK_TEXT_MAX])
{
    clock_format((uint64_t)period->ends_s * 1000, text);
}

static void add_end(json_t *object, const char *key, const struct tls_period *period)
{
    char text[CLOCK_TEXT_MAX];

    if (period->ends_s > 0) {
        format_end(period, text);
        json_object_set_new(object, key, json_string(text));
    }
}

json_t *certificates_json(const struct member_view *member)
{
    json_t *object;

    if (member->peers.ends_s == 0) {
        return NULL;
    }
    object = json_object();
    add_end(object, "peers", &member->peers);
    add_end(object, "clients", &member->clients);
    return object;
}

static void warn_of_peers(const struct member_view *member, uint64_t now_ms, json_t *cluster)
{
    bool has_ended = tls_period_has_ended(&member->peers, now_ms);
    char ends[CLOCK_TEXT_MAX];

    if (member->peers.ends_s == 0 || tls_period_left(&member->peers, now_ms) >= PEERS_LEFT) {
        return;
    }
    format_end(&member->peers, ends);
    cluster_add_warning(
        cluster, WARNING_CODE,
        json_sprintf("%s should have renewed its cluster certificate, which %s %s: %s",
                     member->name, has_ended ? "expired at" : "ends at", ends,
                     member->reachable ? "its log shows the cause"
                                       : "it renews the certificate when it starts"));
}

static void warn_of_clients(const struct member_view *member, uint64_t now_ms, json_t *cluster)
{
    const struct tls_period *period = &member->clients;
    bool has_ended = tls_period_has_ended(period, now_ms);
    char ends[CLOCK_TEXT_MAX];

    if (period->ends_s == 0 || !tls_period_ends_soon(period, now_ms)) {
        return;
    }
    format_end(period, ends);
    cluster_add_warning(
        cluster, WARNING_CODE,
        json_sprintf("the certificate that %s presents to clients %s %s: install a new "
                     "one as its tls.certificate and tls.key; with acme.directory, the "
                     "leader's log shows why it was not renewed",
                     member->name, has_ended ? "expired at" : "ends at", ends));
}

static void warn_of_refusal(const struct cluster_view *view, const struct member_view *member,
                            json_t *cluster)
{
    const struct member_status *told = view_status(view, member->id);

    if (member->id == view->log.id ? view->refuses_certificate
                                   : member->reachable && told != NULL &&
                                         (told->troubles & TROUBLE_REFUSES_CERTIFICATE) != 0) {
        cluster_add_warning(
            cluster, WARNING_CODE,
            json_sprintf(
                "%s cannot load its current tls.certificate and tls.key: it still presents the old "
                "certificate to clients, and would fail to restart. Its log shows the cause",
                member->name));
    }
}

void certificates_warn(const struct cluster_view *view, json_t *cluster)
{
    uint64_t now_ms = tls_clock_ms();

    for (size_t i = 0; i < view->n_members; i++) {
        warn_of_refusal(view, &view->members[i], cluster);
        warn_of_peers(&view->members[i], now_ms, cluster);
        warn_of_clients(&view->members[i], now_ms, cluster);
    }
}
