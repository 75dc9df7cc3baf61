#include "node/core/peers/outbound.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/tls/tls_chain.h"
#include "node/core/host.h"
#include "node/core/network.h"
#include "node/core/peers/blocking.h"
#include "node/core/peers/curl_loop.h"
#include "node/core/peers/environment_proxy.h"
#include "node/core/peers/outbound_proxy.h"

#include <openssl/x509_vfy.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

/* The life of a request:
 *
 *   outbound_send() --> libcurl --> moved() --> finish() --> callback
 *
 * A refused address, a timeout and a broken connection take the same path. outbound_cancel() is the
 * only end without a callback. finish() frees libcurl's handle before the callback, which may use
 * the request again, and the response after it. */

constexpr unsigned CONNECT_MS = 5000;
constexpr size_t KEPT_MAX = 8 * 1024; /* Headers kept from a response. */
constexpr long CONNECTIONS_MAX = 64;  /* That messages keep. */

struct outbound {
    struct outbound_rules rules;
    struct curl_loop curl;
    struct list requests;
    void (*closed_cb)(void *data);
    void *closed_data;
};

/* --- ends ------------------------------------------------------------------------------------- */

static void request_release(struct outbound_request *request)
{
    list_remove(&request->link);
    outbound_way_end(&request->way);
    curl_easy_cleanup(request->easy);
    curl_slist_free_all(request->headers);
    request->easy = NULL;
}

/* True if this response may be from the proxy itself. Within TLS it cannot be. */
static bool may_be_proxy(const struct outbound_way *way, CURL *easy)
{
    long connected = 0;

    curl_easy_getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &connected);
    return way->has_proxy && connected == 0;
}

enum error outbound_way_judge(const struct outbound_way *way, CURL *easy, struct reason *why)
{
    long status = 0;

    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    if (status == 407 && may_be_proxy(way, easy)) {
        outbound_proxy_explain(&way->rules->proxy, &way->dial, easy, why);
        return ERROR_UNAVAILABLE;
    }
    return OK;
}

/* Did the server's certificate fail for lack of its CA, rather than by its name or dates? */
static bool lacks_ca(CURL *easy, CURLcode code)
{
    long result = X509_V_OK;

    curl_easy_getinfo(easy, CURLINFO_SSL_VERIFYRESULT, &result);
    return code == CURLE_PEER_FAILED_VERIFICATION && tls_is_of_another_ca(result);
}

enum error outbound_way_explain(const struct outbound_way *way, CURL *easy, CURLcode code,
                                struct reason *why)
{
    const char *missing = curl_cas_failure(&way->cas, code);

    if (way->refused != OK) {
        *why = way->refusal;
        return way->refused;
    }
    if (missing != NULL) {
        reason_set(why, "%s", missing);
    } else if (way->ca_setting != NULL && lacks_ca(easy, code)) {
        reason_set(why, "its certificate is not from a trusted CA: put that CA into the file of %s",
                   way->ca_setting);
    } else if (way->has_proxy) {
        outbound_proxy_explain(&way->rules->proxy, &way->dial, easy, why);
    } else if (lacks_ca(easy, code)) {
        reason_set(why, "its certificate is not from a trusted CA: check the CA in its settings");
    } else {
        reason_set(why, "%s", dial_error(&way->dial));
    }
    return code == CURLE_OPERATION_TIMEDOUT ? ERROR_TIMEOUT : ERROR_UNAVAILABLE;
}

static enum error judge_end(const struct outbound_request *request, CURLcode code,
                            struct reason *why)
{
    const struct outbound_way *way = &request->way;
    enum error error;

    if (code != CURLE_OK) {
        return way->refused == OK && buffer_status(&request->answer) != OK
                   ? fail(why, ERROR_TOO_LARGE, "its response is longer than %zu bytes",
                          request->answer_max)
                   : outbound_way_explain(way, request->easy, code, why);
    }
    error = outbound_way_judge(way, request->easy, why);
    if (error == OK && may_be_proxy(way, request->easy)) {
        outbound_proxy_name(&way->rules->proxy, why->text);
    }
    return error;
}

