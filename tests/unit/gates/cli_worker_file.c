/* The file of a scan worker (cli/scans/worker_file.h). */

#include "base/durable.h"
#include "cli/client.h"
#include "cli/scans/worker_file.h"
#include "tests/lib/directory.h"
#include "tests/lib/test.h"

#define CA "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"

static void test_worker_file__is_read_as_it_was_made(void **)
{
    static const char *const passwords[] = {"plain", "007", "true", "a: b #c", " \"'\\"};
    struct bytes message = BYTES_LITERAL("message");
    struct test_directory directory;
    char ca_file[128], path[128];

    test_directory_make(&directory);
    snprintf(ca_file, sizeof ca_file, "%s/ca.pem", directory.path);
    assert_int_equal(durable_write(directory.path, "ca.pem", 0600, BYTES_LITERAL(CA), NULL), OK);
    for (size_t i = 0; i < sizeof passwords / sizeof passwords[0]; i++) {
        const struct cli_client client = {.server = i > 0 ? "https://a:5000" : "http://a",
                                          .ca_file = ca_file};
        uint8_t key[SIGNATURE_KEY_SIZE], signature[SIGNATURE_SIZE];
        struct worker_file made, read;
        struct buffer pem;

        snprintf(path, sizeof path, "%s/new/%zu.yaml", directory.path, i);
        buffer_init(&pem, 1024);
        assert_int_equal(worker_file_prepare(path, NULL), OK);
        worker_file_make(&made, "123", &client, &pem);
        assert_int_equal(worker_file_write(&made, passwords[i], path, NULL), OK);
        assert_int_equal(worker_file_prepare(path, NULL), ERROR_EXISTS);

        assert_int_equal(worker_file_read(path, &read, NULL), OK);
        assert_string_equal(read.scanner, "123");
        assert_string_equal(read.server, client.server);
        assert_string_equal(read.password, passwords[i]);
        assert_string_equal(read.ca != NULL ? read.ca : "", i > 0 ? CA : "");
        signature_sign(read.private_key, message, signature);
        assert_true(signature_key_of_pem(buffer_view(&pem), key));
        assert_true(signature_is_valid(bytes_of(key, sizeof key), message,
                                       bytes_of(signature, sizeof signature)));
        worker_file_release(&made);
        worker_file_release(&read);
        buffer_release(&pem);
    }
    test_directory_remove(&directory);
}

static void test_worker_file__refuses_other_files(void **)
{
    static const char *const texts[] = {"", "[]", "scanner: trivy\n", "scanner: [\n", "a\n"};
    struct test_directory directory;
    char path[128];

    test_directory_make(&directory);
    snprintf(path, sizeof path, "%s/file", directory.path);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct worker_file read;
        struct reason why = {""};

        assert_int_equal(
            durable_write(directory.path, "file", 0600, bytes_of_string(texts[i]), NULL), OK);
        assert_int_equal(worker_file_read(path, &read, &why), ERROR_INVALID);
        assert_non_null(strstr(why.text, path));
        worker_file_release(&read);
    }
    snprintf(path, sizeof path, "%s/file/below", directory.path);
    assert_int_not_equal(worker_file_prepare(path, NULL), OK);
    assert_int_not_equal(worker_file_prepare("", NULL), OK);
    test_directory_remove(&directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_worker_file__is_read_as_it_was_made),
        cmocka_unit_test(test_worker_file__refuses_other_files),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
