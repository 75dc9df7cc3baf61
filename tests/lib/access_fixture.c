#include "tests/lib/access_fixture.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "node/access/access.h"
#include "node/access/bindings.h"
#include "node/access/issuers/keys.h"
#include "node/core/peers/outbound.h"
#include "promotion/evidence/signature.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/access/trust.h"
#include "tests/lib/quoted_json.h"

#include <signal.h>

constexpr int TEXT_MAX = 4096;

/* --- the worker ------------------------------------------------------------------------------- */

static bool is_own_port(void *, const struct sockaddr *)
{
    return false;
}

int access_setup(void **state)
{
    struct access_fixture *fixture = memory_zero(sizeof *fixture);
    const struct outbound_rules rules = {.networks = &fixture->loopback,
                                         .n_networks = 1,
                                         .setting = "access_networks",
                                         .is_own = is_own_port};
    struct worker *worker = &fixture->worker;
    struct reason why;

    (void)signal(SIGPIPE, SIG_IGN); /* As the program does. */
    shop_open(&fixture->catalog);
    log_time_init(&fixture->clock);
    access_set_time(fixture, ACCESS_NOW_MS);
    assert_int_equal(network_parse("127.0.0.1", &fixture->loopback, &why), OK);
    worker_init(worker, 0);
    assert_int_equal(uv_prepare_init(&worker->loop, &fixture->before_poll), 0);
    worker->catalog = fixture->catalog.catalog;
    worker->log_time = &fixture->clock;
    worker->access = access_cache_open(OPEN_NOBODY);
    worker->issuers = issuers_open();
    worker->outbound = outbound_open(&worker->loop, &rules);
    *state = fixture;
    return 0;
}

static void outbound_closed_cb(void *data)
{
    struct worker *worker = data;

    mailbox_close(&worker->mailbox, NULL);
}

int access_teardown(void **state)
{
    struct access_fixture *fixture = *state;
    struct worker *worker = &fixture->worker;

    uv_close((uv_handle_t *)&fixture->before_poll, NULL);
    outbound_close(worker->outbound, outbound_closed_cb, worker);
    assert_int_equal(uv_run(&worker->loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&worker->loop), 0);
    issuers_close(worker->issuers);
    access_cache_close(worker->access);
    log_time_release(&fixture->clock);
    fixture_release(&fixture->catalog);
    free(fixture);
    return 0;
}

void access_set_time(struct access_fixture *fixture, uint64_t now_ms)
{
    fixture->catalog.time_ms = now_ms;
    log_time_tell(&fixture->clock, now_ms, (int64_t)(now_ms - clock_monotonic_ms()));
}

static void before_poll_cb(uv_prepare_t *handle)
{
    if (*(const bool *)handle->data) {
        uv_stop(handle->loop);
    }
}

void access_run(struct access_fixture *fixture, const bool *is_done)
{
    fixture->before_poll.data = (void *)(uintptr_t)is_done;
    assert_int_equal(uv_prepare_start(&fixture->before_poll, before_poll_cb), 0);
    (void)uv_run(&fixture->worker.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_prepare_stop(&fixture->before_poll), 0);
}

static void propose_run(struct task *task)
{
    struct control_propose *request = container_of(task, struct control_propose, task);
    struct access_fixture *fixture = container_of(request->worker, struct access_fixture, worker);

    (void)fixture_apply(&fixture->catalog, &request->bytes);
    request->cb(request, OK, &fixture->catalog.result);
}

void access_propose(struct worker *worker, struct control_propose *request, control_propose_cb cb)
{
    request->worker = worker;
    request->cb = cb;
    request->task.run = propose_run;
    mailbox_post(&worker->mailbox, &request->task);
}

/* --- texts ------------------------------------------------------------------------------------ */

static struct bytes with_double_quotes(const char *text, char out[TEXT_MAX])
{
    char *json = quoted_text(text);

    assert_in_range(snprintf(out, TEXT_MAX, "%s", json), 0, TEXT_MAX - 1);
    free(json);
    return text_of(out);
}

json_t *access_json(const char *format, ...)
{
    char text[TEXT_MAX];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    return quoted_json(text);
}

