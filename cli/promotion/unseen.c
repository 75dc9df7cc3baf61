#include "cli/promotion/unseen.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/output.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

constexpr int EARLIER_MAX = 50; /* The promotions of a repository and stage that are examined. */

static bool has_reader(const struct cli_args *args)
{
    return cli_asks(args) && isatty(STDOUT_FILENO) == 1 && !cli_wants_data() && !cli_is_quiet();
}

/* --- promotions ------------------------------------------------------------------------------- */

struct search {
    const json_t *promotion;
    bool is_open;    /* That promotion has not ended, so nothing has taken its place yet. */
    bool has_commit; /* Another promotion was committed since the one at hand. */
    char replaced[CLI_ID_MAX];
};

static bool have_same(const json_t *a, const json_t *b, const char *key)
{
    return json_equal(json_object_get(a, key), json_object_get(b, key));
}

/* Is there an element of each list, so that the two match? */
static bool any_pair(const json_t *list, const json_t *others,
                     bool (*match)(const json_t *a, const json_t *b))
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        for (size_t k = 0; k < json_array_size(others); k++) {
            if (match(json_array_get(list, i), json_array_get(others, k))) {
                return true;
            }
        }
    }
    return false;
}

static bool tags_match(const json_t *a, const json_t *b)
{
    return have_same(a, b, "name");
}

static bool items_match(const json_t *a, const json_t *b)
{
    return have_same(a, b, "target") &&
           (have_same(a, b, "digest") ||
            any_pair(json_object_get(a, "tags"), json_object_get(b, "tags"), tags_match));
}

/* An earlier promotion that was not committed counts if it has an image or a tag of this one. So
 * does the last one that ended without a decision: a record does not say by which tag its image was
 * requested, and that tag may have moved. */
static bool search_page_cb(void *data, const json_t *page)
{
    struct search *search = data;
    const json_t *earlier;
    size_t i;

    json_array_foreach(json_object_get(page, "promotions"), i, earlier)
    {
        const char *state = cli_text(earlier, "state");
        bool is_dropped = strcmp(state, "superseded") == 0 || strcmp(state, "cancelled") == 0;
        bool overlaps = any_pair(json_object_get(earlier, "items"),
                                 json_object_get(search->promotion, "items"), items_match);

        if (strcmp(state, "committed") == 0) {
            search->has_commit = true;
        } else if (overlaps || (is_dropped && !search->has_commit)) {
            snprintf(search->replaced, sizeof search->replaced, "%s", cli_text(earlier, "id"));
            search->is_open = !cli_promotion_is_closed(earlier);
            return false;
        }
        if (overlaps) {
            return false;
        }
    }
    return true;
}

static int find_replaced(const struct cli_args *args, struct search *search)
{
    struct cli_call call = {.method = "GET",
                            .after = cli_text(search->promotion, "id"),
                            .most = EARLIER_MAX,
                            .page_cb = search_page_cb,
                            .data = search};
    struct cli_image image;
    int code = cli_image_try(args->client, args->items[0], &image);

    if (code != CLI_OK) {
        return code;
    }
    call.path = CLI_PATH("/api/v1/promotions?order=newest&pipeline=%s&stage=%s&repository=%s",
                         cli_text(search->promotion, "pipeline"), cli_text(search->promotion, "to"),
                         image.repository);
    return cli_fetch(args->client, &call, NULL);
}

int cli_unseen_confirm_warning(const struct cli_args *args, const json_t *promotions)
{
    for (size_t i = 0; i < json_array_size(promotions) && has_reader(args); i++) {
        if (cli_promotion_warning(json_array_get(promotions, i)) != NULL) {
            return cli_confirm(args, "Do you want to approve despite the warning above?");
        }
    }
    return CLI_OK;
}

int cli_unseen_confirm_promotion(const struct cli_args *args, const json_t *promotion,
                                 const char *verb)
{
    const char *id = cli_text(promotion, "id");
    struct search search = {.promotion = promotion};
    int code;

    if (!has_reader(args)) {
        return CLI_OK;
    }
    code = find_replaced(args, &search);
    if (code != CLI_OK) {
        return code;
    }
    if (search.is_open) {
        cli_line("The earlier promotion %s has an image or a tag of %s, and is also open.",
                 search.replaced, id);
    } else if (search.replaced[0] != '\0') {
        cli_line("The promotion %s has taken the place of %s.", id, search.replaced);
    } else if (json_member_int(promotion, "plan_number", 1) > 1) {
        cli_line("The plan of the promotion %s has changed since it was requested.", id);
    } else {
        return CLI_OK;
    }
    return cli_confirm(args, CLI_TEXT_OF("Do you want to %s the plan shown above?", verb));
}

/* --- changes of a pipeline -------------------------------------------------------------------- */

int cli_unseen_confirm_change(const struct cli_args *args, const json_t *change, const char *verb)
{
    const json_t *replaces = json_object_get(change, "replaces_earlier");

    if (!has_reader(args) || json_is_false(replaces)) {
        return CLI_OK;
    }
    cli_line("This change %s taken the place of an earlier proposal.",
             json_is_true(replaces) ? "has" : "may have");
    return cli_confirm(args, CLI_TEXT_OF("Do you want to %s the change shown above?", verb));
}
