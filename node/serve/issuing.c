#include "node/serve/issuing.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/log.h"
#include "base/tls/tls.h"
#include "base/tls/tls_clock.h"
#include "base/tls/tls_context.h"
#include "base/tls/tls_names.h"
#include "node/cluster/client_certificate.h"
#include "node/cluster/files.h"
#include "node/cluster/tls_identity.h"
#include "node/core/config_tls.h"
#include "node/core/secret_file.h"
#include "node/serve/private.h"
#include "node/serve/reload.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <string.h>

constexpr int TICK_MS = 2000;
constexpr int AWAITING_MS = 50; /* Until a new member has the CA's key, it is not ready. */

static void store_work(uv_work_t *work)
{
    struct issuing *issuing = container_of(work, struct issuing, work);
    struct reason why;

    if (client_certificate_store(issuing->node->files->directory, buffer_view(&issuing->pem),
                                 &why) != OK) {
        LOG_WARN("the certificate for clients is in use, but was not saved: %s", why.text);
    }
}

static void stored_cb(uv_work_t *work, int status)
{
    struct issuing *issuing = container_of(work, struct issuing, work);

    CHECK(status == 0);
    secret_release(&issuing->pem);
    issuing->is_storing = false;
}

static void issue(struct issuing *issuing, const struct cluster_cas *cas)
{
    struct node *node = issuing->node;
    char fingerprint[TLS_FINGERPRINT_MAX];
    struct tls_context *fresh;
    struct reason why;
    struct buffer pem;

    if (client_certificate_make(reload_config(node), node->files, cas, issuing->interfaces,
                                tls_clock_ms(), &pem, &why) != OK ||
        client_certificate_open(buffer_view(&pem), &fresh, &why) != OK ||
        tls_certificate_fingerprint(buffer_view(&cas->certificate), fingerprint, &why) != OK) {
        LOG_ERROR("the certificate for clients could not be issued: %s", why.text);
        secret_release(&pem);
        return;
    }
    tls_context_renew(node->client_tls, fresh);
    node->self.awaits_certificate = false;
    LOG_INFO("clients get a new certificate from the CA in %s/" CA_FILE
             ", whose SHA-256 fingerprint is %s",
             node->files->directory, fingerprint);
    /* A disk that hangs must not hold up a renewal. */
    if (issuing->is_storing) {
        secret_release(&pem);
        return;
    }
    issuing->pem = pem;
    issuing->is_storing = true;
    CHECK(uv_queue_work(&node->loop, &issuing->work, store_work, stored_cb) == 0);
}

/* One that has not begun was issued while the clock was ahead. */
static bool is_due(struct tls_context *context)
{
    uint64_t now_ms = tls_clock_ms();
    struct tls_period period;

    tls_context_period(context, &period);
    return tls_period_left(&period, now_ms) < 50 || !tls_period_has_begun(&period, now_ms);
}

void issuing_check(struct issuing *issuing)
{
    struct node *node = issuing->node;
    const struct config *config = reload_config(node);
    uint8_t basis[SHA256_SIZE];
    struct cluster_cas cas;
    struct catalog_txn txn;
    enum error error;

    /* A reload can bring an operator's certificate, and take it away again. */
    if (node->client_tls == NULL || !config_uses_cluster_ca(config)) {
        memset(issuing->basis, 0, sizeof issuing->basis);
        node->self.awaits_certificate = false;
        return;
    }
    catalog_read(node->catalog, &txn);
    error = cluster_cas_read(&txn, &cas);
    catalog_read_end(&txn);
    if (error == OK && !tls_identity_is_newer(node->files, &cas)) {
        const struct bytes parts[] = {buffer_view(&cas.all), bytes_of_string(config->tls_names),
                                      bytes_of_string(issuing->interfaces)};

        sha256_of(parts, sizeof parts / sizeof parts[0], basis);
        if (memcmp(basis, issuing->basis, sizeof basis) != 0 || is_due(node->client_tls)) {
            memcpy(issuing->basis, basis, sizeof basis);
            issue(issuing, &cas);
        }
    }
    cluster_cas_release(&cas);
}

/* Such a node serves any address that its machine gets, as from DHCP. */
static bool needs_interfaces(const struct config *config)
{
    return config_uses_cluster_ca(config) &&
           (address_is_wildcard(config->listen) || address_is_wildcard(config->mirror_listen));
}

static void look_work(uv_work_t *work)
{
    client_certificate_interfaces(container_of(work, struct issuing, look)->seen);
}

static void looked_cb(uv_work_t *work, int status)
{
    struct issuing *issuing = container_of(work, struct issuing, look);

    CHECK(status == 0);
    if (issuing->seen[0] != '\0') { /* Otherwise the look has failed. */
        memcpy(issuing->interfaces, issuing->seen, sizeof issuing->interfaces);
    }
    issuing->is_looking = false;
}

static void timer_cb(uv_timer_t *timer)
{
    struct issuing *issuing = container_of(timer, struct issuing, timer);

    issuing_check(issuing);
    if (!issuing->is_looking && needs_interfaces(reload_config(issuing->node))) {
        issuing->is_looking = true;
        CHECK(uv_queue_work(timer->loop, &issuing->look, look_work, looked_cb) == 0);
    }
    CHECK(uv_timer_start(timer, timer_cb,
                         issuing->node->self.awaits_certificate ? AWAITING_MS : TICK_MS, 0) == 0);
}

void issuing_start(struct issuing *issuing, struct node *node)
{
    issuing->node = node;
    if (needs_interfaces(node->config)) {
        client_certificate_interfaces(issuing->interfaces);
    }
    CHECK(uv_timer_init(&node->loop, &issuing->timer) == 0);
    timer_cb(&issuing->timer);
}

void issuing_close(struct issuing *issuing)
{
    uv_close((uv_handle_t *)&issuing->timer, NULL);
}
