#include "node/api/certificates/certificates.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/cluster/acme/jws.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/access/acme.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

static void get_challenge(struct exchange *exchange)
{
    struct bytes token = exchange_parameter(exchange, "token");
    struct acme_record account;
    struct catalog_txn txn;
    struct buffer answer;

    buffer_init(&answer, JWS_TOKEN_MAX + JWS_THUMBPRINT_SIZE + 1);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    if (jws_token_is_valid(token) && catalog_acme(&txn, ACME_ACCOUNT, &account) == OK) {
        buffer_print(&answer, BYTES_FMT "." BYTES_FMT, BYTES_ARG(token), BYTES_ARG(account.text));
    }
    catalog_read_end(&txn);
    if (answer.size > 0) {
        exchange_answer(exchange, 200, "application/octet-stream", buffer_view(&answer));
    } else {
        exchange_fail(exchange, ERROR_NOT_FOUND,
                      &(struct reason){"this registry has no such challenge"});
    }
    buffer_release(&answer);
}

const struct route routes_challenge[] = {
    {HTTP_GET_ | HTTP_HEAD_, "/.well-known/acme-challenge/{token}", ACCESS_PUBLIC, get_challenge},
    {},
};
