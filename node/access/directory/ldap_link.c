#include "node/access/directory/ldap_link.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/access/directory/library.h"
#include "node/access/directory/trust.h"
#include "node/core/peers/socket.h"

#include <errno.h>
#include <openssl/err.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

constexpr unsigned RESULT_SLICE_MS = 200; /* The stop of the node is noticed within this. */
constexpr ber_len_t ANSWER_MAX = 64 * 1024 * 1024;
#define CONTROL_EXPIRED "2.16.840.1.113730.3.4.4"

struct ldap_link {
    const struct ldap_library *ldap;
    LDAP *handle;
    SSL *ssl; /* NULL: no TLS, or not yet. */
    int fd;
    struct deadline deadline;
    ber_len_t room; /* Bytes that the response to this request may still have. */
    Sockbuf_IO io;
};

struct ldap_entry {
    const struct ldap_link *link;
    LDAPMessage *message;
};

/* --- bytes under libldap ---------------------------------------------------------------------- */

/* After an OpenSSL call that made no progress: wait until it can continue. Returns false if it
 * cannot. */
static bool wait_for_tls(struct ldap_link *link, int got)
{
    int error = SSL_get_error(link->ssl, got);

    if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE) {
        errno = ECONNRESET;
        return false;
    }
    errno = ETIMEDOUT;
    return socket_wait(link->fd, error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT, &link->deadline);
}

static bool wait_for_socket(struct ldap_link *link, short events)
{
    if (errno != EAGAIN && errno != EINTR) {
        return false;
    }
    errno = ETIMEDOUT;
    return socket_wait(link->fd, events, &link->deadline);
}

static int io_setup(Sockbuf_IO_Desc *desc, void *link)
{
    desc->sbiod_pvt = link;
    return 0;
}

static int io_remove(Sockbuf_IO_Desc *desc)
{
    desc->sbiod_pvt = NULL;
    return 0;
}

static int io_ctrl(Sockbuf_IO_Desc *desc, int what, void *arg)
{
    const struct ldap_link *link = desc->sbiod_pvt;

    /* Otherwise a search would wait for bytes that have already arrived. */
    if (what == LBER_SB_OPT_DATA_READY && link->ssl != NULL && SSL_pending(link->ssl) > 0) {
        return 1;
    }
    return LBER_SBIOD_CTRL_NEXT(desc, what, arg);
}

static ber_slen_t io_read(Sockbuf_IO_Desc *desc, void *to, ber_len_t size)
{
    struct ldap_link *link = desc->sbiod_pvt;
    ber_slen_t got;

    if (size > link->room) {
        errno = ECONNABORTED;
        return -1;
    }
    do {
        ERR_clear_error();
        got = link->ssl != NULL ? SSL_read(link->ssl, to, size > INT_MAX ? INT_MAX : (int)size)
                                : recv(link->fd, to, size, 0);
    } while (got < 0 &&
             (link->ssl != NULL ? wait_for_tls(link, (int)got) : wait_for_socket(link, POLLIN)));
    link->room -= got > 0 ? (ber_len_t)got : 0;
    return got;
}

static ber_slen_t io_write(Sockbuf_IO_Desc *desc, void *from, ber_len_t size)
{
    struct ldap_link *link = desc->sbiod_pvt;
    ber_slen_t got;

    do {
        ERR_clear_error();
        got = link->ssl != NULL ? SSL_write(link->ssl, from, size > INT_MAX ? INT_MAX : (int)size)
                                : send(link->fd, from, size, MSG_NOSIGNAL);
    } while (got < 0 &&
             (link->ssl != NULL ? wait_for_tls(link, (int)got) : wait_for_socket(link, POLLOUT)));
    return got;
}

static int io_close(Sockbuf_IO_Desc *desc)
{
    (void)desc;
    return 0;
}

/* --- life ------------------------------------------------------------------------------------- */

