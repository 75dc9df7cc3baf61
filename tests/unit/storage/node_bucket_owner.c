#include "base/bytes.h"
#include "base/random.h"
#include "node/bucket/owner.h"
#include "tests/lib/test.h"

#define ID "0123456789abcdef0123456789abcdef"

static void test_owner__only_the_whole_file_names_its_cluster(void **)
{
    char id[OWNER_ID_SIZE], found[OWNER_ID_SIZE];
    struct buffer file;

    random_hex(id, OWNER_ID_SIZE / 2);
    buffer_init(&file, OWNER_FILE_MAX);
    owner_format(id, &file);
    assert_int_equal(owner_parse(buffer_view(&file), found), OK);
    assert_string_equal(found, id);
    for (size_t n = 0; n + 1 < file.size; n++) { /* The last byte only ends the line. */
        assert_int_equal(owner_parse(bytes_of(file.data, n), found), ERROR_INVALID);
    }
    buffer_release(&file);
}

static void test_owner__other_files_name_nobody(void **)
{
    static const char *const files[] = {
        "{}",
        "[\"" ID "\"]",
        "{\"cluster\": 7}",
        "{\"cluster\": \"" ID "0\"}",
        "{\"cluster\": \"0123456789abcdef0123456789abcde\\n\"}",
        "{\"cluster\": \"" ID "\", \"cluster\": \"" ID "\"}",
    };
    char found[OWNER_ID_SIZE];

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        assert_int_equal(owner_parse(bytes_of_string(files[i]), found), ERROR_INVALID);
    }
    assert_int_equal(owner_parse(BYTES_LITERAL("{\"later\": 1, \"cluster\": \"" ID "\"}"), found),
                     OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_owner__only_the_whole_file_names_its_cluster),
        cmocka_unit_test(test_owner__other_files_name_nobody),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
