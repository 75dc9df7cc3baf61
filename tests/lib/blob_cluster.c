#include "tests/lib/blob_cluster.h"

#include "base/memory.h"
#include "node/core/config.h"
#include "node/core/self.h"
#include "store/catalog/level.h"

struct test_cluster cluster = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* --- in place of the log ---------------------------------------------------------------------- */

static enum error cluster_apply(struct bytes command, struct buffer *result)
{
    struct catalog_entry entry = {.term = 1, .commands = &command, .n = 1};
    enum error rv = OK;

    pthread_mutex_lock(&cluster.lock);
    if (cluster.is_frozen) {
        rv = ERROR_UNAVAILABLE;
    } else {
        entry.index = ++cluster.index;
        entry.time_ms = entry.index;
        catalog_apply(cluster.catalog, &entry, result);
    }
    pthread_mutex_unlock(&cluster.lock);
    return rv;
}

static void propose_answer(struct task *task)
{
    struct control_propose *request = container_of(task, struct control_propose, task);
    struct command_result result = {.error = OK};
    struct buffer bytes = request->bytes;

    if (request->status == OK) {
        assert_int_equal(command_result_read(buffer_view(&bytes), &result), OK);
    }
    request->cb(request, request->status, &result);
    buffer_release(&bytes);
}

void control_propose(struct worker *worker, struct control_propose *request, control_propose_cb cb)
{
    struct buffer result;

    buffer_init(&result, 1024u * 1024);
    request->worker = worker;
    request->begun_ms = uv_now(&worker->loop);
    request->cb = cb;
    request->status = cluster_apply(buffer_view(&request->bytes), &result);
    buffer_release(&request->bytes);
    request->bytes = result;
    request->task.run = propose_answer;
    mailbox_post(&worker->mailbox, &request->task);
}

/* Without a setting of the test, no node has reported its disk yet. */
void control_signs(struct control *, uint64_t signs)
{
    (void)signs;
}

void control_note_current(struct control *, uint64_t age_ms)
{
    (void)age_ms;
}

void control_status(struct control *, struct consensus_status *out)
{
    pthread_mutex_lock(&cluster.lock);
    *out = cluster.status;
    pthread_mutex_unlock(&cluster.lock);
}

struct fake_read {
    struct task task;
    struct control_read *request;
    enum error status;
};

static void read_answer(struct task *task)
{
    struct fake_read *read = container_of(task, struct fake_read, task);

    read->request->cb(read->request, read->status);
    free(read);
}

static void late_apply(void)
{
    struct buffer command, result;

    pthread_mutex_lock(&cluster.lock);
    command = cluster.late;
    cluster.late = (struct buffer){};
    pthread_mutex_unlock(&cluster.lock);
    if (buffer_view(&command).size > 0) {
        buffer_init(&result, 1024u * 1024);
        (void)cluster_apply(buffer_view(&command), &result); /* Without a quorum, it is lost. */
        buffer_release(&result);
    }
    buffer_release(&command);
}

void control_propose_authorized(struct worker *worker, struct control_propose *request,
                                const struct buffer *, control_propose_cb cb)
{
    control_propose(worker, request, cb);
}

void control_read(struct worker *worker, struct control_read *request, control_read_cb cb)
{
    struct fake_read *read = memory_zero(sizeof *read);

    late_apply();
    pthread_mutex_lock(&cluster.lock);
    read->status = cluster.is_frozen ? ERROR_UNAVAILABLE : OK;
    pthread_mutex_unlock(&cluster.lock);
    request->cb = cb;
    read->request = request;
    read->task.run = read_answer;
    mailbox_post(&worker->mailbox, &read->task);
}

/* All nodes share one catalog, so each has applied everything. */
void control_wait_applied(struct worker *worker, struct control_read *request, uint64_t index,
                          control_read_cb cb)
{
    pthread_mutex_lock(&cluster.lock);
    CHECK(index <= cluster.index);
    pthread_mutex_unlock(&cluster.lock);
    control_read(worker, request, cb);
}

