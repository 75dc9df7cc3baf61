/* Caches that share a budget. Values only claim their sizes, so the tests need little memory. */

#include "base/cache.h"
#include "tests/lib/test.h"

#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

constexpr int CACHES = 5;
constexpr int NAMES = 24;
constexpr int STEPS = 1500;

static _Atomic uint64_t now_ms;

int clock_gettime(clockid_t clock, struct timespec *out)
{
    uint64_t ms = now_ms;

    (void)clock;
    *out = (struct timespec){.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000};
    return 0;
}

static unsigned draw(uint64_t *seed, unsigned n)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(*seed >> 33) % n;
}

static struct cache_kind pulled = {
    .limit = 24 * CACHE_MIB, .reserve = 8 * CACHE_MIB, .n_buckets = 4};
static struct cache_kind sorted = {.limit = CACHE_BUDGET, .n_buckets = 1};
static struct cache_kind searched = {
    .limit = CACHE_BUDGET, .reserve = 6 * CACHE_MIB, .idle_ms = 300, .n_buckets = 16};
static struct cache_kind walked = {
    .limit = 20 * CACHE_MIB, .reserve = 12 * CACHE_MIB, .idle_ms = 50, .n_buckets = 16};
static struct cache_kind *const kinds[CACHES] = {&pulled, &pulled, &sorted, &searched, &walked};

static atomic_size_t n_values; /* The number of values that were not freed yet. */

static void count_release(void *)
{
    n_values--;
}

static struct cache_key key_of(const unsigned *name, const unsigned *version)
{
    return (struct cache_key){bytes_of(name, sizeof *name), bytes_of(version, sizeof *version)};
}

static void add(struct cache *cache, unsigned name, unsigned version, unsigned content, size_t size)
{
    unsigned *value = cache_value_new(sizeof *value, count_release);

    n_values++;
    *value = content;
    cache_add(cache, key_of(&name, &version), value, size);
    cache_value_release(value);
}

static bool has(struct cache *cache, unsigned name)
{
    unsigned version = 0;
    void *value = cache_find(cache, key_of(&name, &version));

    cache_value_release(value);
    return value != NULL;
}

/* --- against a model -------------------------------------------------------------------------- */

struct model {
    struct slot {
        size_t size; /* 0: there is no entry. */
        unsigned version, content;
        uint64_t used_ms;
    } slots[CACHES][NAMES];
    size_t outside;
};

static size_t cache_size(const struct model *model, size_t cache)
{
    size_t size = 0;

    for (size_t name = 0; name < NAMES; name++) {
        size += model->slots[cache][name].size;
    }
    return size;
}

/* With NULL, it returns the size of everything. */
static size_t kind_size(const struct model *model, const struct cache_kind *kind)
{
    size_t size = kind == NULL ? model->outside : 0;

    for (size_t i = 0; i < CACHES; i++) {
        size += kind == NULL || kinds[i] == kind ? cache_size(model, i) : 0;
    }
    return size;
}

static bool evict_oldest(struct model *model, const bool may_lose[CACHES], uint64_t idle_ms)
{
    struct slot *oldest = NULL;

    for (size_t i = 0; i < (size_t)CACHES * NAMES; i++) {
        struct slot *slot = &model->slots[i / NAMES][i % NAMES];

        if (slot->size > 0 && may_lose[i / NAMES] && now_ms - slot->used_ms >= idle_ms &&
            (oldest == NULL || slot->used_ms < oldest->used_ms)) {
            oldest = slot;
        }
    }
    if (oldest != NULL) {
        oldest->size = 0;
    }
    return oldest != NULL;
}

static bool fit_budget(struct model *model, const struct cache_kind *own, size_t size)
{
    while (kind_size(model, NULL) + size > CACHE_BUDGET) {
        bool is_owed = own != NULL && kind_size(model, own) + size <= own->reserve;
        bool may_lose[CACHES];

        for (size_t i = 0; i < CACHES; i++) {
            may_lose[i] = kinds[i] == own ? !is_owed
                                          : kind_size(model, kinds[i]) > kinds[i]->reserve;
        }
        if (!evict_oldest(model, may_lose, own == NULL || is_owed ? 0 : own->idle_ms)) {
            return false;
        }
    }
    return true;
}

