#include "tests/lib/scripted_ldap.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/access/directory/name.h"
#include "node/access/directory/settings.h"
#include "node/core/cluster_seal.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "tests/lib/x509_fixture.h"

#include <arpa/inet.h>
#include <ldap.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <time.h>
#include <unistd.h>

constexpr int CLIENTS_MAX = 256;
constexpr int ENTRIES_MAX = 128;
constexpr size_t MESSAGE_MAX = 4 * 1024 * 1024;

struct client {
    int fd;
    SSL *ssl;
};

struct scripted_ldap {
    uv_thread_t thread;
    int listener, stop[2];
    unsigned port;
    struct client clients[CLIENTS_MAX]; /* Only the thread uses them. */
    size_t n_clients;
    uv_mutex_t lock; /* Guards the rest. */
    char *entries[ENTRIES_MAX];
    size_t n_entries;
    struct ldap_fault fault;
    struct ldap_counts counts;
    SSL_CTX *tls;
    enum ldap_safety safety;
};

/* --- the clock -------------------------------------------------------------------------------- */

static _Atomic uint64_t skipped_ms;

void clock_skip(uint64_t ms)
{
    skipped_ms += ms;
}

void clock_run(uv_loop_t *loop, const bool *is_done)
{
    while (!*is_done) {
        int timer_ms = uv_backend_timeout(loop);

        clock_skip(timer_ms > 0 ? (uint64_t)timer_ms : 0);
        (void)uv_run(loop, timer_ms < 0 ? UV_RUN_ONCE : UV_RUN_NOWAIT);
    }
}

int still_clock_gettime(clockid_t id, struct timespec *out)
{
    uint64_t ms = id == CLOCK_REALTIME ? ACCESS_NOW_MS : HOUR_MS + skipped_ms;

    *out = (struct timespec){.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000};
    return 0;
}

/* --- BER -------------------------------------------------------------------------------------- */

/* Returns the content of the first element, and moves behind it. tag may be NULL. */
static struct bytes take(struct bytes *in, uint8_t *tag)
{
    size_t n_digits = in->data[1] < 0x80 ? 0 : in->data[1] & 0x7f;
    size_t size = n_digits == 0 ? in->data[1] : 0;
    struct bytes content;

    for (size_t i = 0; i < n_digits; i++) {
        size = size << 8 | in->data[2 + i];
    }
    if (tag != NULL) {
        *tag = in->data[0];
    }
    content = bytes_slice(*in, 2 + n_digits, size);
    *in = bytes_slice(*in, 2 + n_digits + size, in->size);
    return content;
}

/* Begins an element. Pass the result to end() after its content. */
static size_t begin(struct buffer *out, ber_tag_t tag)
{
    buffer_append(out, bytes_of((uint8_t[6]){(uint8_t)tag, 0x84}, 6));
    return out->size;
}

static void end(struct buffer *out, size_t start)
{
    uint32_t size = htonl((uint32_t)(out->size - start));

    memcpy(out->data + start - 4, &size, 4);
}

static void put(struct buffer *out, ber_tag_t tag, struct bytes content)
{
    size_t start = begin(out, tag);

    buffer_append(out, content);
    end(out, start);
}

/* --- entries and filters ---------------------------------------------------------------------- */

/* Returns the text up to the separator, and moves behind that. */
static struct bytes split(struct bytes *text, uint8_t separator)
{
    ptrdiff_t at = bytes_find(*text, separator);
    struct bytes part = at < 0 ? *text : bytes_slice(*text, 0, (size_t)at);

    *text = at < 0 ? BYTES_NONE : bytes_slice(*text, (size_t)at + 1, text->size);
    return part;
}

static struct bytes dn_of(const char *entry)
{
    return bytes_of(entry, strcspn(entry, "|"));
}

static struct bytes attributes_of(const char *entry)
{
    return bytes_slice(text_of(entry), dn_of(entry).size + 1, SIZE_MAX / 2);
}

static bool is_same(struct bytes a, struct bytes b)
{
    return a.size == b.size &&
           (a.size == 0 || strncasecmp((const char *)a.data, (const char *)b.data, a.size) == 0);
}

/* The result of a filter (RFC 4511, 4.5.1.7). "And" is the minimum, and "or" the maximum. */
enum truth { NO = -1, UNDEFINED, YES };

