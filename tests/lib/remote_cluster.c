#include "tests/lib/remote_cluster.h"

#include "node/remotes/uses.h"
#include "store/catalog/replay.h"

constexpr unsigned INTERVAL_MS = 200;

/* --- the nodes -------------------------------------------------------------------------------- */

struct pull {
    struct exchange *exchange;
    struct remote_tag_request tag;
    struct digest digest;
    struct remote_manifest load;
    struct remote_list list;
};

static void pull_fail(struct pull *pull, enum error error, const struct reason *why,
                      unsigned retry_s)
{
    if (error == ERROR_UNAVAILABLE) {
        exchange_fail_later(pull->exchange, retry_s, why);
    } else {
        exchange_fail(pull->exchange, error, why);
    }
    exchange_release(pull->exchange);
}

static void loaded_cb(struct remote_manifest *load, struct bytes content)
{
    struct pull *pull = load->data;

    if (load->error != OK) {
        pull_fail(pull, load->error, &load->why, load->retry_s);
        return;
    }
    remote_used(exchange_worker(pull->exchange), exchange_parameter(pull->exchange, "name"),
                &pull->digest);
    exchange_answer(pull->exchange, 200, load->media_type, content);
    exchange_release(pull->exchange);
}

static void tag_cb(struct remote_tag_request *request)
{
    struct pull *pull = request->data;
    struct exchange *exchange = pull->exchange;
    char digest[DIGEST_TEXT_MAX];

    if (request->error != OK) {
        pull_fail(pull, request->error, &request->why, request->retry_s);
        return;
    }
    pull->digest = request->digest;
    digest_format(&request->digest, digest);
    exchange_set_header(exchange, "Docker-Content-Digest", "%s", digest);
    if (request->warning[0] != '\0') {
        exchange_set_header(exchange, "Warning", "%s", request->warning);
    }
    if (exchange_method(exchange) == HTTP_HEAD_) {
        exchange_start(exchange, 200, request->media_type, (int64_t)request->size);
        exchange_end(exchange);
        exchange_release(exchange);
        return;
    }
    remote_manifest_load(exchange_worker(exchange), &pull->load,
                         exchange_parameter(exchange, "name"), &request->digest, loaded_cb);
}

static struct pull *pull_make(struct exchange *exchange)
{
    struct pull *pull = memory_zero(sizeof *pull);

    pull->exchange = exchange;
    pull->tag.data = pull->load.data = pull->list.data = pull;
    exchange_set_data(exchange, pull, free);
    exchange_hold(exchange);
    return pull;
}

static void get_manifest(struct exchange *exchange)
{
    struct bytes reference = exchange_parameter(exchange, "reference");
    struct pull *pull = pull_make(exchange);

    if (digest_parse(reference, &pull->digest) == OK) {
        remote_manifest_load(exchange_worker(exchange), &pull->load,
                             exchange_parameter(exchange, "name"), &pull->digest, loaded_cb);
    } else {
        remote_tag(exchange_worker(exchange), &pull->tag, exchange_parameter(exchange, "name"),
                   reference, tag_cb);
    }
}

static void get_blob(struct exchange *exchange)
{
    struct digest digest;

    assert_int_equal(digest_parse(exchange_parameter(exchange, "digest"), &digest), OK);
    remote_blob_serve(exchange, exchange_parameter(exchange, "name"), &digest);
}

static void listed_cb(struct remote_list *request)
{
    struct pull *pull = request->data;

    if (request->error != OK) {
        pull_fail(pull, request->error, &request->why, request->retry_s);
        return;
    }
    if (request->warning[0] != '\0') {
        exchange_set_header(pull->exchange, "Warning", "%s", request->warning);
    }
    exchange_answer_json(pull->exchange, 200, json_incref(request->list));
    exchange_release(pull->exchange);
}

static void get_tags(struct exchange *exchange)
{
    struct pull *pull = pull_make(exchange);

    remote_tags(exchange_worker(exchange), &pull->list, exchange_parameter(exchange, "name"),
                listed_cb);
}

static void get_referrers(struct exchange *exchange)
{
    struct pull *pull = pull_make(exchange);
    struct digest digest;

    assert_int_equal(digest_parse(exchange_parameter(exchange, "digest"), &digest), OK);
    remote_referrers(exchange_worker(exchange), &pull->list, exchange_parameter(exchange, "name"),
                     &digest, listed_cb);
}

static const struct route client_routes[] = {
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/cached/{name}/manifests/{reference}", ACCESS_PULL,
          get_manifest),
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/cached/{name}/blobs/{digest}", ACCESS_PULL, get_blob),
    ROUTE(HTTP_GET_, "/cached/{name}/tags", ACCESS_PULL, get_tags),
    ROUTE(HTTP_GET_, "/cached/{name}/referrers/{digest}", ACCESS_PULL, get_referrers),
    {},
};

static uint64_t free_min; /* Bytes that cached content must leave free. */