/* Fail with ERROR_TIMEOUT or ERROR_UNAVAILABLE, whatever libldap reports. */
static enum error fail_lost(const struct ldap_link *link, struct reason *why)
{
    if (deadline_left_ms(&link->deadline) > 0) {
        return fail(why, ERROR_UNAVAILABLE, "it closed the connection");
    }
    socket_note_timeout(link->fd);
    return fail(why, ERROR_TIMEOUT, "it does not respond in time");
}

/* Wait for the response to a request; *out is never NULL after OK. */
static enum error await(struct ldap_link *link, int id, LDAPMessage **out, struct reason *why)
{
    int type = 0;

    *out = NULL;
    while (type == 0) {
        uint64_t left_ms = deadline_left_ms(&link->deadline);
        uint64_t slice_ms = left_ms < RESULT_SLICE_MS ? left_ms : RESULT_SLICE_MS;
        struct timeval slice = {.tv_usec = (suseconds_t)(slice_ms * 1000)};

        if (left_ms == 0) {
            return fail_lost(link, why);
        }
        type = link->ldap->ldap_result(link->handle, id, LDAP_MSG_ALL, &slice, out);
    }
    return type > 0 && *out != NULL ? OK : fail_lost(link, why);
}

/* True if the control says that the password is temporary or has expired. A warning that it will
 * expire does not count. See draft-vchu-ldap-pwd-policy and draft-behera-ldap-password-policy. */
static bool demands_change(const struct ldap_link *link, LDAPControl *control)
{
    LDAPPasswordPolicyError error = PP_noError;
    ber_int_t seconds_left = -1, grace_logins = -1;

    if (strcmp(control->ldctl_oid, CONTROL_EXPIRED) == 0) {
        return true;
    }
    return strcmp(control->ldctl_oid, LDAP_CONTROL_PASSWORDPOLICYRESPONSE) == 0 &&
           control->ldctl_value.bv_len > 0 &&
           link->ldap->ldap_parse_passwordpolicy_control(link->handle, control, &seconds_left,
                                                         &grace_logins, &error) == LDAP_SUCCESS &&
           (error == PP_changeAfterReset || error == PP_passwordExpired || grace_logins >= 0);
}

/* Read the server's result for a request. Frees the message unless is_kept. */
static enum error conclude(struct ldap_link *link, LDAPMessage *message, bool is_kept,
                           struct bind_answer *answer, struct reason *why)
{
    LDAPControl **controls = NULL;
    char *text = NULL;
    int rv = link->ldap->ldap_parse_result(link->handle, message, &answer->code, NULL, &text, NULL,
                                           &controls, !is_kept);

    answer->must_change = false;
    if (controls != NULL) {
        for (size_t i = 0; controls[i] != NULL; i++) {
            answer->must_change |= demands_change(link, controls[i]);
        }
        link->ldap->ldap_controls_free(controls);
    }
    snprintf(answer->text, sizeof answer->text, "%s", text != NULL ? text : "");
    if (text != NULL) {
        link->ldap->ldap_memfree(text);
    }
    return rv == LDAP_SUCCESS ? OK : fail(why, ERROR_UNAVAILABLE, "its response is not LDAP");
}

static enum error start_tls(struct ldap_link *link, struct reason *why)
{
    struct bind_answer answer;
    LDAPMessage *message;
    enum error error;
    int id;

    if (link->ldap->ldap_extended_operation(link->handle, LDAP_EXOP_START_TLS, NULL, NULL, NULL,
                                            &id) != LDAP_SUCCESS) {
        return fail_lost(link, why);
    }
    error = await(link, id, &message, why);
    if (error == OK) {
        error = conclude(link, message, false, &answer, why);
    }
    if (error == OK && answer.code != LDAP_SUCCESS) {
        return fail(why, ERROR_DENIED,
                    "it refuses StartTLS: %s%s%s; passwords are not sent without TLS, so use "
                    "ldaps:// if the server supports it",
                    link->ldap->ldap_err2string(answer.code), answer.text[0] != '\0' ? ", " : "",
                    answer.text);
    }
    return error;
}