static bool value_matches(uint8_t tag, struct bytes value, struct bytes wanted)
{
    uint64_t bits = 0, mask = 0;

    if (tag == LDAP_FILTER_EXT) { /* The only rule in use is Active Directory's "bitwise and". */
        return bytes_to_uint(value, &bits) == OK && bytes_to_uint(wanted, &mask) == OK &&
               (bits & mask) == mask;
    }
    return tag == LDAP_FILTER_PRESENT || is_same(value, wanted);
}

static enum truth compare(const char *entry, uint8_t tag, struct bytes item)
{
    struct bytes attribute = item, wanted = BYTES_NONE;

    if (tag == LDAP_FILTER_EXT) {
        (void)take(&item, NULL);
    }
    if (tag != LDAP_FILTER_PRESENT) {
        attribute = take(&item, NULL);
        wanted = take(&item, NULL);
    }
    if (bytes_equal_string(attribute, "distinguishedName")) {
        return is_same(dn_of(entry), wanted) ? YES : NO;
    }
    for (struct bytes rest = attributes_of(entry); rest.size > 0;) {
        struct bytes value = split(&rest, '|'), name = split(&value, '=');
        bool is_hidden = name.data[0] == '-', is_marked = is_hidden || name.data[0] == '?';

        if (is_same(bytes_slice(name, is_marked, name.size), attribute) &&
            (is_hidden || value_matches(tag, value, wanted))) {
            return is_hidden ? UNDEFINED : YES;
        }
    }
    return NO;
}

static enum truth evaluate(const char *entry, struct bytes *filter)
{
    uint8_t tag;
    struct bytes parts = take(filter, &tag);
    enum truth result = tag == LDAP_FILTER_AND ? YES : NO;

    if (tag == LDAP_FILTER_NOT) {
        return (enum truth)(0 - evaluate(entry, &parts));
    }
    if (tag != LDAP_FILTER_AND && tag != LDAP_FILTER_OR) {
        return compare(entry, tag, parts);
    }
    while (parts.size > 0) {
        enum truth part = evaluate(entry, &parts);

        result = (tag == LDAP_FILTER_AND) == (part < result) ? part : result;
    }
    return result;
}

/* --- answers ---------------------------------------------------------------------------------- */

struct request {
    struct scripted_ldap *server;
    struct client *client;
    struct bytes id;
    struct ldap_fault fault; /* Empty unless this request triggers it. */
};

/* Sends the message, and releases it. The client may have left. */
static void send_message(const struct client *client, struct buffer *message)
{
    CHECK(buffer_status(message) == OK);
    if (client->ssl != NULL) {
        (void)SSL_write(client->ssl, message->data, (int)message->size);
    } else {
        (void)send(client->fd, message->data, message->size, MSG_NOSIGNAL);
    }
    buffer_release(message);
}

static size_t begin_message(const struct request *request, struct buffer *out)
{
    size_t start;

    buffer_init(out, MESSAGE_MAX);
    start = begin(out, LDAP_TAG_MESSAGE);
    put(out, LBER_INTEGER, request->id);
    return start;
}

static void send_result(const struct request *request, ber_tag_t tag, int code)
{
    const struct ldap_fault *fault = &request->fault;
    const uint8_t byte = (uint8_t)(fault->code != 0 ? fault->code : code);
    struct buffer out;
    size_t message = begin_message(request, &out), result = begin(&out, tag);

    put(&out, LBER_ENUMERATED, bytes_of(&byte, 1));
    put(&out, LBER_OCTETSTRING, BYTES_NONE);
    put(&out, LBER_OCTETSTRING, text_of(fault->text != NULL ? fault->text : ""));
    end(&out, result);
    if (fault->controls.size > 0) {
        put(&out, LDAP_TAG_CONTROLS, fault->controls);
    }
    end(&out, message);
    send_message(request->client, &out);
}

static void put_attribute(struct buffer *out, const char *entry, struct bytes attribute)
{
    size_t start = begin(out, LBER_SEQUENCE), values;

    put(out, LBER_OCTETSTRING, attribute);
    values = begin(out, LBER_SET);
    for (struct bytes rest = attributes_of(entry); rest.size > 0;) {
        struct bytes value = split(&rest, '|');

        if (is_same(split(&value, '='), attribute)) {
            put(out, LBER_OCTETSTRING, value);
        }
    }
    end(out, values);
    end(out, start);
    if (out->size == values) { /* The entry does not show this attribute. */
        buffer_set_size(out, start - 6);
    }
}

