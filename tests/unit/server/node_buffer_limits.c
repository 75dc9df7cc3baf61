#include "node/serve/buffer_limits.h"
#include "tests/lib/test.h"

constexpr size_t MIB = 1024 * 1024;

static void test_buffer_limits__follow_the_memory_within_bounds(void **)
{
    static const struct {
        const char *name;
        uint64_t memory_mib;
        unsigned n_workers;
        int bodies_mib, answers_mib;
    } rows[] = {
        {"too small", 128, 1, 32, 10},
        {"512 MiB", 512, 1, 32, 32},
        {"512 MiB and many threads", 512, 16, 32, 10},
        {"4 GiB", 4096, 4, 256, 64},
        {"large, with one thread", 65536, 1, 128, 256},
        {"huge", 1048576, 64, 2048, 256},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct buffer_limits limits = buffer_limits_of(rows[i].memory_mib * MIB, rows[i].n_workers);

        assert_row_equal(rows[i].name, (int)(limits.bodies / MIB), rows[i].bodies_mib);
        assert_row_equal(rows[i].name, (int)(limits.answers / MIB), rows[i].answers_mib);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_buffer_limits__follow_the_memory_within_bounds),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
