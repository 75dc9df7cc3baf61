#include "cli/limit_option.h"

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/report.h"

int cli_limit_read(const char *text, size_t *most)
{
    uint64_t number = 0;

    *most = 0;
    if (text != NULL && (bytes_to_uint(bytes_of_string(text), &number) != OK || number == 0)) {
        return cli_fail(CLI_USAGE, "--limit must be a number of at least 1, not '%.64s'", text);
    }
    *most = (size_t)number;
    return CLI_OK;
}