/* Returns the text up to the next separator, and moves behind that. */
static struct bytes take_until(struct bytes *text, uint8_t separator)
{
    ptrdiff_t at = bytes_find(*text, separator);
    struct bytes part = at < 0 ? *text : bytes_slice(*text, 0, (size_t)at);

    *text = at < 0 ? BYTES_NONE : bytes_slice(*text, (size_t)at + 1, text->size);
    return part;
}

struct buffer access_grants(const char *text)
{
    struct grant_list list = {.n = 0};
    struct buffer packed;

    for (struct bytes rest = text_of(text); rest.size > 0; list.n++) {
        struct bytes glob = take_until(&rest, ' '), actions = take_until(&glob, ':');

        if (bytes_starts_with(actions, text_of("!"))) {
            list.items[list.n].grant = GRANT_DENIES;
            actions = bytes_slice(actions, 1, actions.size);
        }
        while (actions.size > 0) {
            unsigned action = action_of_name(take_until(&actions, ','));

            assert_int_not_equal(action, 0);
            list.items[list.n].grant |= action;
        }
        list.items[list.n].glob = glob;
    }
    buffer_init(&packed, GRANTS_SIZE_MAX);
    grants_pack(&list, &packed);
    return packed;
}

/* --- accounts --------------------------------------------------------------------------------- */

void access_put_user(struct access_fixture *fixture, const char *name, const char *grants)
{
    struct buffer packed = access_grants(grants);
    const struct user_record user = {.name = text_of(name), .bindings = buffer_view(&packed)};

    assert_int_equal(fixture_put_user(&fixture->catalog, &user), OK);
    buffer_release(&packed);
}

uint64_t access_revision(struct access_fixture *fixture, const char *name)
{
    struct user_record user;
    struct catalog_txn txn;

    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of(name), &user), OK);
    catalog_read_end(&txn);
    return user.revision;
}

struct access_key access_put_key(struct access_fixture *fixture, const char *owner,
                                 const char *limits, uint64_t life_ms)
{
    struct buffer packed = access_grants(limits);
    struct access_key key;
    const struct login_key record = {.hash = bytes_of(key.hash, sizeof key.hash),
                                     .owner = text_of(owner),
                                     .limits = limits[0] != '\0' ? buffer_view(&packed)
                                                                 : BYTES_NONE};

    robot_key_make(key.text);
    robot_key_hash(text_of(key.text), key.hash);
    ACCESS_APPLY(fixture, command_key_put, &record, text_of("laptop"), life_ms);
    buffer_release(&packed);
    return key;
}

void access_put_provider(struct access_fixture *fixture, const char *name, enum provider_kind kind,
                         const char *settings)
{
    char text[TEXT_MAX];
    const struct identity_provider provider = {
        .name = text_of(name), .kind = kind, .settings = with_double_quotes(settings, text)};

    ACCESS_APPLY(fixture, command_provider_put, &provider);
}

void access_put_rule(struct access_fixture *fixture, const char *name, const char *issuer,
                     const char *claims)
{
    char text[TEXT_MAX];
    const struct trust_rule rule = {.name = text_of(name),
                                    .issuer = text_of(issuer),
                                    .claims = with_double_quotes(claims, text),
                                    .life_ms = HOUR_MS};
    const struct user_record user = {.bindings = NO_GRANTS};

    ACCESS_APPLY(fixture, command_trust_put, &rule, &user);
}

void access_put_person(struct access_fixture *fixture, const char *user, const char *provider)
{
    const struct external_identity person = {
        .user = text_of(user), .provider = text_of(provider), .id = text_of(user)};

    ACCESS_APPLY(fixture, command_external_put, &person);
}

void access_block_person(struct access_fixture *fixture, const char *user, const char *provider)
{
    const struct external_identity person = {.id = text_of(user), .is_gone = true};

    ACCESS_APPLY(fixture, command_external_check, text_of(provider), &person, 1);
}

void access_put_token_key(struct access_fixture *fixture)
{
    uint8_t private_key[SIGNATURE_KEY_SIZE], public_key[SIGNATURE_KEY_SIZE];

    signature_make_key(private_key, public_key);
    ACCESS_APPLY(fixture, command_token_key_put, bytes_of(private_key, sizeof private_key),
                 bytes_of(public_key, sizeof public_key));
}