static enum error shake_hands(struct ldap_link *link, struct bytes ca, const char *host,
                              struct reason *why)
{
    SSL *ssl = server_trust_open(ca, host, why);
    int got;

    if (ssl == NULL) {
        return ERROR_UNAVAILABLE;
    }
    CHECK(SSL_set_fd(ssl, link->fd) == 1);
    link->ssl = ssl;
    do {
        ERR_clear_error();
        got = SSL_connect(ssl);
    } while (got <= 0 && wait_for_tls(link, got));
    if (got == 1) {
        return OK;
    }
    if (deadline_left_ms(&link->deadline) > 0) {
        return server_trust_explain(ssl, why);
    }
    socket_note_timeout(link->fd);
    return fail(why, ERROR_TIMEOUT, "it does not respond in time (TLS)");
}

static enum error set_up(struct ldap_link *link, const struct ldap_server *server, struct bytes ca,
                         struct reason *why)
{
    const struct ldap_library *ldap = link->ldap;
    const int version = LDAP_VERSION3;
    ber_len_t most = ANSWER_MAX;
    char url[300];
    Sockbuf *bytes;
    enum error error = OK;

    snprintf(url, sizeof url, "ldap://%s:%u", strchr(server->host, ':') ? "host" : server->host,
             server->port);
    if (ldap->ldap_init_fd(link->fd, LDAP_PROTO_TCP, url, &link->handle) != LDAP_SUCCESS) {
        link->handle = NULL;
        return fail(why, ERROR_UNSUPPORTED, "OpenLDAP's library refuses %.200s", url);
    }
    CHECK(ldap->ldap_set_option(link->handle, LDAP_OPT_PROTOCOL_VERSION, &version) == 0);
    CHECK(ldap->ldap_set_option(link->handle, LDAP_OPT_REFERRALS, LDAP_OPT_OFF) == 0);
    CHECK(ldap->ldap_get_option(link->handle, LDAP_OPT_SOCKBUF, &bytes) == 0);
    CHECK(ldap->ber_sockbuf_ctrl(bytes, LBER_SB_OPT_SET_MAX_INCOMING, &most) == 1);
    link->room = ANSWER_MAX;
    link->io = (Sockbuf_IO){.sbi_setup = io_setup,
                            .sbi_remove = io_remove,
                            .sbi_ctrl = io_ctrl,
                            .sbi_read = io_read,
                            .sbi_write = io_write,
                            .sbi_close = io_close};
    CHECK(ldap->ber_sockbuf_add_io(bytes, &link->io, LBER_SBIOD_LEVEL_TRANSPORT, link) == 0);
    if (server->safety == LDAP_STARTTLS) {
        error = start_tls(link, why);
    }
    return error == OK && server->safety != LDAP_PLAIN ? shake_hands(link, ca, server->host, why)
                                                       : error;
}

enum error ldap_link_open(const struct ldap_server *server, struct bytes ca,
                          const struct outbound_rules *rules, const struct deadline *deadline,
                          struct ldap_link **out, struct reason *why)
{
    const struct ldap_library *ldap = ldap_library(why);
    struct ldap_link *link;
    enum error error;
    int fd;

    *out = NULL;
    if (ldap == NULL) {
        return ERROR_UNSUPPORTED;
    }
    error = socket_connect(server->host, server->port, rules, server->safety == LDAP_PLAIN,
                           deadline, &fd, why);
    if (error != OK) {
        return error;
    }
    link = memory_zero(sizeof *link);
    link->ldap = ldap;
    link->fd = fd;
    link->deadline = *deadline;
    error = set_up(link, server, ca, why);
    if (error != OK) {
        ldap_link_close(link);
        return error;
    }
    *out = link;
    return OK;
}

