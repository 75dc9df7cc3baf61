#include "cli/filtered_list.h"

#include "cli/client.h"
#include "cli/report.h"

int cli_filtered_list_check(const json_t *answer)
{
    return json_is_false(json_object_get(answer, "is_complete"))
               ? cli_fail(CLI_FAILED, "the list is incomplete, because checking your permissions "
                                      "would take too long: ask an administrator")
               : CLI_OK;
}

int cli_filtered_list_get(const struct cli_client *client, const char *path,
                          void (*print)(const json_t *answer))
{
    return cli_show(client, &(struct cli_call){.method = "GET", .path = path}, print,
                    cli_filtered_list_check);
}
