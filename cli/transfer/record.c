#include "cli/transfer/record.h"

#include "cli/cli.h"
#include "cli/client.h"
#include "cli/report.h"
#include "cli/transfer/plan.h"
#include "store/catalog/audit/transfers.h"

#include <jansson.h>
#include <string.h>

static bool got_images(const struct plan_repository *repository)
{
    for (size_t i = 0; i < repository->n_tags; i++) {
        if (repository->tags[i].state == PLAN_COPIED) {
            return true;
        }
    }
    for (size_t i = 0; i < repository->n_untagged; i++) {
        if (repository->untagged[i].state == PLAN_COPIED) {
            return true;
        }
    }
    return false;
}

/* A path may be longer than the cluster takes, or not UTF-8. */
static json_t *source_json(const char *source)
{
    json_t *text = strlen(source) <= TRANSFER_TEXT_MAX ? json_string(source) : NULL;

    return text != NULL ? text : json_string("?");
}

static bool send_names(const struct cli_client *client, const char *kind, const char *source,
                       json_t *names_taken)
{
    const struct cli_call call = {.method = "POST",
                                  .path = "/api/v1/transfers",
                                  .body = json_pack("{s:s, s:o, s:o}", "kind", kind, "source",
                                                    source_json(source), "repositories",
                                                    names_taken)};

    return cli_fetch(client, &call, NULL) == CLI_OK;
}

void record_transfer(const struct cli_client *client, const char *kind, const char *source,
                     const struct plan *plan)
{
    size_t next = 0;

    while (next < plan->n) {
        json_t *names = json_array();

        for (; next < plan->n && json_array_size(names) < TRANSFER_ITEMS_MAX; next++) {
            if (got_images(&plan->items[next])) {
                json_array_append_new(names, json_string(plan->items[next].target));
            }
        }
        if (json_array_size(names) == 0) {
            json_decref(names);
        } else if (!send_names(client, kind, source, names)) {
            cli_note("the images were copied, but the audit trail has no entry for this %s", kind);
            return;
        }
    }
}
