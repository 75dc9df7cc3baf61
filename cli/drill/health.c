#include "cli/drill/health.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cluster/sites.h"
#include "cli/doctor/member_tls.h"
#include "cli/drill/drill.h"
#include "cli/drill/http.h"
#include "cli/drill/nodes.h"
#include "cli/drill/signals.h"
#include "cli/member_labels.h"
#include "node/core/peers/blocking.h"

#include <inttypes.h>
#include <stdio.h>

constexpr int POLL_MS = 50;
constexpr int REQUEST_MS = 1000;
constexpr int NOTICE_MS = 5000; /* Nodes close a link after three seconds of silence. */

struct wait {
    /* Tests one node's view of the cluster. If it returns false, it has written what. */
    bool (*holds)(struct wait *wait, unsigned node, const json_t *view);
    uint32_t asked; /* The nodes at which it must hold. */
    const char *site;
    bool had_copies;
    struct drill_http http;
    uint64_t from_ms, asked_ms; /* The start of the wait, and of the last request. */
    char what[DRILL_HEALTH_SIZE];
};

static const char *last_error(const struct drill_http *http)
{
    return http->blocking->code != CURLE_OK ? blocking_error(http->blocking) : http->error;
}

static bool holds_at(struct wait *wait, unsigned node)
{
    json_t *view;
    bool holds;

    wait->asked_ms = clock_monotonic_ms();
    view = drill_http_json(&wait->http, node, "/api/v1/cluster", REQUEST_MS);
    if (view == NULL) {
        snprintf(wait->what, sizeof wait->what, "%s does not list the members: %s%s",
                 wait->http.setup->nodes[node].name, last_error(&wait->http),
                 member_tls_is_refused(wait->http.blocking) ? ". " MEMBER_TLS_FIX : "");
        return false;
    }
    holds = wait->holds(wait, node, view);
    json_decref(view);
    return holds;
}

/* On ERROR_IO, why is wait->what. */
static enum error wait_until(const struct drill_setup *setup, struct wait *wait,
                             uint64_t timeout_ms, struct reason *why)
{
    enum error error = OK;
    unsigned node = 0;

    wait->from_ms = clock_monotonic_ms();
    drill_http_open(&wait->http, setup);
    while (error == OK && node < drill_count_nodes(setup)) {
        if (!drill_nodes_have(wait->asked, node) || holds_at(wait, node)) {
            node++;
        } else if (clock_monotonic_ms() >= wait->from_ms + timeout_ms) {
            error = fail(why, ERROR_IO, "%s", wait->what);
        } else {
            error = drill_sleep(POLL_MS, why);
            node = 0;
        }
    }
    drill_http_close(&wait->http);
    return error;
}

/* --- ready ------------------------------------------------------------------------------------ */

static bool answers_ready(struct wait *wait, unsigned node)
{
    const struct drill_call call = {
        .method = "GET", .node = node, .path = "/readyz", .timeout_ms = REQUEST_MS};
    struct drill_http *http = &wait->http;
    long status = drill_http_call(http, &call);

    if (status != 200) { /* The body of a 503 starts with the reason. */
        snprintf(wait->what, sizeof wait->what, "%s: %.*s", http->setup->nodes[node].name,
                 status == 503 ? (int)strcspn(buffer_string(&http->body), "\n") : -1,
                 status == 503 ? buffer_string(&http->body) : http->error);
    }
    return status == 200;
}

static bool is_ready(struct wait *wait, unsigned node, const json_t *view)
{
    const json_t *member;
    size_t i;

    if (!answers_ready(wait, node)) {
        return false;
    }
    json_array_foreach(json_object_get(view, "members"), i, member)
    {
        const char *role = json_member_string(member, "role");
        bool votes = !json_is_false(json_object_get(member, "votes"));

        if (cli_member_is_standby(member)) {
            continue;
        }
        if (role == NULL || (strcmp(role, "learner") != 0) != votes ||
            !json_is_true(json_object_get(member, "reachable"))) {
            snprintf(wait->what, sizeof wait->what, "%s is not a reachable %s (%s)",
                     cli_text_or(member, "name", "a node"), votes ? "voter" : "storage node",
                     cli_text(json_object_get(view, "can_lose_a_node"), "why"));
            return false;
        }
    }
    return true;
}

enum error drill_check_addresses(const struct drill_setup *setup, struct reason *why)
{
    struct drill_call call = {.method = "GET", .path = "/healthz", .timeout_ms = REQUEST_MS};
    struct drill_http http;
    enum error error = OK;

    drill_http_open(&http, setup);
    for (; error == OK && call.node < setup->n_nodes; call.node++) {
        long status = drill_http_call(&http, &call);

        if (status != 200) { /* One lost packet must not end the drill. */
            status = drill_http_call(&http, &call);
        }
        if (status != 200 && !member_tls_is_refused(http.blocking)) {
            /* If the node has only just failed, the others are about to lose it, too. */
            error = drill_wait_unreachable(setup, DRILL_NODE(call.node), NOTICE_MS, why);
        }
        if (error == ERROR_IO) {
            error = fail(why, ERROR_IO,
                         "this machine cannot connect to %s at %s: %s. Check NO_PROXY, or run the "
                         "drill on a machine that reaches all nodes",
                         setup->nodes[call.node].name, setup->nodes[call.node].url,
                         last_error(&http));
        }
    }
    drill_http_close(&http);
    return error;
}