void cluster_command(struct buffer *command)
{
    struct command_result decoded;
    struct buffer result;

    buffer_init(&result, 1024u * 1024);
    assert_int_equal(buffer_status(command), OK);
    assert_int_equal(cluster_apply(buffer_view(command), &result), OK);
    assert_int_equal(command_result_read(buffer_view(&result), &decoded), OK);
    if (decoded.error != OK) {
        fail_msg("%s", decoded.why.text);
    }
    buffer_release(&result);
    buffer_release(command);
}

/* --- one node --------------------------------------------------------------------------------- */

static void node_thread(void *data)
{
    struct test_node *node = data;

    CHECK(uv_run(&node->worker.loop, UV_RUN_DEFAULT) == 0);
}

static void node_tls(struct test_node *node)
{
    struct tls_options options = {.role = TLS_PEER, .cluster = TEST_CLUSTER};
    struct buffer request;

    buffer_init(&node->certificate, 65536);
    buffer_init(&node->key, 65536);
    buffer_init(&request, 65536);
    assert_int_equal(tls_make_request(&node->key, &request, NULL), OK);
    assert_int_equal(tls_sign_request(buffer_view(&cluster.ca), buffer_view(&cluster.ca_key),
                                      buffer_view(&request), TEST_CLUSTER, node->id,
                                      &node->certificate, NULL),
                     OK);
    buffer_release(&request);
    options.certificate = buffer_view(&node->certificate);
    options.key = buffer_view(&node->key);
    options.ca = buffer_view(&cluster.ca);
    assert_int_equal(tls_context_open(&options, &node->tls, NULL), OK);
}

static void node_listen(struct test_node *node, const char *clients, const char *internal)
{
    struct http_listener_options options = {
        .worker = &node->worker, .address = clients, .routes = node->client_routes};
    char address[64];

    node->client_routes[0] = node->peer_routes[0] = routes_blobs;
    node->peer_routes[1] = routes_internal;
    node->peer_routes[2] = routes_uploads_of_peers;
    if (cluster.part != NULL) {
        node->client_routes[1] = cluster.part->clients;
        node->peer_routes[3] = cluster.part->peers;
    }
    assert_int_equal(http_listener_open(&options, &node->clients, NULL), OK);
    http_listener_address(node->clients, address);
    snprintf(node->url, sizeof node->url, "http://%s", address);
    options.address = internal;
    options.tls = node->tls;
    options.is_internal = true;
    options.routes = node->peer_routes;
    assert_int_equal(http_listener_open(&options, &node->peers_listener, NULL), OK);
    http_listener_address(node->peers_listener, node->internal);
}

void node_start(struct test_node *node, const char *internal)
{
    static const struct config config = {.listen = "127.0.0.1:5000"};
    static const struct self self = {.config = &config};
    struct worker *worker = &node->worker;
    struct peers_options peers = {.loop = &worker->loop,
                                  .catalog = cluster.catalog,
                                  .cluster = TEST_CLUSTER,
                                  .self = node->id,
                                  .certificate = buffer_view(&node->certificate),
                                  .key = buffer_view(&node->key),
                                  .ca = buffer_view(&cluster.ca)};
    struct repair_options repair = {
        .worker = worker, .interval_ms = TEST_REPAIR_MS, .free_min = node->repair_free_min};

    *worker = (struct worker){.catalog = cluster.catalog, .content = &node->content, .self = &self};
    node->content = (struct content){.late_bytes = 0};
    worker_init(worker, 0);
    content_open(&node->content, &worker->loop, 0);
    CHECK(uv_timer_init(&worker->loop, &node->settle_timer) == 0);
    worker->access = access_cache_open(true);
    node->uploads.loop = &worker->loop;
    node->uploads.self = node->id;
    node->uploads.name = "node-under-test";
    assert_int_equal(blob_store_open(node->directory, &node->content.blobs, NULL), OK);
    node->uploads.blobs = node->content.blobs;
    node->content.uploads = uploads_open(&node->uploads);
    worker->peers = peers_open(&peers);
    node->content.repair = repair_open(&repair);
    if (cluster.part != NULL) {
        cluster.part->open(node);
    }
    node_listen(node, "127.0.0.1:0", internal);
    node->is_down = false;
    assert_int_equal(uv_thread_create(&node->thread, node_thread, node), 0);
}

