#include "cli/output.h"

#include "base/bytes.h"
#include "cli/report.h"
#include "cli/terminal.h"
#include "node/api/forms/yaml_write.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static struct {
    const char *format;
    bool is_quiet;
} given;

const struct cli_option cli_output_options[] = {
    CLI_OPTION("--output", given.format),
    CLI_OPTION("-o", given.format),
    CLI_OPTION("--quiet", given.is_quiet),
    CLI_OPTION("-q", given.is_quiet),
    {},
};

static bool is_format(const char *format)
{
    return given.format != NULL && strcmp(given.format, format) == 0;
}

int cli_output_take(const char *format, const char *own)
{
    given.format = format;
    if (format == NULL || is_format("table") || cli_wants_wide() || cli_wants_data()) {
        return CLI_OK;
    }
    for (const char *at = own; *at != '\0'; at += strspn(at, ", ")) {
        size_t size = strcspn(at, ", ");

        if (bytes_equal_string(bytes_of(at, size), format)) {
            return CLI_OK;
        }
        at += size;
    }
    return cli_fail(CLI_USAGE, "the output format must be %s%stable, wide, json or yaml, not '%s'",
                    own, own[0] != '\0' ? ", " : "", format);
}

int cli_output_ready(void)
{
    return cli_output_take(given.format, "");
}

bool cli_wants_data(void)
{
    return is_format("json") || is_format("yaml");
}

bool cli_wants_yaml(void)
{
    return is_format("yaml");
}

bool cli_wants_wide(void)
{
    return is_format("wide");
}

bool cli_is_quiet(void)
{
    return given.is_quiet && !cli_wants_data();
}

bool cli_is_brief(void)
{
    return terminal_columns(STDOUT_FILENO) > 0 && !cli_wants_wide() && !cli_wants_data() &&
           !cli_is_quiet();
}

void cli_print_data(const json_t *document)
{
    struct buffer text;

    if (!cli_wants_yaml()) {
        json_dumpf(document, stdout, JSON_INDENT(2) | JSON_SORT_KEYS | JSON_ENCODE_ANY);
        printf("\n");
        return;
    }
    buffer_init(&text, SIZE_MAX / 8);
    yaml_write(&text, document);
    fputs(buffer_string(&text), stdout);
    buffer_release(&text);
}
