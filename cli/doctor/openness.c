#include "cli/doctor/openness.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/client.h"
#include "cli/doctor/findings.h"
#include "node/core/peers/admin_route.h"
#include "node/core/peers/blocking.h"
#include "node/core/peers/environment_proxy.h"

#include <string.h>

constexpr int REQUEST_MS = 5000;
constexpr int PATIENCE_MS = 400; /* For an address that earlier requests have found dead. */
constexpr unsigned ANSWER_MAX = 64 * 1024;

/* host: the value of the Host header, or NULL for that of the URL. */
static bool is_administrator(struct blocking *http, const struct cli_client *client,
                             const char *host)
{
    const char *server = client->server;
    int size = (int)strlen(server) - (server[strlen(server) - 1] == '/');
    const struct blocking_request request = {.url = CLI_PATH("%.*s/api/v1/session", size, server),
                                             .agent = BLOCKING_AGENT,
                                             .trusts_anybody = true,
                                             .patience_ms = PATIENCE_MS,
                                             .connect_ms = REQUEST_MS,
                                             .timeout_ms = REQUEST_MS};
    json_t *session = NULL;
    struct buffer text;
    bool is_let_in;

    buffer_init(&text, ANSWER_MAX);
    blocking_begin(http, &request);
    if (host != NULL) {
        blocking_header(http, "Host: %s", host);
    }
    is_let_in = blocking_run(http, &text) &&
                json_parse(buffer_view(&text), ANSWER_MAX, &session, NULL) == OK &&
                json_is_true(json_object_get(session, "administrator"));
    json_decref(session);
    buffer_release(&text);
    return is_let_in;
}

void openness_ask(const struct cli_client *client, const json_t *cluster, struct findings *out)
{
    struct blocking *http;
    bool is_open;

    (void)cluster;
    if (url_is_local(client->server) || admin_route_applies(client->admin, client->server)) {
        return;
    }
    http = blocking_new();
    is_open = is_administrator(http, client, NULL);
    if (!is_open && (http->status == 0 || http->status >= 500)) {
        findings_add(out, FINDING_GOOD, "access",
                     "access without a login was not checked, because %s did not answer",
                     client->server);
        findings_mark_skipped(out);
    } else if (is_open || is_administrator(http, client, "localhost")) {
        /* The second request finds a proxy that passes on whatever Host a stranger chooses. */
        findings_add(out, FINDING_BAD, "access",
                     "anyone who can reach %s is an administrator, without a login",
                     client->server);
        findings_fix(out, "On each node, remove the setting open, or the option --open, and "
                          "restart the node. Then check caisson audit list.");
    }
    blocking_free(http);
}