static void send_entry(const struct request *request, const char *entry, struct bytes attributes)
{
    struct buffer out;
    size_t message = begin_message(request, &out), list;
    size_t result = begin(&out, LDAP_RES_SEARCH_ENTRY);

    put(&out, LBER_OCTETSTRING, dn_of(entry));
    list = begin(&out, LBER_SEQUENCE);
    while (attributes.size > 0) {
        put_attribute(&out, entry, take(&attributes, NULL));
    }
    end(&out, list);
    end(&out, result);
    end(&out, message);
    send_message(request->client, &out);
}

static bool is_below(const char *entry, struct bytes base)
{
    char *inner = bytes_to_string(dn_of(entry)), *outer = bytes_to_string(base);
    bool is_within = dn_is_within(inner, outer);

    free(inner);
    free(outer);
    return is_within;
}

static int search(const struct request *request, struct bytes fields)
{
    const struct scripted_ldap *server = request->server;
    struct bytes base = take(&fields, NULL);
    bool is_one = take(&fields, NULL).data[0] == LDAP_SCOPE_BASE, has_base = false;
    size_t limit, n = 0;

    (void)take(&fields, NULL); /* Aliases. */
    limit = take(&fields, NULL).data[0];
    limit = request->fault.size_limit != 0 ? request->fault.size_limit : limit;
    (void)take(&fields, NULL); /* The time limit. */
    (void)take(&fields, NULL); /* Whether values are left out. */
    for (size_t i = 0; i < server->n_entries && request->fault.code == 0; i++) {
        const char *entry = server->entries[i];
        bool is_in_scope = is_one ? is_same(dn_of(entry), base) : is_below(entry, base);
        struct bytes rest = fields, attributes;

        has_base |= is_in_scope;
        if (!is_in_scope || evaluate(entry, &rest) != YES) {
            continue;
        }
        if (++n > limit && limit != 0) {
            return LDAP_SIZELIMIT_EXCEEDED;
        }
        attributes = take(&rest, NULL);
        for (size_t k = 0; k <= request->fault.n_repeats; k++) {
            send_entry(request, entry, attributes);
        }
    }
    return has_base ? LDAP_SUCCESS : LDAP_NO_SUCH_OBJECT;
}

static bool has_password(const char *entry, struct bytes password)
{
    for (struct bytes rest = attributes_of(entry); rest.size > 0;) {
        struct bytes value = split(&rest, '|');

        if (bytes_equal_string(split(&value, '='), "userPassword")) {
            return bytes_equal(value, password);
        }
    }
    return false;
}

static int check_password(struct scripted_ldap *server, struct bytes fields)
{
    struct bytes dn, password;
    bool is_reader, is_right;

    (void)take(&fields, NULL); /* The version. */
    dn = take(&fields, NULL);
    password = take(&fields, NULL);
    is_reader = bytes_equal_string(dn, READER_DN);
    is_right = is_reader && bytes_equal_string(password, READER_PASSWORD);
    server->counts.reader_binds += is_reader;
    server->counts.person_binds += !is_reader;
    for (size_t i = 0; i < server->n_entries; i++) {
        const char *entry = server->entries[i];

        is_right |= is_same(dn_of(entry), dn) && has_password(entry, password);
    }
    /* Like a real server, this one takes an empty password for an anonymous login. */
    return is_right || password.size == 0 ? LDAP_SUCCESS : LDAP_INVALID_CREDENTIALS;
}

/* --- connections ------------------------------------------------------------------------------ */

static bool accept_tls(const struct scripted_ldap *server, struct client *client)
{
    client->ssl = SSL_new(server->tls);
    CHECK(client->ssl != NULL && SSL_set_fd(client->ssl, client->fd) == 1);
    return SSL_accept(client->ssl) == 1;
}

/* Returns false if the connection ends. */
static bool answer(struct scripted_ldap *server, struct client *client, struct bytes message)
{
    const char *trigger = server->fault.trigger;
    struct request request = {.server = server, .client = client};
    struct bytes fields;
    uint8_t tag;
    int code;

    if (trigger == NULL || memmem(message.data, message.size, trigger, strlen(trigger)) != NULL) {
        request.fault = server->fault;
    }
    request.id = take(&message, NULL);
    fields = take(&message, &tag);
    if (tag == LDAP_REQ_UNBIND) {
        return false;
    }
    code = tag == LDAP_REQ_BIND ? check_password(server, fields) : LDAP_PROTOCOL_ERROR;
    server->counts.searches += tag == LDAP_REQ_SEARCH;
    clock_skip(request.fault.skip_ms);
    if (request.fault.hangs_up || request.fault.is_mute) {
        return !request.fault.hangs_up;
    }
    if (tag == LDAP_REQ_BIND) {
        send_result(&request, LDAP_RES_BIND, code);
    } else if (tag == LDAP_REQ_SEARCH) {
        send_result(&request, LDAP_RES_SEARCH_RESULT, search(&request, fields));
    } else {
        send_result(&request, LDAP_RES_EXTENDED, server->tls != NULL ? LDAP_SUCCESS : code);
        return server->tls == NULL || accept_tls(server, client);
    }
    return true;
}

