#include "cli/filtered_list.h"

#include "cli/client.h"
#include "cli/report.h"

bool cli_filtered_list_is_cut(const json_t *answer)
{
    return json_is_false(json_object_get(answer, "is_complete"));
}

int cli_filtered_list_check(const json_t *answer)
{
    return cli_filtered_list_is_cut(answer) ? cli_fail(CLI_FAILED, CLI_FILTERED_LIST_CUT) : CLI_OK;
}

int cli_filtered_list_get(const struct cli_client *client, const char *path,
                          void (*print)(const json_t *answer))
{
    return cli_show(client, &(struct cli_call){.method = "GET", .path = path}, print,
                    cli_filtered_list_check);
}
