/* libcurl on a uv loop, with a listener that does not answer: its socket stays connecting. */

#include "node/core/peers/curl_loop.h"
#include "tests/lib/test.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

static struct {
    uv_loop_t loop;
    struct curl_loop curl;
    CURL *easy;
    int listener, filler;
    bool is_used;
    /* What the owner opens and polls when it hears that libcurl is done with the socket. */
    int other, other_error;
    uv_poll_t other_poll;
} trial;

static void moved(struct curl_loop *)
{
}

static void uses_socket(CURL *easy, curl_socket_t fd, bool is_used)
{
    (void)easy;
    (void)fd;
    trial.is_used = is_used;
    if (!is_used && trial.other < 0) {
        trial.other =
            socket(AF_INET, SOCK_DGRAM, 0); /* Gets the number of fd, if that is closed. */
        trial.other_error = uv_poll_init(&trial.loop, &trial.other_poll, trial.other);
    }
}

/* The kernel ignores new connections while the queue of a listener is full, so fill it. */
static void listen_deaf(char url[32])
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;

    trial.listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(trial.listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(trial.listener, 0), 0);
    assert_int_equal(getsockname(trial.listener, (struct sockaddr *)&address, &size), 0);
    trial.filler = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(trial.filler, (struct sockaddr *)&address, size), 0);
    assert_int_equal(poll(&(struct pollfd){.fd = trial.listener, .events = POLLIN}, 1, 60000), 1);
    snprintf(url, 32, "http://127.0.0.1:%d/", ntohs(address.sin_port));
}

static int start_connecting(void **)
{
    char url[32];

    trial.is_used = false;
    trial.other = -1;
    trial.curl = (struct curl_loop){.moved = moved, .uses_socket = uses_socket};
    listen_deaf(url);
    assert_int_equal(uv_loop_init(&trial.loop), 0);
    curl_loop_open(&trial.curl, &trial.loop);
    trial.easy = curl_easy_init();
    curl_easy_setopt(trial.easy, CURLOPT_URL, url);
    curl_easy_setopt(trial.easy, CURLOPT_PROXY, "");
    assert_int_equal(curl_multi_add_handle(trial.curl.multi, trial.easy), CURLM_OK);
    while (!trial.is_used) {
        assert_int_not_equal(uv_run(&trial.loop, UV_RUN_NOWAIT), 0);
    }
    assert_int_not_equal(uv_run(&trial.loop, UV_RUN_NOWAIT), 0); /* Now epoll has it. */
    return 0;
}

static void cancel_and_close(void)
{
    assert_int_equal(curl_multi_remove_handle(trial.curl.multi, trial.easy), CURLM_OK);
    assert_true(trial.other >= 0);
    assert_int_equal(trial.other_error, 0);
    uv_close((uv_handle_t *)&trial.other_poll, NULL);
    curl_easy_cleanup(trial.easy);
    curl_loop_close(&trial.curl, moved);
    assert_int_equal(uv_run(&trial.loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&trial.loop), 0);
    close(trial.other);
    close(trial.filler);
    close(trial.listener);
}

static void test_cancel__the_loop_keeps_no_closed_descriptor(void **)
{
    cancel_and_close();
}

static void test_connect__a_late_one_sends_its_request(void **)
{
    int accepted;
    char request[4];

    assert_int_equal(close(accept(trial.listener, NULL, NULL)), 0); /* Makes room in the queue. */
    accepted = accept(trial.listener, NULL, NULL);
    while (poll(&(struct pollfd){.fd = accepted, .events = POLLIN}, 1, 10) == 0) {
        assert_int_not_equal(uv_run(&trial.loop, UV_RUN_NOWAIT), 0);
    }
    assert_int_equal(read(accepted, request, sizeof request), sizeof request);
    assert_memory_equal(request, "GET ", sizeof request);
    cancel_and_close();
    close(accepted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_cancel__the_loop_keeps_no_closed_descriptor, start_connecting),
        cmocka_unit_test_setup(test_connect__a_late_one_sends_its_request, start_connecting),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