static bool receive(const struct client *client, uint8_t *out, size_t size)
{
    for (size_t n = 0; n < size;) {
        ssize_t got = client->ssl != NULL ? SSL_read(client->ssl, out + n, (int)(size - n))
                                          : recv(client->fd, out + n, size - n, 0);

        if (got <= 0) {
            return false;
        }
        n += (size_t)got;
    }
    return true;
}

/* Reads one request and answers it. Returns false if the connection ends. */
static bool serve(struct scripted_ldap *server, struct client *client)
{
    uint8_t head[2], digit = 0, *message;
    size_t size;
    bool goes_on = receive(client, head, 2) && head[0] == LDAP_TAG_MESSAGE;

    if (!goes_on) {
        return false;
    }
    size = head[1] < 0x80 ? head[1] : 0;
    for (int i = 0x80; i < head[1] && receive(client, &digit, 1); i++) {
        size = size << 8 | digit;
    }
    message = memory_zero(size + 1);
    goes_on = receive(client, message, size);
    uv_mutex_lock(&server->lock);
    goes_on = goes_on && answer(server, client, bytes_of(message, size));
    uv_mutex_unlock(&server->lock);
    free(message);
    return goes_on;
}

static void drop_client(struct scripted_ldap *server, size_t i)
{
    SSL_free(server->clients[i].ssl);
    close(server->clients[i].fd);
    server->clients[i] = server->clients[--server->n_clients];
}

static void accept_client(struct scripted_ldap *server)
{
    struct client *client;

    CHECK(server->n_clients < CLIENTS_MAX);
    client = &server->clients[server->n_clients++];
    *client = (struct client){.fd = accept(server->listener, NULL, NULL)};
    CHECK(setsockopt(client->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) == 0);
    uv_mutex_lock(&server->lock);
    server->counts.connections++;
    if (server->safety == LDAP_TLS && !accept_tls(server, client)) {
        drop_client(server, server->n_clients - 1);
    }
    uv_mutex_unlock(&server->lock);
}

static void server_run(void *data)
{
    struct scripted_ldap *server = data;
    struct pollfd fds[2 + CLIENTS_MAX] = {{.fd = server->stop[0], .events = POLLIN},
                                          {.fd = server->listener, .events = POLLIN}};

    while (fds[0].revents == 0) {
        for (size_t i = 0; i < server->n_clients; i++) {
            fds[2 + i] = (struct pollfd){.fd = server->clients[i].fd, .events = POLLIN};
        }
        CHECK(poll(fds, 2 + server->n_clients, -1) > 0);
        for (size_t i = server->n_clients; i-- > 0;) {
            if (fds[0].revents != 0 ||
                (fds[2 + i].revents != 0 && !serve(server, &server->clients[i]))) {
                drop_client(server, i);
            }
        }
        if (fds[0].revents == 0 && fds[1].revents != 0) {
            accept_client(server);
        }
    }
}

/* --- the test's side -------------------------------------------------------------------------- */

struct scripted_ldap *scripted_ldap_open(void)
{
    struct scripted_ldap *server = memory_zero(sizeof *server);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;

    (void)signal(SIGPIPE, SIG_IGN); /* As the program does. */
    server->safety = LDAP_PLAIN;
    server->listener = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(bind(server->listener, (struct sockaddr *)&address, size) == 0);
    CHECK(listen(server->listener, CLIENTS_MAX) == 0);
    CHECK(getsockname(server->listener, (struct sockaddr *)&address, &size) == 0);
    server->port = ntohs(address.sin_port);
    CHECK(pipe(server->stop) == 0 && uv_mutex_init(&server->lock) == 0);
    CHECK(uv_thread_create(&server->thread, server_run, server) == 0);
    return server;
}