/* Users of a part are closed before it, in the order of node/serve/workers.c and
 * node/core/worker.c: the last commit of a fetch, and a copy that outlived its answer, still use
 * the peers. */
static void peers_closed_cb(void *data)
{
    struct test_node *node = data;

    content_close(&node->content);
    uv_close((uv_handle_t *)&node->settle_timer, NULL);
    mailbox_close(&node->worker.mailbox, NULL);
}

static void uploads_closed_cb(void *data)
{
    struct test_node *node = data;

    peers_close(node->worker.peers, peers_closed_cb, node);
}

static void repair_closed_cb(void *data)
{
    struct test_node *node = data;

    uploads_close(node->content.uploads, uploads_closed_cb, node);
}

static void part_closed_cb(void *data)
{
    struct test_node *node = data;

    repair_close(node->content.repair, repair_closed_cb, node);
}

static void node_settle_cb(uv_timer_t *timer)
{
    struct test_node *node = container_of(timer, struct test_node, settle_timer);

    if (node->worker.exchanges_pending > 0 || node->content.copies_pending > 0) {
        peers_cancel(node->worker.peers);
        return;
    }
    uv_timer_stop(timer);
    if (cluster.part != NULL) {
        cluster.part->close(node, part_closed_cb, node);
    } else {
        part_closed_cb(node);
    }
}

static void node_drained_cb(void *data)
{
    struct test_node *node = data;

    if (--node->closing == 0) {
        CHECK(uv_timer_start(&node->settle_timer, node_settle_cb, 0, 5) == 0);
    }
}

static void node_stop_run(struct task *task)
{
    struct test_node *node = container_of(task, struct test_node, task);

    node->closing = 2;
    http_listener_close(node->clients, 0, node_drained_cb, node);
    http_listener_close(node->peers_listener, 0, node_drained_cb, node);
}

void node_stop(struct test_node *node)
{
    if (node->is_down) {
        return;
    }
    node->is_down = true;
    node->task.run = node_stop_run;
    mailbox_post(&node->worker.mailbox, &node->task);
    assert_int_equal(uv_thread_join(&node->thread), 0);
    assert_int_equal(uv_loop_close(&node->worker.loop), 0);
    if (cluster.part != NULL) {
        cluster.part->release(node);
    }
    blob_store_close(node->content.blobs);
    access_cache_close(node->worker.access);
}

/* --- all nodes -------------------------------------------------------------------------------- */

static void cluster_members(void)
{
    uint8_t token[32] = {};
    struct command_id id;
    struct buffer command;

    for (unsigned i = 0; i < NODES; i++) {
        struct test_node *node = &cluster.nodes[i];
        char name[16];
        struct member_record member = {.id = node->id};

        snprintf(name, sizeof name, "node-%u", i + 1);
        member.name = bytes_of_string(name);
        member.raft_address = member.client_address = BYTES_LITERAL("127.0.0.1:1");
        member.data_address = bytes_of_string(node->internal);
        buffer_init(&command, COMMAND_SIZE_MAX);
        command_id_make(&id);
        if (i == 0) {
            struct cluster_record record = {.id = bytes_of_string(TEST_CLUSTER)};

            record.ca_certificate = buffer_view(&cluster.ca);
            record.ca_key = buffer_view(&cluster.ca_key);
            command_cluster_create(&command, &id, &record, &member, NULL, LEVEL_FIRST);
            cluster_command(&command);
            buffer_init(&command, COMMAND_SIZE_MAX);
            command_id_make(&id);
            command_join_token_put(&command, &id, BYTES_LITERAL("admin"), bytes_of(token, 32),
                                   UINT64_MAX / 2, 100);
        } else {
            command_member_put(&command, &id, BYTES_LITERAL("admin"), &member, bytes_of(token, 32),
                               NULL);
        }
        cluster_command(&command);
    }
}

