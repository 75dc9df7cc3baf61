#include "node/cluster/take_over_plan.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/random.h"
#include "base/tls/tls_authority.h"
#include "node/core/secret_file.h"

#include <pthread.h>
#include <string.h>

constexpr unsigned PLAN_MAX = 64 * 1024;

/* Two requests must not both find that the member has no plan. The lock of the data directory keeps
 * other processes out. */
static pthread_mutex_t changing = PTHREAD_MUTEX_INITIALIZER;

enum error take_over_plan_make(const char *from, const char *founder, const char *actor,
                               json_t **out, struct reason *why)
{
    struct buffer ca, key;
    char cluster[33];
    enum error error;

    random_hex(cluster, 16);
    buffer_init(&ca, PLAN_MAX);
    buffer_init(&key, PLAN_MAX);
    error = tls_make_ca(cluster, &ca, &key, why);
    *out = error != OK ? NULL
                       : json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "from", from, "cluster",
                                   cluster, "founder", founder, "actor", actor, "ca",
                                   buffer_string(&ca), "ca_key", buffer_string(&key));
    buffer_release(&ca);
    secret_release(&key);
    return error;
}

bool take_over_plan_is_valid(const json_t *plan, const char *from)
{
    static const char *const texts[] = {"founder", "actor", "ca", "ca_key"};
    uint8_t id[16];

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (json_member_bytes(plan, texts[i]).size == 0) {
            return false;
        }
    }
    return bytes_equal_string(json_member_bytes(plan, "from"), from) &&
           hex_parse(json_member_bytes(plan, "cluster"), id, sizeof id);
}

bool take_over_plan_is_decided(const json_t *plan)
{
    return json_is_true(json_object_get(plan, "is_decided"));
}

enum error take_over_plan_read(const char *directory, const char *from, json_t **out,
                               struct reason *why)
{
    json_t *plan = NULL;
    struct buffer text;
    enum error error = durable_read(directory, TAKE_OVER_PLAN_FILE, PLAN_MAX, &text, why);

    if (error == OK && (json_parse(buffer_view(&text), PLAN_MAX, &plan, NULL) != OK ||
                        json_member_string(plan, "from") == NULL ||
                        !take_over_plan_is_valid(plan, json_member_string(plan, "from")))) {
        error = fail(why, ERROR_CORRUPT,
                     "%s/" TAKE_OVER_PLAN_FILE " is damaged: finish the take-over without this "
                     "node, and then join it with `caisson cluster join --keep-content`",
                     directory);
    }
    *out = error == OK && take_over_plan_is_valid(plan, from) ? json_incref(plan) : NULL;
    json_decref(plan);
    secret_release(&text);
    return error == ERROR_NOT_FOUND ? OK : error;
}

static enum error store(const char *directory, json_t *plan, bool is_decided, struct reason *why)
{
    struct buffer text;
    enum error error;

    json_object_set_new(plan, "is_decided", json_boolean(is_decided));
    buffer_init(&text, PLAN_MAX);
    json_write(&text, plan);
    error = buffer_status(&text) == OK
                ? durable_write(directory, TAKE_OVER_PLAN_FILE, 0600, buffer_view(&text), why)
                : fail(why, ERROR_INVALID, "the plan of the take-over is too large");
    secret_release(&text);
    return error;
}

enum error take_over_plan_pledge(const char *directory, const char *from, const json_t *offered,
                                 json_t **held, struct reason *why)
{
    enum error error;

    *held = NULL;
    if (!take_over_plan_is_valid(offered, from)) {
        return fail(why, ERROR_INVALID, "this is not a plan for a take-over of cluster %s", from);
    }
    CHECK(pthread_mutex_lock(&changing) == 0);
    error = take_over_plan_read(directory, from, held, why);
    if (error == OK && *held == NULL) {
        json_t *plan = json_deep_copy(offered);

        error = store(directory, plan, false, why);
        *held = error == OK ? json_incref(plan) : NULL;
        json_decref(plan);
    }
    CHECK(pthread_mutex_unlock(&changing) == 0);
    return error;
}

enum error take_over_plan_decide(const char *directory, const char *from, const char *cluster,
                                 struct reason *why)
{
    enum error error;
    json_t *plan;

    CHECK(pthread_mutex_lock(&changing) == 0);
    error = take_over_plan_read(directory, from, &plan, why);
    if (error == OK) {
        error = plan != NULL && strcmp(json_member_string(plan, "cluster"), cluster) == 0
                    ? store(directory, plan, true, why)
                    : fail(why, ERROR_NOT_FOUND, "this node has no part in that take-over");
    }
    CHECK(pthread_mutex_unlock(&changing) == 0);
    json_decref(plan);
    return error;
}
