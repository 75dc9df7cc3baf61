/* Tracks the leader and the nodes that answer: one thread for each node, since a paused node keeps
 * its watcher waiting. */

#include "cli/drill/watch.h"

#include "base/assert.h"
#include "base/json.h"
#include "cli/drill/drill.h"
#include "cli/drill/http.h"
#include "cli/drill/nodes.h"
#include "cli/drill/proof.h"
#include "raft/consensus.h"

#include <uv.h>

constexpr int WATCH_PACE_MS = 50;
constexpr int WATCH_TIMEOUT_MS = 800;
constexpr int FULL_BYTES = 1024 * 1024; /* Less is full, whatever the node's mark. */

static void add_event(struct drill_watch *watch, enum drill_event_kind kind, unsigned node,
                      uint64_t term)
{
    if (watch->n_events < DRILL_EVENTS_MAX) {
        watch->events[watch->n_events++] =
            (struct drill_event){kind, node, term, drill_now_us(watch->setup)};
    }
}

/* Only a leader's own word counts: a follower that has voted in a new term goes on naming the old
 * leader until it hears from the new one. */
static bool leads(const struct drill_watcher *watcher, const json_t *view)
{
    const char *id = json_member_string(view, "leader");

    return id != NULL && strcmp(watcher->watch->setup->nodes[watcher->node].id, id) == 0;
}

static void see(const struct drill_watch *watch, uint64_t *at_us, bool is_seen)
{
    if (is_seen && *at_us == 0) {
        *at_us = drill_now_us(watch->setup);
    }
}

/* The node measured its uptime after asked_us, so its process started no earlier than computed
 * here. */
static void note_signs(struct drill_watcher *watcher, const json_t *view, uint64_t asked_us)
{
    const json_t *node = json_object_get(view, "node");
    int64_t uptime_ms = json_member_int(node, "uptime_ms", -1);
    int64_t free_bytes = json_member_int(node, "free_bytes", -1);
    uint64_t *signs_us = watcher->sightings.signs_us;

    if (view == NULL) {
        watcher->silences++;
        watcher->sightings.silent_us = asked_us;
    } else {
        watcher->silences = 0;
        watcher->sightings.answered_us = drill_now_us(watcher->watch->setup);
    }
    see(watcher->watch, &signs_us[DRILL_SIGN_AWAY], watcher->silences >= 2);
    see(watcher->watch, &signs_us[DRILL_SIGN_RESTARTED],
        uptime_ms >= 0 && (uint64_t)uptime_ms < (asked_us - watcher->since_us) / 1000);
    see(watcher->watch, &signs_us[DRILL_SIGN_DISK_FULL],
        free_bytes >= 0 && json_member_int(node, "total_bytes", 0) > 0 &&
            (free_bytes < FULL_BYTES || free_bytes <= json_member_int(node, "kept_free_bytes", 0)));
}

static void note(struct drill_watcher *watcher, const json_t *view, uint64_t asked_us)
{
    struct drill_watch *watch = watcher->watch;

    uv_mutex_lock(&watch->lock);
    if ((view != NULL) != watcher->is_there) {
        watcher->is_there = view != NULL;
        add_event(watch, view != NULL ? DRILL_NODE_BACK : DRILL_NODE_GONE, watcher->node, 0);
    }
    if (asked_us >= watcher->since_us) {
        note_signs(watcher, view, asked_us);
    }
    if (view != NULL) {
        uint64_t term = (uint64_t)json_member_int(view, "term", 0);

        if (term > watch->term && leads(watcher, view)) {
            watch->term = term;
            watch->leader = watcher->node;
            add_event(watch, DRILL_LEADER, watcher->node, term);
            for (unsigned i = 0; i < drill_count_nodes(watch->setup); i++) {
                see(watch, &watch->watchers[i].sightings.elected_us, i != watcher->node);
            }
        }
    }
    uv_mutex_unlock(&watch->lock);
}