static void part_open(struct test_node *node)
{
    const struct remotes_options options = {.home = &node->worker,
                                            .free_min = free_min,
                                            .uses_interval_ms = INTERVAL_MS,
                                            .evict_interval_ms = INTERVAL_MS};

    node->worker.remotes = remotes_open(&options);
}

static void part_close(struct test_node *node, void (*closed_cb)(void *data), void *data)
{
    remotes_close(node->worker.remotes, closed_cb, data);
}

static void part_release(struct test_node *node)
{
    remotes_release(node->worker.remotes);
}

static const struct node_part part = {.clients = client_routes,
                                      .peers = routes_remote_of_peers,
                                      .open = part_open,
                                      .close = part_close,
                                      .release = part_release};

void put_settings(const struct remote_settings *settings)
{
    struct buffer command, json;
    struct command_id id;

    buffer_init(&json, REMOTE_SETTINGS_SIZE_MAX);
    remote_settings_write(&json, settings);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_id_make(&id);
    command_remote_put(&command, &id, BYTES_LITERAL("admin"), BYTES_LITERAL("hub"),
                       buffer_view(&json));
    cluster_command(&command);
    buffer_release(&json);
}

void put_hub(uint64_t fresh_ms, uint64_t unused_ms)
{
    struct remote_settings settings;

    remote_settings_default(&settings);
    settings.upstream = "https://registry.test";
    settings.fresh_ms = fresh_ms;
    settings.unused_ms = unused_ms;
    put_settings(&settings);
}

int remotes_setup(void **state)
{
    struct buffer command;
    struct command_id id;

    fake_reset();
    cluster.part = &part;
    cluster.status = (struct consensus_status){.id = 0};
    cluster_setup(state);
    for (unsigned i = 0; i < NODES; i++) {
        buffer_init(&command, COMMAND_SIZE_MAX);
        command_id_make(&id);
        command_member_announce(&command, &id, BYTES_LITERAL("node/x"), cluster.nodes[i].id,
                                LEVEL_5, BYTES_LITERAL("1.0"));
        cluster_command(&command);
    }
    put_hub(60000, REMOTE_FOR_EVER);
    return 0;
}

int remotes_setup_full(void **state)
{
    int rv;

    free_min = 1ull << 50;
    rv = remotes_setup(state);
    free_min = 0;
    return rv;
}

/* --- images ----------------------------------------------------------------------------------- */

void image_put(struct image *image, const char *tag, size_t size)
{
    char layer[DIGEST_TEXT_MAX], config[DIGEST_TEXT_MAX];

    image->data = random_content(size);
    image->layer = bytes_of(image->data, size);
    digest_text(image->layer, layer);
    digest_text(BYTES_LITERAL("{}"), config);
    snprintf(image->manifest, sizeof image->manifest,
             "{\"schemaVersion\":2,\"mediaType\":\"" IMAGE_TYPE "\",\"config\":{\"mediaType\":"
             "\"application/vnd.oci.image.config.v1+json\",\"digest\":\"%s\",\"size\":2},"
             "\"layers\":[{\"mediaType\":\"application/vnd.oci.image.layer.v1.tar\",\"digest\":"
             "\"%s\",\"size\":%zu}]}",
             config, layer, size);
    digest_text(bytes_of_string(image->manifest), image->digest);
    snprintf(image->layer_target, sizeof image->layer_target, "/cached/" WEB "/blobs/%s", layer);
    fake_put("library/web", tag, IMAGE_TYPE, bytes_of_string(image->manifest));
    fake_put("library/web", image->digest, IMAGE_TYPE, bytes_of_string(image->manifest));
    fake_put("library/web", layer, NULL, image->layer);
    fake_put("library/web", config, NULL, BYTES_LITERAL("{}"));
}

void expect_manifest(unsigned node, const char *target, const struct image *image)
{
    struct answer answer;

    ask(node, "GET", target, NULL, BYTES_NONE, &answer);
    assert_int_equal(answer.status, 200);
    assert_string_equal(buffer_string(&answer.body), image->manifest);
    buffer_release(&answer.body);
}

void expect_tag(unsigned node, const struct image *image, bool is_confirmed)
{
    struct answer answer;

    ask(node, "HEAD", TAG_TARGET, NULL, BYTES_NONE, &answer);
    assert_int_equal(answer.status, 200);
    assert_string_equal(answer.digest, image->digest);
    assert_int_equal(answer.warning[0] == '\0', is_confirmed);
    buffer_release(&answer.body);
}

void drop_image(const struct image *image)
{
    struct remote_drop drop = {.remote = BYTES_LITERAL("hub"), .why = BYTES_LITERAL("a backdoor")};
    struct buffer command;
    struct command_id id;

    assert_int_equal(digest_parse(bytes_of_string(image->digest), &drop.digest), OK);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_id_make(&id);
    command_remote_drop(&command, &id, BYTES_LITERAL("admin"), &drop);
    cluster_command(&command);
}