enum error drill_wait_ready(const struct drill_setup *setup, uint64_t timeout_ms,
                            char what[DRILL_HEALTH_SIZE], struct reason *why)
{
    struct wait wait = {.holds = is_ready, .asked = drill_active_nodes(setup)};
    enum error error = wait_until(setup, &wait, timeout_ms, why);

    memcpy(what, wait.what, sizeof wait.what);
    if (error == ERROR_IO) {
        error = fail(why, ERROR_TIMEOUT, "the cluster is not well after %" PRIu64 " s: %s",
                     timeout_ms / 1000, what);
    }
    return error;
}

/* --- zones ------------------------------------------------------------------------------------ */

static bool is_listed_unreachable(const json_t *view, const char *id)
{
    const json_t *member;
    size_t i;

    json_array_foreach(json_object_get(view, "members"), i, member)
    {
        if (bytes_equal_string(json_member_bytes(member, "id"), id)) {
            return json_is_false(json_object_get(member, "reachable"));
        }
    }
    return false;
}

static bool reaches_only_asked(struct wait *wait, unsigned node, const json_t *view)
{
    const struct drill_setup *setup = wait->http.setup;

    for (unsigned i = 0; i < setup->n_nodes; i++) {
        if (!drill_nodes_have(wait->asked, i) && !is_listed_unreachable(view, setup->nodes[i].id)) {
            snprintf(wait->what, sizeof wait->what, "%s still reaches %s", setup->nodes[node].name,
                     setup->nodes[i].name);
            return false;
        }
    }
    return true;
}

enum error drill_wait_unreachable(const struct drill_setup *setup, uint32_t nodes,
                                  uint64_t timeout_ms, struct reason *why)
{
    struct wait wait = {.holds = reaches_only_asked, .asked = drill_active_nodes(setup) & ~nodes};

    return wait_until(setup, &wait, timeout_ms, why);
}

static bool is_zone_safe(struct wait *wait, unsigned node, const json_t *view)
{
    const json_t *health = json_object_get(view, "can_lose_a_zone");

    (void)node;
    snprintf(wait->what, sizeof wait->what, "%s",
             cli_text_or(health, "why", "it reports no zones"));
    return json_is_true(json_object_get(health, "yes"));
}

enum error drill_wait_zone_safe(const struct drill_setup *setup, uint64_t timeout_ms,
                                struct reason *why)
{
    struct wait wait = {.holds = is_zone_safe, .asked = DRILL_NODE(0)};
    enum error error = wait_until(setup, &wait, timeout_ms, why);

    if (error == ERROR_IO) {
        reason_prefix(why, "the cluster does not confirm that it can lose a zone");
    }
    return error;
}

/* In a busy cluster some new content always lacks a copy, so the age of the oldest decides. The
 * node rounds that age down to seconds. */
static bool has_copies(struct wait *wait, unsigned node, const json_t *view)
{
    int64_t lacking = json_member_int(view, "under_replicated", -1);
    int64_t age_s = json_member_int(view, "under_replicated_seconds", INT64_MAX);

    snprintf(wait->what, sizeof wait->what, "%s reports too few copies of %" PRId64 " blobs",
             wait->http.setup->nodes[node].name, lacking);
    return lacking == 0 || age_s < (int64_t)((wait->asked_ms - wait->from_ms) / 1000);
}

enum error drill_wait_copies(const struct drill_setup *setup, uint64_t timeout_ms,
                             struct reason *why)
{
    struct wait wait = {.holds = has_copies, .asked = drill_active_nodes(setup)};
    enum error error = wait_until(setup, &wait, timeout_ms, why);

    if (error == ERROR_IO) {
        reason_prefix(why, "the copies are not complete after %" PRIu64 " s", timeout_ms / 1000);
    }
    return error;
}

/* --- sites ------------------------------------------------------------------------------------ */

static bool is_standby_up(struct wait *wait, unsigned node, const json_t *view)
{
    const json_t *site = json_array_get(json_object_get(view, "sites"), 1);
    int64_t n_up = json_member_int(site, "nodes_up", 0), n = json_member_int(site, "nodes", -1);
    const char *name = wait->http.setup->nodes[node].name;

    if (!json_is_true(json_object_get(view, "has_quorum"))) {
        snprintf(wait->what, sizeof wait->what, "%s does not reach the leader", name);
        return false;
    }
    snprintf(wait->what, sizeof wait->what, "%s reports that %" PRId64 " of its %zu nodes are up",
             name, n_up, wait->http.setup->n_standby);
    return n_up == n && answers_ready(wait, node);
}

enum error drill_wait_standby(const struct drill_setup *setup, uint32_t nodes, uint64_t timeout_ms,
                              struct reason *why)
{
    struct wait wait = {.holds = is_standby_up, .asked = nodes};
    enum error error = wait_until(setup, &wait, timeout_ms, why);

    if (error == ERROR_IO) {
        reason_prefix(why, "the site %s is not healthy", setup->standby_site);
    }
    return error;
}

static bool is_active(struct wait *wait, unsigned node, const json_t *view)
{
    struct reason left;

    if (!cli_site_has_all_votes(view, wait->site, &left) ||
        !(wait->had_copies || cli_site_has_all_content(view, &left))) {
        snprintf(wait->what, sizeof wait->what, "%s reports that %.200s",
                 wait->http.setup->nodes[node].name, left.text);
        return false;
    }
    /* The count comes from the log, and new pushes raise it again, so one sighting is enough. */
    wait->had_copies = true;
    return true;
}

enum error drill_wait_active(const struct drill_setup *setup, const char *site, uint32_t nodes,
                             uint64_t timeout_ms, struct reason *why)
{
    struct wait wait = {.holds = is_active, .asked = nodes, .site = site};
    enum error error = wait_until(setup, &wait, timeout_ms, why);

    if (error == ERROR_IO) {
        reason_prefix(why, "the switch-over to %s is not complete after %" PRIu64 " s", site,
                      timeout_ms / 1000);
    }
    return error;
}
