/* The access log: every line whole, in the file that has the name. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"
#include "node/core/config.h"
#include "node/core/traffic/access_log.h"
#include "node/core/traffic/request.h"
#include "node/core/traffic/traffic.h"
#include "tests/lib/test.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char directory[] = "/tmp/node_access_log.XXXXXX";
static char path[64], older[64];

static int setup(void **)
{
    if (mkdtemp(directory) == NULL) {
        return -1;
    }
    snprintf(path, sizeof path, "%s/access.log", directory);
    snprintf(older, sizeof older, "%s/access.log.1", directory);
    return 0;
}

static int teardown(void **)
{
    (void)unlink(path);
    (void)unlink(older);
    return rmdir(directory);
}

/* The whole file; the caller frees it. */
static char *read_file(const char *name)
{
    FILE *file = fopen(name, "r");
    char *text = calloc(1, 65536);

    assert_non_null(file);
    assert_non_null(text);
    assert_true(fread(text, 1, 65535, file) > 0);
    fclose(file);
    return text;
}

static void use(struct access_log *log, const char *place)
{
    struct reason why = {""};

    if (access_log_use(log, place, &why) != OK) {
        fail_msg("%s", why.text);
    }
}

static void test_log__nothing_without_a_place(void **)
{
    struct access_log *log = access_log_open();

    use(log, "");
    assert_false(access_log_is_on(log));
    access_log_write(log, BYTES_LITERAL("nobody\n"));
    access_log_close(log);
}

static void test_log__a_renamed_file_is_followed_by_a_new_one(void **)
{
    struct access_log *log = access_log_open();
    struct stat status;
    char *text;

    use(log, path);
    access_log_write(log, BYTES_LITERAL("one\n"));
    access_log_close(log); /* Writes what waits. */
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0640);
    log = access_log_open();
    use(log, path); /* Continued, not begun again. */
    assert_int_equal(rename(path, older), 0);
    use(log, path);
    access_log_write(log, BYTES_LITERAL("two\n"));
    assert_int_equal(access_log_lost(log), 0);
    access_log_close(log);
    text = read_file(older);
    assert_string_equal(text, "one\n");
    free(text);
    text = read_file(path);
    assert_string_equal(text, "two\n");
    free(text);
}

static void test_log__a_bad_place_changes_nothing(void **)
{
    struct access_log *log = access_log_open();
    struct reason why = {""};
    char *text;

    (void)unlink(path);
    use(log, path);
    assert_int_not_equal(access_log_use(log, "/no/such/directory/log", &why), OK);
    assert_non_null(strstr(why.text, "/no/such/directory/log"));
    access_log_write(log, BYTES_LITERAL("still here\n"));
    access_log_close(log);
    text = read_file(path);
    assert_string_equal(text, "still here\n");
    free(text);
}

static void test_check__a_place_is_looked_at_and_not_made(void **)
{
    struct reason why = {""};

    (void)unlink(path);
    assert_int_equal(access_log_check("", &why), OK);
    assert_int_equal(access_log_check("-", &why), OK);
    assert_int_equal(access_log_check("syslog", &why), OK);
    assert_int_equal(access_log_check(path, &why), OK);
    assert_int_equal(access(path, F_OK), -1);
    assert_int_not_equal(access_log_check("/no/such/directory/log", &why), OK);
    assert_non_null(strstr(why.text, "/no/such/directory/"));
}

static void test_log__lines_that_a_full_disk_refuses_are_counted(void **)
{
    struct access_log *log = access_log_open();

    use(log, "/dev/full");
    access_log_write(log, BYTES_LITERAL("lost\nlost\n"));
    for (int i = 0; i < 1000 && access_log_lost(log) == 0; i++) {
        usleep(10000);
    }
    assert_int_equal(access_log_lost(log), 2);
    access_log_close(log);
}

static void test_traffic__a_line_is_one_json_object(void **)
{
    const struct log_origin origin = {.id = "ci-1", .address = "192.0.2.7"};
    const struct request_facts request = {.origin = &origin,
                                          .kind = KIND_PUSH_MANIFEST,
                                          .user = BYTES_LITERAL("alice"),
                                          .method = BYTES_LITERAL("PUT"),
                                          .path = BYTES_LITERAL("/v2/dev/app/manifests/one"),
                                          .agent = BYTES_LITERAL("a \"client\"\x01\xff"),
                                          .why = "",
                                          .status = 201,
                                          .received = 700,
                                          .ms = 12,
                                          .ended_ms = 1000000000000};
    struct traffic *traffic = traffic_open("node-1");
    struct config config;
    struct reason why;
    json_t *line;
    char *text;

    (void)unlink(path);
    config_init(&config);
    snprintf(config.access_log, sizeof config.access_log, "%s", path);
    assert_int_equal(traffic_use(traffic, &config, &why), OK);
    traffic_note(traffic, &request);
    traffic_close(traffic);
    text = read_file(path);
    assert_int_equal(text[strlen(text) - 1], '\n');
    line = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    assert_non_null(line);
    assert_string_equal(json_string_value(json_object_get(line, "request")), "ci-1");
    assert_string_equal(json_string_value(json_object_get(line, "address")), "192.0.2.7");
    assert_string_equal(json_string_value(json_object_get(line, "kind")), "push_manifest");
    assert_int_equal(json_integer_value(json_object_get(line, "status")), 201);
    assert_int_equal(json_integer_value(json_object_get(line, "received")), 700);
    assert_non_null(json_object_get(line, "agent"));
    assert_null(json_object_get(line, "peer"));
    json_decref(line);
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_log__nothing_without_a_place),
        cmocka_unit_test(test_log__a_renamed_file_is_followed_by_a_new_one),
        cmocka_unit_test(test_log__a_bad_place_changes_nothing),
        cmocka_unit_test(test_check__a_place_is_looked_at_and_not_made),
        cmocka_unit_test(test_log__lines_that_a_full_disk_refuses_are_counted),
        cmocka_unit_test(test_traffic__a_line_is_one_json_object),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