void ldap_link_close(struct ldap_link *link)
{
    if (link == NULL) {
        return;
    }
    if (link->handle != NULL) { /* Send an unbind without waiting, and close fd. */
        link->deadline.until_ms = 0;
        (void)link->ldap->ldap_unbind_ext_s(link->handle, NULL, NULL);
    } else {
        close(link->fd);
    }
    SSL_free(link->ssl);
    free(link);
}

void ldap_link_until(struct ldap_link *link, uint64_t until_ms)
{
    link->deadline.until_ms = until_ms;
    socket_reuse(link->fd);
}

/* --- requests --------------------------------------------------------------------------------- */

enum error ldap_link_bind(struct ldap_link *link, const char *name, struct bytes password,
                          struct bind_answer *answer, struct reason *why)
{
    struct berval value = {.bv_len = password.size, .bv_val = memory_zero(password.size + 1)};
    /* OpenLDAP reports the state of a password only on request. Other servers may ignore this. */
    char policy_oid[] = LDAP_CONTROL_PASSWORDPOLICYREQUEST;
    LDAPControl policy = {.ldctl_oid = policy_oid}, *controls[] = {&policy, NULL};
    LDAPMessage *message;
    enum error error;
    int id, rv;

    PRE(password.size > 0 || name[0] == '\0'); /* That is an anonymous login. */
    if (password.size > 0) {
        memcpy(value.bv_val, password.data, password.size);
    }
    link->room = ANSWER_MAX;
    rv = link->ldap->ldap_sasl_bind(link->handle, name, LDAP_SASL_SIMPLE, &value, controls, NULL,
                                    &id);
    memory_wipe(value.bv_val, value.bv_len);
    free(value.bv_val);
    if (rv != LDAP_SUCCESS) {
        return fail_lost(link, why);
    }
    error = await(link, id, &message, why);
    return error == OK ? conclude(link, message, false, answer, why) : error;
}

static enum error judge_search(const struct ldap_link *link, const struct ldap_search *search,
                               const struct bind_answer *answer, struct reason *why)
{
    const char *text = link->ldap->ldap_err2string(answer->code);

    switch (answer->code) {
    case LDAP_SUCCESS:
        return OK;
    case LDAP_NO_SUCH_OBJECT:
        return fail(why, ERROR_NOT_FOUND, "it has no entry %.200s", search->base);
    case LDAP_SIZELIMIT_EXCEEDED:
    case LDAP_ADMINLIMIT_EXCEEDED:
        return fail(why, ERROR_TOO_LARGE, "the search returns too many entries");
    case LDAP_BUSY:
    case LDAP_UNAVAILABLE:
    case LDAP_TIMELIMIT_EXCEEDED:
        return fail(why, ERROR_UNAVAILABLE, "it reports: %s", text);
    default:
        return fail(why, ERROR_DENIED, "it refuses a search: %s%s%s", text,
                    answer->text[0] != '\0' ? ", " : "", answer->text);
    }
}

enum error ldap_link_search(struct ldap_link *link, const struct ldap_search *search,
                            ldap_visit visit, void *data, struct reason *why)
{
    const struct ldap_library *ldap = link->ldap;
    struct ldap_entry entry = {.link = link};
    struct bind_answer answer;
    LDAPMessage *message;
    enum error error;
    int id, rv;

    link->room = ANSWER_MAX;
    /* libldap does not change the list, although the type is not const. */
    rv = ldap->ldap_search_ext(link->handle, search->base,
                               search->is_one ? LDAP_SCOPE_BASE : LDAP_SCOPE_SUBTREE,
                               search->filter, (char **)(uintptr_t)search->attributes, 0, NULL,
                               NULL, NULL, search->entries_max, &id);
    if (rv != LDAP_SUCCESS) {
        return rv == LDAP_FILTER_ERROR
                   ? fail(why, ERROR_DENIED, "this is not a valid filter: %.400s", search->filter)
                   : fail_lost(link, why);
    }
    error = await(link, id, &message, why);
    if (error != OK) {
        return error;
    }
    error = conclude(link, message, true, &answer, why);
    for (entry.message = ldap->ldap_first_entry(link->handle, message);
         error == OK && entry.message != NULL;
         entry.message = ldap->ldap_next_entry(link->handle, entry.message)) {
        visit(data, &entry);
    }
    (void)ldap->ldap_msgfree(message);
    return error == OK ? judge_search(link, search, &answer, why) : error;
}

