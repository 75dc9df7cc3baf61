/* The socket of the local administrator, and which requests of a command go there. */

#include "base/error.h"
#include "node/core/admin_socket.h"
#include "node/core/peers/admin_route.h"
#include "tests/lib/directory.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#define SERVER "https://127.0.0.1:5000"

struct node {
    uv_loop_t loop;
    uv_pipe_t pipe;
};

static void connection_cb(uv_stream_t *server, int status)
{
    (void)server, (void)status;
}

static enum error start(struct node *node, const char *data_dir)
{
    struct reason why;

    assert_int_equal(uv_loop_init(&node->loop), 0);
    assert_int_equal(uv_pipe_init(&node->loop, &node->pipe, 0), 0);
    return admin_socket_listen(&node->pipe, data_dir, connection_cb, &why);
}

static void stop(struct node *node)
{
    uv_close((uv_handle_t *)&node->pipe, NULL);
    assert_int_equal(uv_run(&node->loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&node->loop), 0);
}

static void test_admin_socket__is_private_and_lasts_as_long_as_the_node(void **)
{
    static const int name_sizes[] = {1, 200}; /* The second is too long for a socket address. */
    mode_t mask = umask(0);
    struct test_directory directory;

    test_directory_make(&directory);
    for (size_t i = 0; i < sizeof name_sizes / sizeof name_sizes[0]; i++) {
        char data_dir[300], file[400], path[ADMIN_SOCKET_PATH_MAX];
        struct stat status;
        struct node node;

        snprintf(data_dir, sizeof data_dir, "%s/%0*d", directory.path, name_sizes[i], 0);
        snprintf(file, sizeof file, "%s/" ADMIN_SOCKET_FILE, data_dir);
        assert_int_not_equal(start(&node, data_dir), OK);
        stop(&node);

        assert_int_equal(mkdir(data_dir, 0777), 0);
        assert_int_equal(mknod(file, S_IFSOCK | 0777, 0), 0); /* As after a crash. */
        assert_true(admin_socket_path(data_dir, path));
        assert_false(admin_socket_answers(path));
        assert_int_equal(start(&node, data_dir), OK);
        assert_true(admin_socket_answers(path));
        assert_int_equal(stat(file, &status), 0);
        assert_int_equal(status.st_mode, S_IFSOCK | 0600);
        stop(&node);
        assert_int_not_equal(access(file, F_OK), 0);
    }
    test_directory_remove(&directory);
    umask(mask);
}

static void test_admin_route__takes_only_requests_for_its_node(void **)
{
    static const struct {
        const char *url;
        bool applies;
    } cases[] = {
        {SERVER, true},
        {SERVER "/api/v1/users", true},
        {"http://127.0.0.1:5000/v2/web/blobs/uploads/1", true},
        {SERVER "/readyz?safe=true", false},
        {SERVER "0/v2/", false},
        {SERVER "@other.example/v2/", false},
        {"https://127.0.0.1:500/v2/", false},
        {"https://127.0.0.2:5000/v2/", false},
        {"https://other.example/" SERVER, false},
        {"https:///v2/", false},
    };
    struct test_directory directory;
    struct admin_route route;
    struct node node;

    test_directory_make(&directory);
    assert_int_equal(start(&node, directory.path), OK);
    admin_route_init(&route, SERVER "/", directory.path);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (admin_route_applies(&route, cases[i].url) != cases[i].applies) {
            fail_msg("%s", cases[i].url);
        }
    }
    assert_false(admin_route_applies(NULL, SERVER));
    stop(&node);
    test_directory_remove(&directory);
}

static void test_admin_route__never_returns_to_the_port(void **)
{
    struct test_directory directory;
    struct admin_route route;
    struct node node;

    test_directory_make(&directory);
    admin_route_init(&route, SERVER, directory.path);
    assert_false(admin_route_applies(&route, SERVER));
    assert_int_equal(start(&node, directory.path), OK);
    assert_true(admin_route_applies(&route, SERVER));
    stop(&node);
    assert_true(admin_route_applies(&route, SERVER));
    test_directory_remove(&directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_admin_socket__is_private_and_lasts_as_long_as_the_node),
        cmocka_unit_test(test_admin_route__takes_only_requests_for_its_node),
        cmocka_unit_test(test_admin_route__never_returns_to_the_port),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