void scripted_ldap_close(struct scripted_ldap *server)
{
    CHECK(write(server->stop[1], "", 1) == 1 && uv_thread_join(&server->thread) == 0);
    scripted_ldap_load(server, (const char *const[]){NULL});
    close(server->stop[0]);
    close(server->stop[1]);
    close(server->listener);
    SSL_CTX_free(server->tls);
    uv_mutex_destroy(&server->lock);
    free(server);
}

unsigned scripted_ldap_port(const struct scripted_ldap *server)
{
    return server->port;
}

void scripted_ldap_put(struct scripted_ldap *server, const char *format, ...)
{
    va_list arguments;
    size_t i = 0;
    char *entry;

    va_start(arguments, format);
    CHECK(vasprintf(&entry, format, arguments) > 0);
    va_end(arguments);
    uv_mutex_lock(&server->lock);
    while (i < server->n_entries && !is_same(dn_of(server->entries[i]), dn_of(entry))) {
        i++;
    }
    CHECK(i < ENTRIES_MAX);
    server->n_entries += i == server->n_entries;
    free(server->entries[i]);
    server->entries[i] = entry;
    uv_mutex_unlock(&server->lock);
}

void scripted_ldap_load(struct scripted_ldap *server, const char *const *entries)
{
    uv_mutex_lock(&server->lock);
    while (server->n_entries > 0) {
        free(server->entries[--server->n_entries]);
        server->entries[server->n_entries] = NULL;
    }
    uv_mutex_unlock(&server->lock);
    for (; *entries != NULL; entries++) {
        scripted_ldap_put(server, "%s", *entries);
    }
    LDAP_RECOVER(server);
}

void scripted_ldap_fail(struct scripted_ldap *server, struct ldap_fault fault)
{
    uv_mutex_lock(&server->lock);
    server->fault = fault;
    uv_mutex_unlock(&server->lock);
}

void scripted_ldap_use_tls(struct scripted_ldap *server, const struct x509_pair *pair,
                           enum ldap_safety safety)
{
    SSL_CTX *tls = SSL_CTX_new(TLS_server_method());

    CHECK(tls != NULL && SSL_CTX_use_certificate(tls, pair->certificate) == 1);
    CHECK(SSL_CTX_use_PrivateKey(tls, pair->key) == 1);
    uv_mutex_lock(&server->lock);
    SSL_CTX_free(server->tls);
    server->tls = tls;
    server->safety = safety;
    uv_mutex_unlock(&server->lock);
}

struct ldap_counts scripted_ldap_counts(struct scripted_ldap *server)
{
    struct ldap_counts counts;

    uv_mutex_lock(&server->lock);
    counts = server->counts;
    server->counts = (struct ldap_counts){};
    uv_mutex_unlock(&server->lock);
    return counts;
}

/* --- the catalog ------------------------------------------------------------------------------ */

void ldap_put_directory(struct access_fixture *fixture, const char *name, const char *password,
                        const struct scripted_ldap *first, const struct scripted_ldap *second)
{
    struct identity_provider provider = {.name = text_of(name), .kind = PROVIDER_DIRECTORY};
    struct buffer settings, sealed;

    buffer_init(&settings, PROVIDER_SETTINGS_SIZE);
    buffer_init(&sealed, PROVIDER_SECRET_SIZE);
    buffer_print(&settings, "{\"tls\":false,\"user\":\"%s\",\"url\":\"ldap://127.0.0.1:%u",
                 password != NULL ? READER_DN : "", first->port);
    if (second != NULL) {
        buffer_print(&settings, ",ldap://127.0.0.1:%u", second->port);
    }
    buffer_append_string(&settings, "\"}");
    if (password != NULL && password[0] != '\0') {
        assert_int_equal(
            cluster_seal(fixture->catalog.catalog, DIRECTORY_SECRET, text_of(password), &sealed),
            OK);
    }
    provider.settings = buffer_view(&settings);
    provider.secret = buffer_view(&sealed);
    ACCESS_APPLY(fixture, command_provider_put, &provider);
    buffer_release(&settings);
    buffer_release(&sealed);
}

void ldap_map_group(struct access_fixture *fixture, const char *group, const char *directory,
                    const char *dn)
{
    const struct group_record record = {
        .name = text_of(group), .grants = NO_GRANTS, .members = BYTES_LITERAL("\x90")};
    const struct mapping mapping = {.provider = text_of(directory), .value = text_of(dn)};

    ACCESS_APPLY(fixture, command_group_map, &record, &mapping, 1);
}
