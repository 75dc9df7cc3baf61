#include "node/access/wanted.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/shares.h"

#include <stdlib.h>
#include <uv.h>

struct entry {
    char *repository, *reference, *user; /* Owned; NULL: the place is free. */
    uint64_t account, count, last_ms;
};

struct wanted {
    uv_mutex_t lock;
    struct entry items[WANTED_MAX];
    struct shares shares;
};

struct wanted *wanted_open(void)
{
    struct wanted *wanted = memory_zero(sizeof *wanted);

    CHECK(uv_mutex_init(&wanted->lock) == 0);
    return wanted;
}

static void entry_free(struct entry *entry)
{
    free(entry->repository);
    free(entry->reference);
    free(entry->user);
    *entry = (struct entry){};
}

void wanted_close(struct wanted *wanted)
{
    for (size_t i = 0; i < WANTED_MAX; i++) {
        entry_free(&wanted->items[i]);
    }
    uv_mutex_destroy(&wanted->lock);
    free(wanted);
}

static bool goes_before(const struct wanted *wanted, const struct entry *a, const struct entry *b)
{
    bool a_has_most = shares_held(&wanted->shares, a->account) > WANTED_MAX / 2;
    bool b_has_most = shares_held(&wanted->shares, b->account) > WANTED_MAX / 2;

    return a_has_most != b_has_most ? a_has_most : a->last_ms < b->last_ms;
}

/* The matching entry, else a free place, else the one with the oldest request. A user who has more
 * than half of the entries loses one first. */
static struct entry *place_of(struct wanted *wanted, struct bytes repository,
                              struct bytes reference, struct bytes user)
{
    struct entry *place = &wanted->items[0];

    for (size_t i = 0; i < WANTED_MAX; i++) {
        struct entry *entry = &wanted->items[i];

        if (entry->repository == NULL) {
            return entry; /* Places are filled in order. */
        }
        if (bytes_equal_string(repository, entry->repository) &&
            bytes_equal_string(reference, entry->reference) &&
            bytes_equal_string(user, entry->user)) {
            return entry;
        }
        place = goes_before(wanted, entry, place) ? entry : place;
    }
    shares_give_back(&wanted->shares, place->account, 1);
    entry_free(place);
    return place;
}

void wanted_add(struct wanted *wanted, struct bytes repository, struct bytes reference,
                struct bytes user, uint64_t now_ms)
{
    struct entry *entry;

    uv_mutex_lock(&wanted->lock);
    entry = place_of(wanted, repository, reference, user);
    if (entry->repository == NULL) {
        entry->repository = bytes_to_string(repository);
        entry->reference = bytes_to_string(reference);
        entry->user = bytes_to_string(user);
        entry->account = hash_bytes(0, user);
        shares_add(&wanted->shares, entry->account, 1);
    }
    if (entry->count == 0 || now_ms >= entry->last_ms + WANTED_AGAIN_MS) {
        entry->count++;
        entry->last_ms = now_ms;
    }
    uv_mutex_unlock(&wanted->lock);
}

static bool is_of_remote(const char *repository, struct bytes remote)
{
    return strncmp(repository, (const char *)remote.data, remote.size) == 0 &&
           repository[remote.size] == '/';
}

json_t *wanted_list(struct wanted *wanted, struct bytes remote)
{
    json_t *list = json_array();

    uv_mutex_lock(&wanted->lock);
    for (size_t i = 0; i < WANTED_MAX && wanted->items[i].repository != NULL; i++) {
        const struct entry *entry = &wanted->items[i];

        if (is_of_remote(entry->repository, remote)) {
            json_array_append_new(
                list, json_pack("{s:s, s:s, s:s, s:I, s:I}", "repository", entry->repository,
                                "reference", entry->reference, "user", entry->user, "count",
                                (json_int_t)entry->count, "last_ms", (json_int_t)entry->last_ms));
        }
    }
    uv_mutex_unlock(&wanted->lock);
    return list;
}

static bool is_same(const json_t *a, const json_t *b)
{
    static const char *const keys[] = {"repository", "reference", "user"};

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (!json_equal(json_object_get(a, keys[i]), json_object_get(b, keys[i]))) {
            return false;
        }
    }
    return true;
}

static bool is_valid(const json_t *entry)
{
    return json_member_string(entry, "repository") != NULL &&
           json_member_string(entry, "reference") != NULL &&
           json_member_string(entry, "user") != NULL && json_member_int(entry, "count", 0) > 0 &&
           json_member_int(entry, "last_ms", -1) >= 0;
}

static void merge_one(json_t *list, json_t *other)
{
    int64_t last_ms = json_member_int(other, "last_ms", 0);
    json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        if (is_same(entry, other)) {
            int64_t count = json_member_int(entry, "count", 0) + json_member_int(other, "count", 0);

            json_object_set_new(entry, "count", json_integer(count));
            if (last_ms > json_member_int(entry, "last_ms", 0)) {
                json_object_set_new(entry, "last_ms", json_integer(last_ms));
            }
            return;
        }
    }
    json_array_append(list, other);
}

void wanted_merge(json_t *list, const json_t *others)
{
    json_t *other;
    size_t i;

    json_array_foreach(others, i, other)
    {
        if (is_valid(other)) {
            merge_one(list, other);
        }
    }
}