int cluster_setup(void **)
{
    char path[96], host[16], internal[32];

    loopback_host(host);
    snprintf(internal, sizeof internal, "%s:0", host);
    (void)signal(SIGPIPE, SIG_IGN); /* Like the program. */
    test_directory_make(&cluster.directory);
    snprintf(path, sizeof path, "%s/meta", cluster.directory.path);
    {
        static const struct command_row *rows[COMMAND_ROWS_MAX]; /* Lent to the catalog. */
        size_t n_rows = command_tables(rows, COMMAND_ROWS_MAX);

        assert_int_equal(catalog_open(path, rows, n_rows, &cluster.catalog, NULL), OK);
    }
    cluster.index = 0;
    cluster.is_frozen = false;
    buffer_init(&cluster.ca, 65536);
    buffer_init(&cluster.ca_key, 65536);
    assert_int_equal(tls_make_ca(TEST_CLUSTER, &cluster.ca, &cluster.ca_key, NULL), OK);
    for (unsigned i = 0; i < NODES; i++) {
        struct test_node *node = &cluster.nodes[i];

        *node = (struct test_node){.id = 0x1000 + i};
        snprintf(node->directory, sizeof node->directory, "%s/node-%u", cluster.directory.path,
                 i + 1);
        node_tls(node);
        node_start(node, internal);
    }
    cluster_members();
    return 0;
}

int cluster_teardown(void **)
{
    for (unsigned i = 0; i < NODES; i++) {
        struct test_node *node = &cluster.nodes[i];

        node_stop(node);
        tls_context_release(node->tls);
        buffer_release(&node->certificate);
        buffer_release(&node->key);
    }
    catalog_close(cluster.catalog);
    buffer_release(&cluster.ca);
    buffer_release(&cluster.ca_key);
    test_directory_remove(&cluster.directory);
    return 0;
}

/* --- a client --------------------------------------------------------------------------------- */

static size_t answer_write(char *data, size_t size, size_t n, void *buffer)
{
    buffer_append(buffer, bytes_of(data, size * n));
    return size * n;
}

static void answer_header(CURL *easy, const char *name, char *out, size_t size)
{
    struct curl_header *header;

    out[0] = '\0';
    if (curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK) {
        snprintf(out, size, "%s", header->value);
    }
}

void ask(unsigned node, const char *method, const char *target, const char *header,
         struct bytes body, struct answer *out)
{
    CURL *easy = curl_easy_init();
    struct curl_slist *headers = curl_slist_append(NULL, "Expect:");
    char url[1024];

    snprintf(url, sizeof url, "%s%s", cluster.nodes[node].url, target);
    *out = (struct answer){.status = 0};
    buffer_init(&out->body, 64u * 1024 * 1024);
    if (header != NULL) {
        headers = curl_slist_append(headers, header);
    }
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method);
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT, 300L); /* Only ends tests that hang. */
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_NOPROXY, "*");
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, answer_write);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, &out->body);
    if (strcmp(method, "HEAD") == 0) {
        curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
    } else if (body.data != NULL || strcmp(method, "POST") == 0) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)body.size);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS,
                         body.data != NULL ? (const char *)body.data : "");
    }
    out->code = curl_easy_perform(easy);
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &out->status);
    curl_easy_getinfo(easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &out->length);
    answer_header(easy, "Location", out->location, sizeof out->location);
    answer_header(easy, "Range", out->range, sizeof out->range);
    answer_header(easy, "Docker-Content-Digest", out->digest, sizeof out->digest);
    answer_header(easy, "Content-Range", out->content_range, sizeof out->content_range);
    answer_header(easy, "Warning", out->warning, sizeof out->warning);
    curl_slist_free_all(headers);
    curl_easy_cleanup(easy);
}

void set_quorum(bool has_quorum)
{
    pthread_mutex_lock(&cluster.lock);
    cluster.is_frozen = !has_quorum;
    pthread_mutex_unlock(&cluster.lock);
}