static void model_add(struct model *model, size_t cache, unsigned name, struct slot fresh)
{
    const struct cache_kind *own = kinds[cache];
    struct slot *slot = &model->slots[cache][name];
    bool only_own[CACHES] = {false};
    size_t taken = model->outside;

    if (slot->size > 0 && slot->version == fresh.version) {
        return;
    }
    slot->size = 0;
    for (size_t i = 1; i < CACHES; i++) { /* The first two have the same kind. */
        size_t size = kinds[i] == own ? 0 : kind_size(model, kinds[i]);

        taken += size < kinds[i]->reserve ? size : kinds[i]->reserve;
    }
    if (fresh.size > own->limit || taken + fresh.size > CACHE_BUDGET) {
        return;
    }
    only_own[cache] = true;
    while (cache_size(model, cache) + fresh.size > own->limit) {
        if (!evict_oldest(model, only_own, own->idle_ms)) {
            return;
        }
    }
    if (fit_budget(model, own, fresh.size)) {
        *slot = fresh;
    }
}

static size_t count_entries(const struct model *model)
{
    size_t n = 0;

    for (size_t i = 0; i < (size_t)CACHES * NAMES; i++) {
        n += model->slots[i / NAMES][i % NAMES].size > 0;
    }
    return n;
}

/* Returns what an entry counts beyond the size that it claims. */
static size_t measure_overhead(void)
{
    struct cache *cache = cache_open(&sorted);
    size_t size;

    add(cache, 0, 0, 0, 0);
    size = cache_total_size();
    cache_close(cache);
    return size;
}

static void check_find(struct cache *cache, struct slot *slot, unsigned name, unsigned version)
{
    unsigned *value = cache_find(cache, key_of(&name, &version));

    assert_int_equal(value != NULL, slot->size > 0 && slot->version == version);
    if (value != NULL) {
        assert_int_equal(*value, slot->content);
        slot->used_ms = now_ms;
    }
    cache_value_release(value);
}

static void run_seed(uint64_t seed, size_t overhead)
{
    struct model model = {.outside = 0};
    struct cache *caches[CACHES];
    unsigned usual_size = (1 + draw(&seed, 4)) << 20;

    for (size_t i = 0; i < CACHES; i++) {
        caches[i] = cache_open(kinds[i]);
    }
    for (unsigned step = 0; step < STEPS; step++) {
        unsigned i = draw(&seed, CACHES), name = draw(&seed, NAMES), what = draw(&seed, 200);
        unsigned version = draw(&seed, 6) == 0;
        size_t size = draw(&seed, draw(&seed, 40) == 0 ? 70u << 20 : usual_size);

        now_ms += 1 + (draw(&seed, 100) == 0 ? draw(&seed, 400) : 0);
        if (what == 0) {
            cache_close(caches[i]);
            caches[i] = cache_open(kinds[i]);
            for (name = 0; name < NAMES; name++) {
                model.slots[i][name].size = 0;
            }
        } else if (what < 4) {
            size = draw(&seed, CACHE_BUDGET / 2);
            cache_count_outside(model.outside, size);
            model.outside = size;
            assert_true(fit_budget(&model, NULL, 0));
        } else if (what < 100) {
            add(caches[i], name, version, step, size);
            model_add(&model, i, name, (struct slot){overhead + size, version, step, now_ms});
        } else {
            check_find(caches[i], &model.slots[i][name], name, version);
        }
        assert_int_equal(cache_total_size(), kind_size(&model, NULL));
        assert_true(cache_total_size() <= CACHE_BUDGET);
        assert_int_equal(n_values, count_entries(&model));
    }
    for (size_t i = 0; i < CACHES; i++) {
        cache_close(caches[i]);
    }
    cache_count_outside(model.outside, 0);
    assert_int_equal(cache_total_size() + n_values, 0);
}

