#include "node/core/traffic/recent.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text/letters.h"
#include "node/core/traffic/request.h"
#include "store/catalog/command.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

struct item {
    char id[LOG_ORIGIN_MAX + 1]; /* "": the place is free. */
    char user[ACTOR_MAX + 1], method[8], path[200], why[200];
    uint64_t peer, ended_ms, ms, received, sent;
    unsigned status;
    bool is_cut;
};

/* The newest item is before next. */
struct ring {
    struct item *items;
    size_t n, next;
};

struct recent {
    uv_mutex_t lock;
    struct ring all, failed;
};

struct recent *recent_open(void)
{
    struct recent *recent = memory_zero(sizeof *recent);

    CHECK(uv_mutex_init(&recent->lock) == 0);
    recent->all = (struct ring){memory_zero_array(RECENT_MAX, sizeof(struct item)), RECENT_MAX, 0};
    recent->failed = (struct ring){memory_zero_array(RECENT_FAILED_MAX, sizeof(struct item)),
                                   RECENT_FAILED_MAX, 0};
    return recent;
}

void recent_close(struct recent *recent)
{
    uv_mutex_destroy(&recent->lock);
    free(recent->all.items);
    free(recent->failed.items);
    free(recent);
}

/* Drops a character that would be cut in two at the end. */
static void copy_text(char *out, size_t size, struct bytes text)
{
    size_t n = letters_start(text, size - 1).size;

    if (n > 0) {
        memcpy(out, text.data, n);
    }
    out[n] = '\0';
}

/* 401 and 404 are normal steps of pushes and pulls. */
static bool has_failed(const struct request_facts *request)
{
    return request->is_cut ||
           (request->status >= 400 && request->status != 401 && request->status != 404);
}

static void ring_add(struct ring *ring, const struct item *item)
{
    ring->items[ring->next] = *item;
    ring->next = (ring->next + 1) % ring->n;
}

void recent_add(struct recent *recent, const struct request_facts *request)
{
    struct item item = {.peer = request->peer,
                        .ended_ms = request->ended_ms,
                        .ms = request->ms,
                        .received = request->received,
                        .sent = request->sent,
                        .status = request->status,
                        .is_cut = request->is_cut};

    memcpy(item.id, request->origin->id, sizeof item.id);
    copy_text(item.user, sizeof item.user, request->user);
    copy_text(item.method, sizeof item.method, request->method);
    copy_text(item.path, sizeof item.path, request->path);
    copy_text(item.why, sizeof item.why, bytes_of_string(request->why));
    uv_mutex_lock(&recent->lock);
    ring_add(has_failed(request) ? &recent->failed : &recent->all, &item);
    uv_mutex_unlock(&recent->lock);
}

/* --- finding ---------------------------------------------------------------------------------- */

/* The newest items with this id, at most RECENT_ANSWER_MAX from both rings. */
static size_t ring_find(const struct ring *ring, struct bytes id, struct item *out, size_t n)
{
    for (size_t i = 1; i <= ring->n && n < RECENT_ANSWER_MAX; i++) {
        const struct item *item = &ring->items[(ring->next + ring->n - i) % ring->n];

        if (item->id[0] == '\0') {
            break;
        }
        if (bytes_equal_string(id, item->id)) {
            out[n++] = *item;
        }
    }
    return n;
}

static int compare_times(const void *left, const void *right)
{
    const struct item *a = left, *b = right;
    uint64_t a_began = a->ended_ms - a->ms, b_began = b->ended_ms - b->ms;

    return (a_began > b_began) - (a_began < b_began);
}

/* JSON cannot contain bytes that are not UTF-8. */
static json_t *text_of(const char *text)
{
    json_t *value = json_string(text);

    return value != NULL ? value : json_string("?");
}

static json_t *describe(const struct item *item, const char *node)
{
    json_t *object = json_object();
    char time[CLOCK_TEXT_MAX], peer[17];

    clock_format(item->ended_ms - item->ms, time);
    json_object_set_new(object, "node", text_of(node));
    json_object_set_new(object, "time", json_string(time));
    json_object_set_new(object, "user", text_of(item->user));
    json_object_set_new(object, "method", text_of(item->method));
    json_object_set_new(object, "path", text_of(item->path));
    json_object_set_new(object, "status", json_integer((json_int_t)item->status));
    json_object_set_new(object, "ms", json_integer((json_int_t)item->ms));
    json_object_set_new(object, "received", json_integer((json_int_t)item->received));
    json_object_set_new(object, "sent", json_integer((json_int_t)item->sent));
    if (item->why[0] != '\0') {
        json_object_set_new(object, "because", text_of(item->why));
    }
    if (item->is_cut) {
        json_object_set_new(object, "cut", json_true());
    }
    if (item->peer != 0) {
        snprintf(peer, sizeof peer, "%016" PRIx64, item->peer);
        json_object_set_new(object, "peer", json_string(peer));
    }
    return object;
}

void recent_find(struct recent *recent, struct bytes id, const char *node, json_t *out)
{
    struct item *found = memory_zero_array(RECENT_ANSWER_MAX, sizeof *found);
    size_t n;

    uv_mutex_lock(&recent->lock);
    n = ring_find(&recent->failed, id, found, 0);
    n = ring_find(&recent->all, id, found, n);
    uv_mutex_unlock(&recent->lock);
    qsort(found, n, sizeof *found, compare_times);
    for (size_t i = 0; i < n; i++) {
        json_array_append_new(out, describe(&found[i], node));
    }
    free(found);
}
