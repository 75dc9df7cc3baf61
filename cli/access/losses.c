#include "cli/access/losses.h"

#include "cli/answers.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/grants.h"
#include "cli/report.h"

/* The texts of before that after lacks; none if after is NULL. */
static json_t *texts_lost(const json_t *before, const json_t *after)
{
    json_t *lost = json_array();

    for (size_t i = 0; after != NULL && i < json_array_size(before); i++) {
        size_t k = 0;

        while (k < json_array_size(after) &&
               !json_equal(json_array_get(before, i), json_array_get(after, k))) {
            k++;
        }
        if (k == json_array_size(after)) {
            json_array_append(lost, json_array_get(before, i));
        }
    }
    return lost;
}

static void warn_of(struct setting_call *call, const char *what, json_t *lost)
{
    size_t n = json_array_size(lost);
    const char *noun = call->args->setting->noun;
    char texts[CLI_URL_MAX / 2];

    if (n > 0) {
        cli_join(lost, " ", texts, sizeof texts);
        edit_warn(call, "the %s %s loses %zu %s%s: %s (`caisson %s update` adds without replacing)",
                  noun, call->name, n, what, cli_plural((int64_t)n), texts, noun);
    }
    json_decref(lost);
}

void losses_of_lists(struct setting_call *call)
{
    const json_t *now = call->current, *body = call->change.call.body;

    warn_of(call, "member",
            texts_lost(json_object_get(now, "members"), json_object_get(body, "members")));
    warn_of(call, "outside group",
            texts_lost(json_object_get(now, "outside"), json_object_get(body, "outside")));
    warn_of(call, "grant", cli_grants_lost(now, body));
}