static void test_cache__agrees_with_a_model(void **)
{
    size_t overhead = measure_overhead();

    for (uint64_t seed = 1; seed <= 30; seed++) {
        run_seed(seed, overhead);
    }
}

/* --- what the rules are for ------------------------------------------------------------------- */

static void test_cache__a_long_list_leaves_the_reserve_of_others(void **)
{
    struct cache *manifests = cache_open(&pulled), *lists = cache_open(&sorted);

    for (unsigned name = 0; name < 20; name++) {
        add(manifests, name, 0, 0, CACHE_MIB - 1000);
    }
    add(lists, 0, 0, 0, 60 * CACHE_MIB);
    assert_true(!has(lists, 0) && cache_total_size() > 19 * CACHE_MIB);
    add(lists, 0, 0, 0, 55 * CACHE_MIB);
    assert_true(has(lists, 0));
    for (unsigned name = 0; name < 20; name++) {
        assert_int_equal(has(manifests, name), name >= 11);
    }
    cache_close(manifests);
    cache_close(lists);
}

static void test_cache__a_walk_that_does_not_fit_keeps_its_beginning(void **)
{
    struct cache *cache = cache_open(&walked);

    for (unsigned step = 0; step < 3 * 25; step++, now_ms++) {
        assert_int_equal(has(cache, step % 25), step >= 25 && step % 25 < 20);
        add(cache, step % 25, 0, 0, CACHE_MIB - 1000);
    }
    cache_close(cache);
}

static void test_cache__a_reference_outlives_its_entry(void **)
{
    const struct cache_key key = {.name = BYTES_LITERAL("name")};
    struct cache *cache = cache_open(&sorted);
    void *value;

    cache_add_copy(cache, key, BYTES_LITERAL("content"));
    value = cache_find(cache, key);
    cache_close(cache);
    assert_true(bytes_equal_string(cache_value_bytes(value), "content"));
    cache_value_release(value);
}

/* --- threads ---------------------------------------------------------------------------------- */

struct user {
    pthread_t thread;
    uint64_t seed;
    struct cache *common;
    unsigned n_wrong;
};

static void *use_caches(void *data)
{
    struct user *user = data;
    struct cache *own = cache_open(&pulled);

    for (unsigned step = 0; step < 20000; step++, now_ms++) {
        struct cache *cache = draw(&user->seed, 2) == 0 ? own : user->common;
        unsigned name = draw(&user->seed, NAMES), version = draw(&user->seed, 2);
        unsigned *value = cache_find(cache, key_of(&name, &version));

        if (value == NULL) {
            add(cache, name, version, 2 * name + version, 2 * CACHE_MIB);
        }
        user->n_wrong += value != NULL && *value != 2 * name + version;
        user->n_wrong += cache_total_size() > CACHE_BUDGET;
        cache_value_release(value);
    }
    cache_close(own);
    return NULL;
}

static void test_cache__threads_evict_from_each_other(void **)
{
    struct cache *common = cache_open(&sorted);
    struct user users[4];

    for (size_t i = 0; i < 4; i++) {
        users[i] = (struct user){.seed = i, .common = common};
        assert_int_equal(pthread_create(&users[i].thread, NULL, use_caches, &users[i]), 0);
    }
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(pthread_join(users[i].thread, NULL), 0);
        assert_int_equal(users[i].n_wrong, 0);
    }
    cache_close(common);
    assert_int_equal(cache_total_size() + n_values, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cache__agrees_with_a_model),
        cmocka_unit_test(test_cache__a_long_list_leaves_the_reserve_of_others),
        cmocka_unit_test(test_cache__a_walk_that_does_not_fit_keeps_its_beginning),
        cmocka_unit_test(test_cache__a_reference_outlives_its_entry),
        cmocka_unit_test(test_cache__threads_evict_from_each_other),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