/* Keep the wanted headers as lines of "name: value". */
static void keep_headers(struct outbound_request *request)
{
    struct curl_header *header;

    buffer_init(&request->kept, KEPT_MAX);
    for (const char *const *name = request->wanted; name != NULL && *name != NULL; name++) {
        if (curl_easy_header(request->easy, *name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK) {
            buffer_print(&request->kept, "%s: %s\n", *name, header->value);
        }
    }
}

bool outbound_header(const struct outbound_request *request, const char *name, char *out,
                     size_t size)
{
    const char *line = buffer_string(&request->kept);
    size_t n = strlen(name);

    while (*line != '\0') {
        size_t end = strcspn(line, "\n");

        if (end > n + 2 && strncmp(line, name, n) == 0 && line[n] == ':' && end - n - 2 < size) {
            memcpy(out, line + n + 2, end - n - 2);
            out[end - n - 2] = '\0';
            return true;
        }
        line += end + (line[end] == '\n');
    }
    return false;
}

void outbound_status_explain(const struct outbound_request *request, const struct reason *why,
                             struct reason *out)
{
    reason_set(out, "it%s%.150s responded with status %u%s",
               why->text[0] != '\0' ? ", or the proxy " : "", why->text, request->status,
               request->status / 100 == 3 ? ", and redirects are not followed" : "");
}

static void finish(struct outbound_request *request, CURLcode code)
{
    struct reason why = {""};
    enum error error = judge_end(request, code, &why);
    struct buffer answer, kept;
    long status = 0;

    curl_easy_getinfo(request->easy, CURLINFO_RESPONSE_CODE, &status);
    request->status = (unsigned)status;
    keep_headers(request);
    request_release(request);
    answer = request->answer; /* The callback may send the request again, or free it. */
    kept = request->kept;
    request->cb(request, error, &why);
    buffer_release(&answer);
    buffer_release(&kept);
}

/* Callbacks may send new requests, so run them outside libcurl's own. */
static void moved(struct curl_loop *curl)
{
    struct dial *dial;

    while ((dial = dial_next_ended(curl->multi)) != NULL) {
        finish(container_of(dial, struct outbound_request, way.dial), dial->code);
    }
}

void outbound_cancel(struct outbound_request *request)
{
    if (request->easy != NULL) {
        request_release(request);
        buffer_release(&request->answer);
    }
}

/* --- allowed addresses ------------------------------------------------------------------------ */

static bool is_listed(const struct outbound_rules *rules, const struct sockaddr *address)
{
    for (size_t i = 0; i < rules->n_networks; i++) {
        if (network_has(&rules->networks[i], address)) {
            return true;
        }
    }
    return false;
}

enum error outbound_judge(const struct outbound_rules *rules, const struct sockaddr *address,
                          struct reason *why)
{
    if (rules->bars_link_local && address_is_link_local(address)) {
        return fail(why, ERROR_DENIED, "its address is link-local, which is never allowed");
    }
    if (rules->is_own(rules->data, address)) {
        return fail(why, ERROR_DENIED, "its address is a port of this cluster");
    }
    return is_listed(rules, address) || address_is_public(address)
               ? OK
               : fail(why, ERROR_DENIED,
                      "its address is not public: an administrator can allow it with %s on every "
                      "node",
                      rules->setting);
}

/* Check the very address that libcurl is about to connect to. A proxy's address is the operator's
 * choice; the target behind it was checked by name. */
static curl_socket_t open_cb(void *data, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct outbound_way *way = data;

    (void)purpose;
    if (!way->has_proxy) {
        enum error error = outbound_judge(way->rules, &address->addr, &way->refusal);

        /* If another address is allowed, its fault is the one to report. */
        way->has_allowed |= error == OK;
        way->refused = way->has_allowed ? OK : error;
        if (error != OK) {
            return CURL_SOCKET_BAD;
        }
    }
    return dial_socket(&way->dial, address);
}

/* True for names that stand for the machine that resolves them. */
static bool is_local_name(const char *host)
{
    static const char *const names[] = {"localhost.localdomain", "ip6-localhost", "ip6-loopback"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(host, names[i]) == 0) {
            return true;
        }
    }
    return host_name_is_loopback(bytes_of_string(host));
}

/* True for "0x7f.1" and "127.1": some programs read such names as addresses. */
static bool ends_with_number(const char *host)
{
    const char *dot = strrchr(host, '.');
    const char *last = dot != NULL ? dot + 1 : host;

    return last[0] >= '0' && last[0] <= '9' &&
           (last[strspn(last, "0123456789")] == '\0' || strncasecmp(last, "0x", 2) == 0);
}

static enum error judge_host(const struct outbound_rules *rules, const char *host, unsigned port,
                             struct reason *why)
{
    char text[300];
    struct sockaddr_storage address;

    snprintf(text, sizeof text, "%s:%u", is_local_name(host) ? "127.0.0.1" : host, port);
    if (address_parse(text, &address, NULL) == OK) {
        return is_listed(rules, (const struct sockaddr *)&address)
                   ? outbound_judge(rules, (const struct sockaddr *)&address, why)
                   : fail(why, ERROR_DENIED,
                          "when a proxy is used, an IP address must be in %s of the nodes: use a "
                          "public host name",
                          rules->setting);
    }
    if (host[0] == '\0' || ends_with_number(host)) {
        return fail(why, ERROR_DENIED, "'%.100s' is not a valid host name", host);
    }
    return rules->is_own_name(rules->data, bytes_of_string(host), port)
               ? fail(why, ERROR_DENIED, "this is a port of the cluster itself")
               : OK;
}