static bool reports_bad_disk(const struct drill_watcher *watcher, const json_t *view)
{
    const char *own_id = watcher->watch->setup->nodes[watcher->node].id;
    const json_t *member;
    size_t i;

    json_array_foreach(json_object_get(view, "members"), i, member)
    {
        const char *id = json_member_string(member, "id");
        const char *health = json_member_string(member, "health");

        if (id != NULL && health != NULL && strcmp(id, own_id) == 0) {
            return health_has_bad_disk(health_of_name(health));
        }
    }
    return false;
}

static void ask_readiness(struct drill_watcher *watcher, struct drill_http *http,
                          const json_t *view, uint64_t view_asked_us)
{
    struct drill_watch *watch = watcher->watch;
    const struct drill_call call = {
        .method = "GET", .node = watcher->node, .path = "/readyz", .timeout_ms = WATCH_TIMEOUT_MS};
    uint64_t asked_us = drill_now_us(watch->setup), *signs_us = watcher->sightings.signs_us;

    if (drill_http_call(http, &call) != 503) {
        return;
    }
    uv_mutex_lock(&watch->lock);
    if (asked_us >= watcher->since_us) {
        see(watch, &signs_us[DRILL_SIGN_UNREADY], true);
        see(watch, &signs_us[DRILL_SIGN_DISK_BAD],
            view_asked_us >= watcher->since_us && reports_bad_disk(watcher, view));
    }
    uv_mutex_unlock(&watch->lock);
}

static void watch_thread(void *data)
{
    struct drill_watcher *watcher = data;
    struct drill_http http;

    drill_http_open(&http, watcher->watch->setup);
    while (!atomic_load(&watcher->watch->is_stopping)) {
        uint64_t asked_us = drill_now_us(http.setup);
        json_t *view = drill_http_json(&http, watcher->node, "/api/v1/cluster", WATCH_TIMEOUT_MS);

        note(watcher, view, asked_us);
        if (view != NULL) {
            ask_readiness(watcher, &http, view, asked_us);
        }
        json_decref(view);
        uv_sleep(WATCH_PACE_MS);
    }
    drill_http_close(&http);
}

void drill_watch_start(struct drill_watch *watch, const struct drill_setup *setup)
{
    int rv;

    watch->setup = setup;
    watch->n_events = 0;
    watch->term = 0;
    watch->leader = 0;
    atomic_init(&watch->is_stopping, false);
    rv = uv_mutex_init(&watch->lock);
    CHECK(rv == 0);
    for (unsigned i = 0; i < drill_count_nodes(setup); i++) {
        watch->watchers[i] = (struct drill_watcher){.watch = watch, .node = i, .is_there = true};
    }
    for (unsigned i = 0; i < drill_count_nodes(setup); i++) {
        rv = uv_thread_create(&watch->threads[i], watch_thread, &watch->watchers[i]);
        CHECK(rv == 0);
    }
}

void drill_watch_stop(struct drill_watch *watch)
{
    atomic_store(&watch->is_stopping, true);
    for (size_t i = 0; i < drill_count_nodes(watch->setup); i++) {
        int rv = uv_thread_join(&watch->threads[i]);

        CHECK(rv == 0);
    }
    uv_mutex_destroy(&watch->lock);
}

void drill_watch_expect(struct drill_watch *watch, unsigned node)
{
    struct drill_watcher *watcher = &watch->watchers[node];

    uv_mutex_lock(&watch->lock);
    watcher->silences = 0;
    watcher->since_us = drill_now_us(watch->setup);
    watcher->sightings = (struct drill_sightings){.elected_us = 0};
    uv_mutex_unlock(&watch->lock);
}

void drill_watch_sightings(struct drill_watch *watch, unsigned node, struct drill_sightings *out)
{
    uv_mutex_lock(&watch->lock);
    *out = watch->watchers[node].sightings;
    uv_mutex_unlock(&watch->lock);
}

bool drill_watch_leader(struct drill_watch *watch, unsigned *node)
{
    bool is_known;

    uv_mutex_lock(&watch->lock);
    is_known = watch->term > 0;
    *node = watch->leader;
    uv_mutex_unlock(&watch->lock);
    return is_known;
}
