#include "tests/lib/log_count.h"

#include "base/log.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <unistd.h>

unsigned log_count_during(void (*pass)(uint64_t ms), uint64_t ms)
{
    FILE *file = tmpfile();
    int saved = dup(STDERR_FILENO), c;
    unsigned n = 0;

    assert_non_null(file);
    assert_int_equal(dup2(fileno(file), STDERR_FILENO), STDERR_FILENO);
    log_set_level(LOG_LEVEL_INFO);
    pass(ms);
    log_set_level(LOG_LEVEL_NONE);
    assert_int_equal(dup2(saved, STDERR_FILENO), STDERR_FILENO);
    assert_int_equal(close(saved), 0);
    rewind(file);
    while ((c = fgetc(file)) != EOF) {
        n += c == '\n';
    }
    assert_int_equal(fclose(file), 0);
    return n;
}
