#include "cli/drill/standby.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/controls.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/drill/drill.h"
#include "cli/drill/faults.h"
#include "cli/drill/http.h"
#include "cli/drill/layers.h"
#include "cli/drill/nodes.h"
#include "cli/drill/signals.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

constexpr unsigned PUSH_PACE_US = 200000;
constexpr int POLL_MS = 20;
constexpr int REQUEST_MS = 2000;
/* A node that lacks most content lists most images in its report. */
constexpr size_t OUTPUT_MAX = 1 << 28;
/* The refusal of durable_lock(), which only the directory of a running node causes. */
#define IN_USE  "another process is using"
#define COMMAND "`caisson cluster recover --data-dir DIR --dry-run -o json`"

/* --- the recovery point ----------------------------------------------------------------------- */

/* A pull would prove nothing, because a standby node forwards it if it lacks the blob. This reads
 * the node's own copy of the catalog, where a member is a holder only once it has stored the file.
 * Returns the standby nodes among the holders. */
static uint32_t find_holders(struct drill_http *http, unsigned node, const struct digest *digest)
{
    const struct drill_setup *setup = http->setup;
    char text[DIGEST_TEXT_MAX], path[DIGEST_TEXT_MAX + 64];
    uint32_t holders = DRILL_NO_NODES;
    const json_t *holder;
    json_t *blob;
    size_t i;

    digest_format(digest, text);
    snprintf(path, sizeof path, "/api/v1/blobs/%s?consistency=stale", text);
    blob = drill_http_json(http, node, path, REQUEST_MS);
    json_array_foreach(json_object_get(blob, "holders"), i, holder)
    {
        for (size_t k = setup->n_nodes; k < drill_count_nodes(setup); k++) {
            holders |= strcmp(cli_text(holder, "id"), setup->nodes[k].id) == 0 ? DRILL_NODE(k) : 0;
        }
    }
    json_decref(blob);
    return holders;
}

static bool is_whole(struct drill_http *http, unsigned node, struct drill_image *image)
{
    for (size_t i = 0; i < DRILL_PART_N; i++) {
        if (image->holders[i] == DRILL_NO_NODES) {
            image->holders[i] = find_holders(http, node, &image->parts[i]);
        }
        if (image->holders[i] == DRILL_NO_NODES) {
            return false;
        }
    }
    return true;
}

static void note_lag(struct drill_standby *standby, uint64_t lag_us)
{
    standby->lag_us = lag_us > standby->lag_us ? lag_us : standby->lag_us;
}

/* New images may overtake older content that the site still lacks, so its own lag counts as well.
 * Returns false if that is unknown. */
static bool note_site_lag(struct drill_http *http, struct drill_standby *standby)
{
    json_t *view = drill_http_json(http, 0, "/api/v1/sites", REQUEST_MS);
    const json_t *site = json_array_get(json_object_get(view, "sites"), 1);
    int64_t lag_ms = json_member_int(site, "lag_ms", -1);
    bool is_known = lag_ms >= 0 && strcmp(cli_text(site, "name"), http->setup->standby_site) == 0;

    if (is_known) {
        note_lag(standby, (uint64_t)lag_ms * 1000);
    }
    json_decref(view);
    return is_known;
}

static enum error push_image(const struct drill_setup *setup, struct drill_layers *layers,
                             struct drill_standby *standby, struct reason *why)
{
    struct drill_image *image = &standby->images[standby->n_pushed];
    enum error error = drill_layers_push(layers, (unsigned)(standby->n_pushed % setup->n_nodes),
                                         &image->parts[DRILL_PART_LAYER],
                                         &image->parts[DRILL_PART_MANIFEST], why);

    image->acknowledged_us = drill_now_us(setup);
    digest_of(DIGEST_SHA256, BYTES_LITERAL("{}"), &image->parts[DRILL_PART_CONFIG]);
    standby->n_pushed += error == OK;
    return error;
}

/* Only the oldest image that is not whole matters for the lag, so only that is asked for. */
static enum error follow_images(struct drill_http *http, struct drill_layers *layers,
                                struct drill_standby *standby, struct reason *why)
{
    const struct drill_setup *setup = http->setup;
    uint64_t next_push_us = 0;
    enum error error = OK;
    size_t turn = 0;