/* Find out whether the request uses the proxy, and if so, check its host. */
static enum error judge_name(const struct outbound_rules *rules, const char *url, bool *has_proxy,
                             struct reason *why)
{
    struct url_place server;

    if (!url_place_read(url, &server)) {
        return fail(why, ERROR_DENIED, "its URL has no host name");
    }
    for (size_t size = strlen(server.host); size > 0 && server.host[size - 1] == '.'; size--) {
        server.host[size - 1] = '\0';
    }
    *has_proxy = !no_proxy_lists(rules->direct, &server);
    return *has_proxy ? judge_host(rules, server.host, server.port, why) : OK;
}

/* libcurl guesses http for a URL without a scheme. */
static bool has_tls(const char *url)
{
    return strncasecmp(url, "https:", 6) == 0;
}

void outbound_way_choose(struct outbound_way *way, const struct outbound_rules *rules, CURL *easy,
                         const char *url, struct admin_route *admin, uint64_t timeout_ms)
{
    struct dial_options options = {.url = url, .connect_ms = CONNECT_MS, .timeout_ms = timeout_ms};

    *way = (struct outbound_way){.rules = rules,
                                 .has_proxy = rules->proxy.url != NULL,
                                 .easy = easy,
                                 .ca_file = rules->ca_file,
                                 .ca_setting = rules->ca_setting};
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    if (rules->is_command) {
        options.proxy = environment_proxy(url, NULL);
        options.admin = admin;
        options.connect_ms *= 2;
        dial_init(&way->dial, easy, &options);
        curl_easy_setopt(easy, CURLOPT_USERAGENT, BLOCKING_AGENT);
        curl_cas_use_files(&way->cas, easy, way->ca_file);
        return;
    }
    if (way->has_proxy) {
        way->refused = judge_name(rules, url, &way->has_proxy, &way->refusal);
    }
    options.avoids_hung = true;
    options.proxy = way->has_proxy ? rules->proxy.url : NULL;
    way->lacks_cas = has_tls(url);
    way->lacks_proxy_cas = way->has_proxy && has_tls(rules->proxy.url);
    way->lacks_proxy_login = way->has_proxy && rules->proxy.login_file != NULL;
    dial_init(&way->dial, easy, &options);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "caisson/" CAISSON_VERSION);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_cb);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, way);
}

void outbound_way_refuse(struct outbound_way *way, const struct reason *why)
{
    way->refused = ERROR_DENIED;
    way->refusal = *why;
}

/* --- the files of a transfer ------------------------------------------------------------------ */

/* Goes on after a file was read. setting names the file for people, and may be NULL. */
static void after_file(struct outbound_way *way, const struct file_copy *copy, const char *setting)
{
    if (copy->error != OK) {
        way->refused = ERROR_UNAVAILABLE;
        way->refusal = copy->why;
        reason_prefix(&way->refusal, "%s", setting != NULL ? setting : "the trusted CAs");
    }
    outbound_way_start(way, way->curl);
}

static void cas_cb(struct file_read *read, struct file_copy *copy)
{
    struct outbound_way *way = container_of(read, struct outbound_way, read);

    way->lacks_cas = false;
    way->cas.server = ca_store_share(&copy->cas);
    after_file(way, copy, way->ca_file != NULL ? way->ca_setting : NULL);
}

static void proxy_cas_cb(struct file_read *read, struct file_copy *copy)
{
    struct outbound_way *way = container_of(read, struct outbound_way, read);

    way->lacks_proxy_cas = false;
    way->cas.proxy = ca_store_share(&copy->cas);
    after_file(way, copy, way->rules->proxy.ca_file != NULL ? "outbound_proxy_ca" : NULL);
}

static void proxy_login_cb(struct file_read *read, struct file_copy *copy)
{
    struct outbound_way *way = container_of(read, struct outbound_way, read);

    way->lacks_proxy_login = false;
    if (copy->error == OK) {
        copy->error = outbound_proxy_log_in(&way->rules->proxy, way->easy, buffer_view(&copy->text),
                                            &copy->why);
    }
    after_file(way, copy, "outbound_proxy_login");
}

/* Returns false if no file is left to read. */
static bool read_next_file(struct outbound_way *way)
{
    const struct outbound_proxy *proxy = &way->rules->proxy;
    struct operator_file file = {.kind = FILE_CAS};
    file_read_cb cb;

    if (way->lacks_cas) {
        file.name = way->ca_file;
        cb = cas_cb;
    } else if (way->lacks_proxy_cas) {
        file.name = proxy->ca_file;
        cb = proxy_cas_cb;
    } else if (way->lacks_proxy_login) {
        file = (struct operator_file){
            .kind = FILE_SECRET, .name = proxy->login_file, .limit = OUTBOUND_PROXY_LOGIN_MAX};
        cb = proxy_login_cb;
    } else {
        return false;
    }
    file_read_start(way->curl->loop, &way->read, &file, cb);
    return true;
}

