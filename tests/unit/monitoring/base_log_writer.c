/* A standard error that nobody reads blocks no caller, and the log says what it has lost. */

#include "base/bytes.h"
#include "base/log.h"
#include "base/log_writer.h"
#include "tests/lib/test.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr unsigned LINES = 3000; /* These lines of 1 kB are more than a pipe and the queue hold. */

static void test_writer__drops_and_counts_lines_for_a_full_pipe(void **)
{
    int ends[2], original = dup(STDERR_FILENO);
    uint64_t n_read = 0, n_lost;
    char line[2048], gap[64];
    FILE *reader;

    assert_int_equal(pipe(ends), 0);
    reader = fdopen(ends[0], "r");
    dup2(ends[1], STDERR_FILENO);
    alarm(60); /* A blocked call would never return. */
    log_writer_start();
    for (unsigned i = 0; i < LINES; i++) {
        LOG_ERROR("%1000u", i);
    }
    n_lost = log_writer_lost();
    while (fgets(line, sizeof line, reader) != NULL && strstr(line, "dropped") == NULL) {
        n_read++;
    }
    log_writer_stop();
    alarm(0);
    dup2(original, STDERR_FILENO);
    fclose(reader);
    close(ends[1]);
    close(original);
    assert_true(n_lost > 0);
    assert_int_equal(n_read + n_lost, LINES);
    snprintf(gap, sizeof gap, "\"%" PRIu64 " lines of this log were dropped", n_lost);
    assert_non_null(strstr(line, gap));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_writer__drops_and_counts_lines_for_a_full_pipe),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