    while (error == OK && standby->n_whole < DRILL_STANDBY_IMAGES &&
           standby->lag_us / 1000 <= setup->max_lag_ms) {
        struct drill_image *oldest = &standby->images[standby->n_whole];
        bool has_arrived = false;

        if (standby->n_whole < standby->n_pushed) {
            has_arrived =
                is_whole(http, (unsigned)(setup->n_nodes + turn % setup->n_standby), oldest);
            note_lag(standby, drill_now_us(setup) - oldest->acknowledged_us);
            standby->n_whole += has_arrived;
            turn += !has_arrived;
        }
        if (strncmp(http->error, "403", 3) == 0) {
            return fail(why, ERROR_DENIED, "only an administrator can see which nodes have a blob");
        }
        if (standby->n_pushed < DRILL_STANDBY_IMAGES && drill_now_us(setup) >= next_push_us) {
            error = push_image(setup, layers, standby, why);
            next_push_us = drill_now_us(setup) + PUSH_PACE_US;
        }
        error = error == OK ? drill_sleep(has_arrived ? 0 : POLL_MS, why) : error;
    }
    return error;
}

enum error drill_standby_measure(struct drill_http *http, struct drill_layers *layers,
                                 struct drill_standby *standby, struct reason *why)
{
    const struct drill_setup *setup = http->setup;
    enum error error;

    (void)note_site_lag(http, standby); /* It may still become known. */
    error = follow_images(http, layers, standby, why);
    if (error != OK || standby->n_whole < DRILL_STANDBY_IMAGES) {
        return error;
    }
    standby->is_measured = note_site_lag(http, standby);
    return standby->is_measured
               ? OK
               : fail(why, ERROR_IO,
                      "%s does not know the lag of the site %s: wait until `caisson site list` "
                      "shows it",
                      setup->nodes[0].name, setup->standby_site);
}

/* --- the rehearsal ---------------------------------------------------------------------------- */

/* Returns 0 if the node does not tell. */
static uint64_t read_applied_index(struct drill_http *http, unsigned node)
{
    json_t *view = drill_http_json(http, node, "/api/v1/cluster", REQUEST_MS);
    const json_t *member;
    int64_t index = 0;
    size_t i;

    json_array_foreach(json_object_get(view, "members"), i, member)
    {
        if (strcmp(cli_text(member, "id"), http->setup->nodes[node].id) == 0) {
            index = json_member_int(member, "applied_index", 0);
        }
    }
    json_decref(view);
    return (uint64_t)index;
}

/* Exit codes cannot tell a hook without the action from the expected refusal, but the text can. */
static enum error try_action(const struct drill_faults *injector, unsigned node, struct reason *why)
{
    struct reason said = {"it printed nothing"};
    struct buffer output;
    bool is_refused;

    buffer_init(&output, OUTPUT_MAX);
    is_refused = drill_faults_rehearse(injector, node, true, &output, &said) != OK &&
                 strstr(buffer_string(&output), IN_USE) != NULL;
    if (output.size > 0) {
        const char *text = buffer_string(&output);

        snprintf(said.text, sizeof said.text, "%.*s", (int)strcspn(text, "\n"), text);
        controls_hide(said.text);
    }
    buffer_release(&output);
    return is_refused ? OK
                      : fail(why, ERROR_UNSUPPORTED,
                             "no node was stopped, because the hook's action 'rehearse' does not "
                             "run " COMMAND " on %s (%.80s)",
                             injector->setup->nodes[node].name, said.text);
}

enum error drill_standby_choose(struct drill_http *http, const struct drill_faults *injector,
                                struct drill_standby *standby, unsigned *node, struct reason *why)
{
    const struct drill_setup *setup = http->setup;
    uint32_t holders = standby->images[DRILL_STANDBY_IMAGES - 1].holders[DRILL_PART_LAYER];

    /* With a holder of the newest layer, the dry run has a new file to find. */
    for (*node = (unsigned)setup->n_nodes; !drill_nodes_have(holders, *node); ++*node) {
        CHECK(*node < drill_count_nodes(setup));
    }
    standby->applied_index = read_applied_index(http, *node);
    if (standby->applied_index == 0) {
        return fail(why, ERROR_IO, "%s does not report its state: check it with `caisson status`",
                    setup->nodes[*node].name);
    }
    return try_action(injector, *node, why);
}

