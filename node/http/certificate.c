#include "node/http/certificate.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/stream/stream.h"
#include "node/access/issuers/certificates.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/login.h"
#include "node/http/private.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr size_t CHAIN_MAX = 256 * 1024; /* PEM is longer than the form used by TLS. */

void certificate_ask(struct connection *connection)
{
    const struct http_listener_options *options = &connection->listener->options;
    struct buffer authorities;
    struct catalog_txn txn;

    if (options->tls == NULL || options->is_internal || options->worker->catalog == NULL) {
        return;
    }
    buffer_init(&authorities, (size_t)PROVIDERS_MAX * PROVIDER_SETTINGS_SIZE);
    catalog_read(options->worker->catalog, &txn);
    certificate_authorities(&txn, &authorities);
    catalog_read_end(&txn);
    if (authorities.size > 0) {
        connection->may_have_certificate = true;
        stream_ask_certificate(&connection->stream, buffer_view(&authorities));
    }
    buffer_release(&authorities);
}

/* The connection's certificate as a login, checked now or recently. NULL: there is none. */
static struct certificate_login *login_of(struct connection *connection, struct catalog_txn *txn,
                                          uint64_t now_ms)
{
    struct certificate_login *login = connection->certificate;
    struct buffer chain;

    if (login != NULL && certificate_login_counts(login, txn, now_ms)) {
        return login;
    }
    buffer_init(&chain, CHAIN_MAX);
    if (stream_certificates(&connection->stream, &chain)) {
        login = login != NULL ? login : memory_zero(sizeof *login);
        connection->certificate = login;
        (void)certificate_login_check(login, txn, buffer_view(&chain), now_ms);
    } else {
        connection->may_have_certificate = false;
    }
    buffer_release(&chain);
    return login;
}

/* Like a job, the caller cannot get a key or session, which could outlast the certificate. */
static void become(struct exchange *exchange, const struct certificate_login *login)
{
    exchange_log_in_as(exchange, bytes_of_string(login->user), 0);
    exchange->credential.revision = login->user_revision;
    exchange->credential.issuer_revision = login->issuer_revision;
    memcpy(exchange->credential.issuer, login->issuer, sizeof login->issuer);
    exchange->job = json_pack("{s:s}", "issuer", login->issuer);
    CHECK(exchange->job != NULL);
}

bool certificate_log_in(struct exchange *exchange)
{
    struct connection *connection = exchange->connection;
    struct worker *worker = exchange->worker;
    const struct certificate_login *login;
    struct catalog_txn txn;

    if (connection == NULL || !connection->may_have_certificate) {
        return false;
    }
    catalog_read(worker->catalog, &txn);
    login = login_of(connection, &txn, agreed_time_ms(worker));
    catalog_read_end(&txn);
    if (login == NULL || login->user[0] == '\0') {
        return false;
    }
    become(exchange, login);
    return true;
}

bool certificate_still_counts(struct exchange *exchange, struct catalog_txn *txn, uint64_t now_ms)
{
    const struct certificate_login *login =
        exchange->connection != NULL ? login_of(exchange->connection, txn, now_ms) : NULL;

    return login != NULL && bytes_equal_string(exchange_actor(exchange), login->user);
}

const char *certificate_refusal(const struct exchange *exchange)
{
    const struct connection *connection = exchange->connection;
    const struct certificate_login *login = connection != NULL ? connection->certificate : NULL;

    return login != NULL && login->user[0] == '\0' && exchange->identity.kind == IDENTITY_ANONYMOUS
               ? login->why.text
               : NULL;
}

void certificate_forget(struct connection *connection)
{
    free(connection->certificate);
    connection->certificate = NULL;
}