static void see_match(void *data, const struct ldap_entry *)
{
    *(bool *)data = true;
}

enum error ldap_link_matches(struct ldap_link *link, const char *dn, const char *filter, bool *out,
                             struct reason *why)
{
    static const char *const nothing[] = {"1.1", NULL};
    const struct ldap_search search = {
        .base = dn, .is_one = true, .filter = filter, .attributes = nothing};
    enum error error;

    *out = false;
    error = ldap_link_search(link, &search, see_match, out, why);
    return error == ERROR_NOT_FOUND ? OK : error;
}

/* --- entries ---------------------------------------------------------------------------------- */

bool entry_name(const struct ldap_entry *entry, char *out, size_t size)
{
    const struct ldap_link *link = entry->link;
    char *name = link->ldap->ldap_get_dn(link->handle, entry->message);
    bool fits = name != NULL && strlen(name) < size;

    snprintf(out, size, "%s", fits ? name : "");
    if (name != NULL) {
        link->ldap->ldap_memfree(name);
    }
    return fits;
}

size_t entry_values(const struct ldap_entry *entry, const char *attribute, value_visit visit,
                    void *data)
{
    const struct ldap_link *link = entry->link;
    struct berval **values =
        link->ldap->ldap_get_values_len(link->handle, entry->message, attribute);
    bool goes_on = true;
    size_t n = 0;

    for (; values != NULL && values[n] != NULL; n++) {
        goes_on = goes_on && visit(data, bytes_of(values[n]->bv_val, values[n]->bv_len));
    }
    if (values != NULL) {
        link->ldap->ldap_value_free_len(values);
    }
    return n;
}

struct text_place {
    char *out;
    size_t size;
    bool is_set;
};

static bool take_text(void *data, struct bytes value)
{
    struct text_place *place = data;

    place->is_set = value.size < place->size && bytes_find(value, '\0') < 0;
    if (place->is_set) {
        memcpy(place->out, value.data, value.size);
        place->out[value.size] = '\0';
    }
    return false;
}

bool entry_text(const struct ldap_entry *entry, const char *attribute, char *out, size_t size)
{
    struct text_place place = {out, size, false};

    out[0] = '\0';
    (void)entry_values(entry, attribute, take_text, &place);
    return place.is_set;
}

struct wanted_value {
    const char *text;
    bool is_there;
};

static bool compare_value(void *data, struct bytes value)
{
    struct wanted_value *wanted = data;

    wanted->is_there = value.size == strlen(wanted->text) &&
                       strncasecmp((const char *)value.data, wanted->text, value.size) == 0;
    return !wanted->is_there;
}

bool entry_has(const struct ldap_entry *entry, const char *attribute, const char *value)
{
    struct wanted_value wanted = {value, false};

    (void)entry_values(entry, attribute, compare_value, &wanted);
    return wanted.is_there;
}

/* --- filters ---------------------------------------------------------------------------------- */

void filter_escape_all(struct buffer *out, struct bytes value)
{
    for (size_t i = 0; i < value.size; i++) {
        buffer_print(out, "\\%02x", value.data[i]);
    }
}

void filter_escape(struct buffer *out, struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '\0' || strchr("*()\\", text.data[i]) != NULL) {
            filter_escape_all(out, bytes_slice(text, i, 1));
        } else {
            buffer_append_byte(out, text.data[i]);
        }
    }
}