void outbound_way_start(struct outbound_way *way, struct curl_loop *curl)
{
    way->curl = curl;
    if (way->refused != OK) {
        dial_forbid(&way->dial);
    } else if (read_next_file(way)) {
        return;
    } else if (!way->rules->is_command) {
        curl_cas_use_stores(&way->cas, way->easy);
    }
    curl_loop_dial(curl, &way->dial);
}

void outbound_way_end(struct outbound_way *way)
{
    file_read_cancel(&way->read);
    dial_end(&way->dial);
    curl_cas_release(&way->cas);
}

/* --- one request ------------------------------------------------------------------------------ */

static size_t answer_cb(char *bytes, size_t one, size_t n, void *data)
{
    struct outbound_request *request = data;

    (void)one;
    buffer_append(&request->answer, bytes_of(bytes, n));
    return buffer_status(&request->answer) == OK ? n : 0;
}

static struct curl_slist *copy_headers(const char *const *headers)
{
    struct curl_slist *list = NULL;

    for (; headers != NULL && *headers != NULL; headers++) {
        list = curl_slist_append(list, *headers);
        CHECK(list != NULL);
    }
    return list;
}

void outbound_send(struct outbound *outbound, struct outbound_request *request,
                   const struct outbound_message *message, outbound_cb cb)
{
    CURL *easy = dial_new_handle();

    request->outbound = outbound;
    request->easy = easy;
    request->headers = copy_headers(message->headers);
    request->wanted = message->wanted;
    request->answer_max = message->answer_max;
    request->status = 0;
    request->cb = cb;
    buffer_init(&request->answer, message->answer_max);
    outbound_way_choose(&request->way, &outbound->rules, easy, message->url, NULL,
                        message->timeout_ms);
    if (message->ca.size > 0) {
        struct reason why;

        if (ca_store_of_text(message->ca, &request->way.cas.server, &why) != OK) {
            outbound_way_refuse(&request->way, &why);
        }
        request->way.lacks_cas = false;
    } else if (message->ca_file != NULL) {
        request->way.ca_file = message->ca_file;
        request->way.ca_setting = NULL;
    }
    /* A kept connection was checked for an earlier request, by the same rules. */
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, (long)!message->keeps_connection);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, (long)!message->keeps_connection);
    if (message->only_connects) {
        bool needs_request = request->way.has_proxy && !has_tls(message->url);

        curl_easy_setopt(easy, needs_request ? CURLOPT_NOBODY : CURLOPT_CONNECT_ONLY, 1L);
    }
    dial_set_headers(&request->way.dial, request->headers);
    if (message->body != NULL) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)message->body->size);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, (const char *)message->body->data);
    }
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, answer_cb);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, request);
    list_append(&outbound->requests, &request->link);
    outbound_way_start(&request->way, &outbound->curl);
}

/* --- life ------------------------------------------------------------------------------------- */

struct outbound *outbound_open(uv_loop_t *loop, const struct outbound_rules *rules)
{
    struct outbound *outbound = memory_zero(sizeof *outbound);

    outbound->rules = *rules;
    outbound->curl.moved = moved;
    curl_loop_open(&outbound->curl, loop);
    curl_multi_setopt(outbound->curl.multi, CURLMOPT_MAXCONNECTS, CONNECTIONS_MAX);
    list_init(&outbound->requests);
    return outbound;
}

const struct outbound_rules *outbound_rules(const struct outbound *outbound)
{
    return &outbound->rules;
}

void outbound_fail_all(struct outbound *outbound)
{
    while (!list_is_empty(&outbound->requests)) {
        struct outbound_request *request =
            container_of(outbound->requests.next, struct outbound_request, link);

        request->way.refused =
            fail(&request->way.refusal, ERROR_UNAVAILABLE, "the request was cancelled");
        finish(request, CURLE_ABORTED_BY_CALLBACK);
    }
}

static void closed(struct curl_loop *curl)
{
    struct outbound *outbound = container_of(curl, struct outbound, curl);
    void (*cb)(void *data) = outbound->closed_cb;
    void *data = outbound->closed_data;

    free(outbound);
    cb(data);
}

void outbound_close(struct outbound *outbound, void (*closed_cb)(void *data), void *data)
{
    PRE(list_is_empty(&outbound->requests));
    outbound->closed_cb = closed_cb;
    outbound->closed_data = data;
    curl_loop_close(&outbound->curl, closed);
}