static bool was_claimed(const struct drill_standby *standby, unsigned node, const json_t *text)
{
    struct digest digest;

    if (!json_is_string(text) ||
        digest_parse(bytes_of_string(json_string_value(text)), &digest) != OK) {
        return false;
    }
    for (size_t i = 0; i < standby->n_whole; i++) {
        for (size_t k = 0; k < DRILL_PART_N; k++) {
            if (drill_nodes_have(standby->images[i].holders[k], node) &&
                digest_equal(&standby->images[i].parts[k], &digest)) {
                return true;
            }
        }
    }
    return false;
}

/* Other missing content is normal: it is on the site's other nodes, or still under way. */
static bool lacks_claimed_file(const struct drill_standby *standby, unsigned node,
                               const json_t *report)
{
    const json_t *image, *missing;
    size_t i, k;

    json_array_foreach(json_object_get(report, "images"), i, image)
    {
        json_array_foreach(json_object_get(image, "missing"), k, missing)
        {
            if (was_claimed(standby, node, missing)) {
                return true;
            }
        }
    }
    return false;
}

static enum error check_findings(const struct drill_setup *setup, unsigned node,
                                 const json_t *report, const struct drill_standby *standby,
                                 struct reason *why)
{
    const char *name = setup->nodes[node].name;
    int64_t last_index = json_member_int(report, "last_index", 0);

    if (strcmp(cli_text(report, "node"), name) != 0 ||
        strcmp(cli_text(report, "from"), setup->cluster) != 0) {
        return fail(why, ERROR_IO,
                    "the hook's action 'rehearse' printed no report about %s of this cluster. It "
                    "must print only the output of " COMMAND,
                    name);
    }
    if (json_member_string(report, "damage") != NULL) {
        return fail(why, ERROR_CORRUPT,
                    "the dry run found damage in the log of %s: replace that node", name);
    }
    if (last_index < (int64_t)standby->applied_index) {
        return fail(why, ERROR_IO,
                    "the dry run found entries only up to %" PRId64 ", but %s had applied %" PRIu64
                    ". Check that it reads the data directory in use",
                    last_index, name, standby->applied_index);
    }
    if (lacks_claimed_file(standby, node, report)) {
        return fail(
            why, ERROR_CORRUPT,
            "the dry run did not find a file that %s had reported as stored: check its disk", name);
    }
    return OK;
}

enum error drill_standby_check_report(const struct drill_setup *setup, unsigned node,
                                      struct bytes output, struct drill_standby *standby,
                                      struct reason *why)
{
    json_t *result = NULL;
    enum error error;

    if (json_parse_foreign(output, OUTPUT_MAX, OUTPUT_MAX, &result, NULL) != OK) {
        result = NULL;
    }
    /* Only a real recovery prints a join token, with or without -o json. */
    standby->is_recovered = json_object_get(result, "token") != NULL ||
                            (result == NULL && output.size > 0 &&
                             memmem(output.data, output.size, "Join token", 10) != NULL);
    error = standby->is_recovered
                ? fail(why, ERROR_IO,
                       "the hook's action 'rehearse' lacks --dry-run, and made %s a cluster of its "
                       "own. It stays stopped: delete it with `caisson node delete`, and join it "
                       "again with `caisson cluster join --force`",
                       setup->nodes[node].name)
                : check_findings(setup, node, json_object_get(result, "report"), standby, why);
    json_decref(result);
    return error;
}

enum error drill_standby_rehearse(const struct drill_faults *injector, unsigned node,
                                  struct drill_standby *standby, struct reason *why)
{
    const struct drill_setup *setup = injector->setup;
    uint64_t from_us = drill_now_us(setup), to_us;
    struct buffer output;
    enum error error;

    buffer_init(&output, OUTPUT_MAX);
    error = drill_faults_rehearse(injector, node, false, &output, why);
    to_us = drill_now_us(setup);
    if (error == OK) {
        error = drill_standby_check_report(setup, node, buffer_view(&output), standby, why);
    } else {
        reason_prefix(why, "the dry run of the recovery failed");
    }
    standby->dry_run_us = error == OK ? to_us - from_us : 0;
    buffer_release(&output);
    return error;
}
