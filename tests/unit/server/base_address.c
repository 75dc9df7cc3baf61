/* Which clients a listener accepts, and how their addresses appear. */

#include "base/address.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static enum machine { USUAL, WITHOUT_IPV6, BIND_V6_ONLY } machine;

/* Replaces the C library's function, to imitate the kernel's settings. */
int socket(int family, int type, int protocol)
{
    int fd, on = 1;

    if (family == AF_INET6 && machine == WITHOUT_IPV6) {
        errno = EAFNOSUPPORT;
        return -1;
    }
    fd = (int)syscall(SYS_socket, family, type, protocol);
    if (family == AF_INET6 && machine == BIND_V6_ONLY) {
        assert_int_equal(setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on), 0);
    }
    return fd;
}

static void connection_cb(uv_stream_t *listener, int status)
{
    (void)listener, (void)status;
}

/* True if the listener accepts a client from this loopback host, which it must see as such. */
static bool accepts(uv_tcp_t *listener, const char *host)
{
    struct sockaddr_storage address;
    char bound[64], text[80];
    socklen_t size = sizeof address;
    int listening, client, accepted;
    bool is_connected;

    assert_int_equal(uv_fileno((uv_handle_t *)listener, &listening), 0);
    assert_int_equal(getsockname(listening, (struct sockaddr *)&address, &size), 0);
    address_format(&address, bound);
    snprintf(text, sizeof text, "%s%s", host, strrchr(bound, ':'));
    assert_int_equal(address_parse(text, &address, NULL), OK);
    client = (int)syscall(SYS_socket, address.ss_family, SOCK_STREAM, 0);
    is_connected = connect(client, (struct sockaddr *)&address, sizeof address) == 0;
    if (is_connected) {
        do { /* The listener does not block. */
            size = sizeof address;
            accepted = accept(listening, (struct sockaddr *)&address, &size);
        } while (accepted < 0 && errno == EAGAIN);
        address_format(&address, text);
        *strrchr(text, ':') = '\0';
        assert_string_equal(text, host);
        close(accepted);
    }
    close(client);
    return is_connected;
}

static void test_address__all_addresses_are_those_of_both_families(void **)
{
    static const struct {
        const char *listen;
        enum machine machine;
        bool has_four, has_six;
    } cases[] = {
        {ADDRESS_ALL ":0", USUAL, true, true},
        {ADDRESS_ALL ":0", BIND_V6_ONLY, true, true},
        {ADDRESS_ALL ":0", WITHOUT_IPV6, true, false},
        {"0.0.0.0:0", USUAL, true, false},
        {"[::1]:0", USUAL, false, true},
    };

    machine = WITHOUT_IPV6;
    assert_int_equal(stream_address_is_free(ADDRESS_ALL ":0", NULL), OK);
    assert_int_not_equal(stream_address_is_free("[::1]:0", NULL), OK);
    machine = USUAL;
    if (stream_address_is_free("[::1]:0", NULL) != OK) {
        skip();
    }
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uv_tcp_t listener;
        uv_loop_t loop;

        machine = cases[i].machine;
        assert_int_equal(uv_loop_init(&loop), 0);
        assert_int_equal(
            stream_listen(&listener, &loop, cases[i].listen, false, 4, connection_cb, NULL), OK);
        assert_int_equal(accepts(&listener, "127.0.0.1"), cases[i].has_four);
        assert_int_equal(accepts(&listener, "[::1]"), cases[i].has_six);
        uv_close((uv_handle_t *)&listener, NULL);
        assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
        assert_int_equal(uv_loop_close(&loop), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_address__all_addresses_are_those_of_both_families),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
