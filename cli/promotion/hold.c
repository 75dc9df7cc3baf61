#include "base/bytes.h"
#include "base/digest.h"
#include "base/escape.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/filtered_list.h"
#include "cli/id_argument.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/stage_argument.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/repositories/digests.h"

#include <stdio.h>
#include <string.h>

/* `caisson hold`, and its two common cases: `stage freeze` and `image quarantine`. */

static struct {
    const char *stage, *pipeline, *repositories, *reason, *from, *until, *duration;
    bool all;
    bool states_default; /* --block-pull, which changes nothing. */
} given;

static bool has(const json_t *hold, const char *key, const char *value)
{
    return strcmp(cli_text(hold, key), value) == 0;
}

static bool is_scheduled(const json_t *hold)
{
    return json_is_true(json_object_get(hold, "scheduled"));
}

/* Fetch the holds, and pass their list to the next step. */
static int with_holds(const struct cli_args *args,
                      int (*next)(const struct cli_args *args, const json_t *holds))
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/holds"};
    json_t *answer;
    int code = cli_fetch(args->client, &call, &answer);

    code = code != CLI_OK ? code : next(args, json_object_get(answer, "holds"));
    /* The hold that the step did not find may be one that the server left out. */
    if (code == CLI_FAILED) {
        (void)!cli_filtered_list_check(answer);
    }
    json_decref(answer);
    return code;
}

static const struct cli_id_kind hold_ids = {"hold", "hold list", "id", {"kind", "reason"}};

/* --- list, show ------------------------------------------------------------------------------- */

static void scope_cell(struct cli_table *table, const json_t *hold)
{
    static const char *const parts[] = {"digest", "pipeline", "stage", "repositories"};
    char scope[512] = "";
    size_t used = 0;

    for (size_t i = 0; i < sizeof parts / sizeof parts[0] && used < sizeof scope; i++) {
        const char *part = cli_text(hold, parts[i]);

        if (part[0] != '\0') {
            used += (size_t)snprintf(scope + used, sizeof scope - used, "%s%s", used > 0 ? " " : "",
                                     part);
        }
    }
    cli_table_cell(table, "%s", used > 0 ? scope : "everything");
}

static void kind_cell(struct cli_table *table, const json_t *hold)
{
    if (is_scheduled(hold)) {
        cli_table_cell(table, "scheduled for %s",
                       CLI_TIME(cli_time_of(json_object_get(hold, "since"))));
    } else {
        cli_table_cell(table, "%s", cli_text(hold, "kind"));
    }
}

static void stops_cell(struct cli_table *table, const json_t *hold)
{
    cli_table_cell(table, "%s",
                   has(hold, "kind", "automatic")    ? "automatic promotions"
                   : has(hold, "mode", "block-pull") ? "promotions and pulls"
                                                     : "promotions");
}

/* The hold after a rollback is no freeze, so `stage unfreeze` does not lift it. */
static void note_automatic(const json_t *hold)
{
    cli_note("automatic promotions to %s are held after a rollback; to resume them, run: caisson "
             "hold delete %s",
             cli_text(hold, has(hold, "repositories", "") ? "stage" : "repositories"),
             cli_text(hold, "id"));
}

static void print_list(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"ID", "id"},
        {"KIND", .cell = kind_cell},
        {"SCOPE", .cell = scope_cell},
        {"UNTIL", "until", cli_cell_time, .absent = "(no end)"},
        {"BY", "by", .is_minor = true},
        {"REASON", "reason"},
        {},
    };
    const json_t *list = json_object_get(body, "holds");

    if (json_array_size(list) == 0 && !cli_is_quiet()) {
        printf("nothing is frozen or quarantined\n");
        return;
    }
    cli_ids_shorten(list, "id", CLI_ID_SHORT);
    cli_ids_shorten(list, "digest", CLI_DIGEST_SHORT);
    cli_table_list(columns, list);
    (void)fflush(stdout);
    for (size_t i = 0; i < json_array_size(list) && !cli_is_quiet(); i++) {
        if (has(json_array_get(list, i), "kind", "automatic")) {
            note_automatic(json_array_get(list, i));
        }
    }
}

static int run_list(const struct cli_args *args)
{
    return cli_filtered_list_get(args->client, "/api/v1/holds", print_list);
}

static int show(const struct cli_args *args, const json_t *holds)
{
    static const struct cli_column fields[] = {
        {"ID", "id"},
        {"KIND", .cell = kind_cell},
        {"SCOPE", .cell = scope_cell},
        {"BLOCKS", .cell = stops_cell},
        {"SINCE", "since", cli_cell_time},
        {"UNTIL", "until", cli_cell_time, .absent = "(no end)"},
        {"BY", "by"},
        {"REASON", "reason"},
        {},
    };
    json_t *hold;
    int code = cli_id_find(&hold_ids, holds, args->items[0], &hold);

    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(hold);
    } else if (code == CLI_OK) {
        cli_fields_print(fields, hold);
    }
    return code;
}

static int run_show(const struct cli_args *args)
{
    return with_holds(args, show);
}

/* --- create, freeze, quarantine --------------------------------------------------------------- */

static void print_one_held(const char *kind, const json_t *hold)
{
    const char *id = cli_text(hold, "id");
    const char *repositories = cli_text(hold, "repositories");
    const json_t *until = json_object_get(hold, "until");
    bool is_repeated = json_is_true(json_object_get(hold, "repeated"));
    bool tells_end = json_is_string(until) && (is_repeated || is_scheduled(hold));

    if (cli_is_quiet()) {
        cli_line("%s", id);
        return;
    }
    cli_line("%s %s is %s%s%s%s%s%s%s", kind, id, is_repeated ? "already " : "",
             is_scheduled(hold) ? "scheduled for " : "active",
             is_scheduled(hold) ? CLI_TIME(cli_time_of(json_object_get(hold, "since"))) : "",
             repositories[0] != '\0' ? " in " : "", repositories, tells_end ? ", until " : "",
             tells_end ? CLI_TIME(cli_time_of(until)) : "");
    cli_line("to %s it, run: caisson hold delete %s", is_scheduled(hold) ? "cancel" : "lift", id);
}

static void print_held(const json_t *body)
{
    const json_t *holds = json_object_get(body, "holds");

    if (holds == NULL) {
        print_one_held(cli_text(body, "kind"), body);
    }
    for (size_t i = 0; i < json_array_size(holds); i++) {
        print_one_held(cli_text(body, "kind"), json_array_get(holds, i));
    }
}

/* body: the scope; taken over. */
static int create(const struct cli_args *args, const char *path, json_t *body)
{
    char utc[CLOCK_TEXT_MAX];

    if (given.reason == NULL) {
        json_decref(body);
        return cli_fail(CLI_USAGE,
                        "--reason is required: it is shown to every user whom the hold blocks");
    }
    /* Without its end, a hold would last for ever. */
    if (body == NULL ||
        json_object_update_new(body, json_pack("{s:s, s:s*, s:s*}", "reason", given.reason, "until",
                                               cli_utc(given.until, utc), "for", given.duration)) !=
            0) {
        json_decref(body);
        return cli_fail(CLI_USAGE, "names and texts must be valid UTF-8");
    }
    return cli_change(args,
                      &(struct cli_change){.call = {.method = "POST", .path = path, .body = body},
                                           .print = print_held});
}

static int freeze(const struct cli_args *args, const char *stage, const char *pipeline)
{
    char utc[CLOCK_TEXT_MAX];

    return create(args, "/api/v1/holds",
                  json_pack("{s:s*, s:s*, s:s*, s:s*}", "stage", stage, "pipeline", pipeline,
                            "repositories", given.repositories, "from", cli_utc(given.from, utc)));
}

static int run_create(const struct cli_args *args)
{
    if (given.stage == NULL && given.pipeline == NULL && given.repositories == NULL && !given.all) {
        return cli_usage(args);
    }
    return freeze(args, given.stage, given.pipeline);
}

static int run_freeze(const struct cli_args *args)
{
    char pipeline[CLI_NAME_MAX];
    int code = cli_pipeline_find(args->client, given.pipeline, args->items[0], NULL,
                                 CLI_STAGE_CHANGE, pipeline);

    return code != CLI_OK ? code : freeze(args, args->items[0], pipeline);
}

/* It states the mode, because a cluster below LEVEL_12 has another default. */
static int run_quarantine(const struct cli_args *args)
{
    struct cli_image image;
    int code = cli_image_read(args->client, args->items[0], &image);

    return code != CLI_OK
               ? code
               : create(args, "/api/v1/quarantines",
                        json_pack("{s:s, s:s*, s:s}", "digest", image.digest, "repositories",
                                  given.repositories, "mode", "block-pull"));
}

/* --- delete, unfreeze, unquarantine ----------------------------------------------------------- */

/* The promotions that lifting all these holds would release. The caller owns *out. */
static int fetch_released(const struct cli_args *args, const json_t *holds, json_t **out)
{
    struct buffer path;
    json_t *answer;
    int code;

    buffer_init(&path, SIZE_MAX / 8);
    for (size_t i = 0; i < json_array_size(holds); i++) {
        buffer_append_string(&path, i == 0 ? "/api/v1/holds/" : i == 1 ? "?with=" : "&with=");
        escape_form(&path, bytes_of_string(cli_text(json_array_get(holds, i), "id")));
        buffer_append_string(&path, i == 0 ? "/promotions" : "");
    }
    code = cli_fetch(args->client,
                     &(struct cli_call){.method = "GET", .path = buffer_string(&path)}, &answer);
    *out = json_incref(json_object_get(answer, "promotions"));
    json_decref(answer);
    buffer_release(&path);
    return code;
}

/* A dry run has the list as its result. Otherwise it is a warning, which goes to stderr. */
static void say(const struct cli_args *args, const char *line)
{
    if (args->is_dry_run) {
        cli_line("%s", line);
    } else {
        cli_note("%s", line);
    }
}

/* The "repository:tag" names that the promotion moves, or all that it sets. A new list. */
static json_t *tags_of(const json_t *promotion, bool is_moved_only)
{
    json_t *names = json_array();
    const json_t *item, *tag;
    size_t i, k;

    json_array_foreach(json_object_get(promotion, "items"), i, item)
    {
        json_array_foreach(json_object_get(item, "tags"), k, tag)
        {
            if (!is_moved_only || !has(tag, "expect", cli_text(item, "digest"))) {
                json_array_append_new(
                    names, json_sprintf("%s:%s", cli_text(item, "target"), cli_text(tag, "name")));
            }
        }
    }
    return names;
}

/* A promotion is superseded when another one moves one of its tags. movers has the id of the
 * promotion that moves each tag. Returns a text about the conflict, or NULL; the caller owns it. */
static json_t *find_conflict(const json_t *movers, const json_t *promotion)
{
    json_t *names = tags_of(promotion, false), *conflict = NULL;

    for (size_t i = 0; i < json_array_size(names) && conflict == NULL; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        const char *mover = cli_text(movers, name);

        if (mover[0] != '\0' && !has(promotion, "id", mover)) {
            conflict = json_sprintf("%s also sets %s", mover, name);
        }
    }
    json_decref(names);
    return conflict;
}

/* Add to movers the tags that the promotions move, in the order of the list. It takes either those
 * that give way to another promotion, or those that do not. */
static void add_movers(const json_t *released, bool gives_way, json_t *movers)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(released, i, entry)
    {
        const json_t *promotion = json_object_get(entry, "promotion");
        json_t *conflict = find_conflict(movers, promotion), *names = tags_of(promotion, true);
        bool commits = conflict == NULL && json_is_true(json_object_get(entry, "commits")) &&
                       json_is_true(json_object_get(entry, "gives_way")) == gives_way;

        for (size_t k = 0; k < json_array_size(names) && commits; k++) {
            json_object_set(movers, json_string_value(json_array_get(names, k)),
                            json_object_get(promotion, "id"));
        }
        json_decref(names);
        json_decref(conflict);
    }
}

/* conflict: from find_conflict(); may be NULL. */
static void say_released(const struct cli_args *args, const json_t *entry, const json_t *conflict)
{
    const json_t *promotion = json_object_get(entry, "promotion");
    const json_t *waits = json_object_get(entry, "waits_for");
    struct buffer line;

    buffer_init(&line, SIZE_MAX / 8);
    buffer_append_string(&line, conflict != NULL ? "conflicts: "
                                : json_is_true(json_object_get(entry, "commits"))
                                    ? "can commit: "
                                    : "will still wait: ");
    if (promotion == NULL) {
        buffer_append_string(&line, "a promotion that you may not see");
    } else {
        buffer_print(&line, "%s %s%s, requested by %s", cli_text(promotion, "id"),
                     CLI_PROMOTION_IMAGE(promotion), cli_promotion_mark(promotion),
                     cli_text(promotion, "requester"));
    }
    for (size_t i = 0; i < json_array_size(waits); i++) {
        const char *gate = json_string_value(json_array_get(waits, i));

        buffer_print(&line, "%s%s", i == 0 ? "; it waits for " : ", ", gate != NULL ? gate : "?");
    }
    if (conflict != NULL) {
        buffer_print(&line, "; %s", json_string_value(conflict));
    }
    if (json_is_true(json_object_get(entry, "follows"))) {
        buffer_append_string(&line, "; it follows another, and may need new approvals");
    }
    say(args, buffer_string(&line));
    buffer_release(&line);
}

static void say_all_released(const struct cli_args *args, const json_t *released)
{
    json_t *movers = json_object();
    bool has_conflict = false;
    size_t i, n_ready = 0;
    const json_t *entry;

    add_movers(released, false, movers);
    add_movers(released, true, movers);
    json_array_foreach(released, i, entry)
    {
        json_t *conflict = json_is_true(json_object_get(entry, "follows"))
                               ? NULL
                               : find_conflict(movers, json_object_get(entry, "promotion"));

        say_released(args, entry, conflict);
        has_conflict = has_conflict || conflict != NULL;
        n_ready += conflict == NULL && json_is_true(json_object_get(entry, "commits"));
        json_decref(conflict);
    }
    if (has_conflict) {
        say(args, "of promotions that set the same tag, the first to commit supersedes the others, "
                  "as this list shows. To choose another, cancel the rest before you lift "
                  "the hold: caisson promotion cancel ID --no-linked");
    }
    if (n_ready > 1) {
        say(args, "gates are checked again before each commit, so one commit can block another, "
                  "for example at a version gate");
    }
    json_decref(movers);
}

/* Show what lifting the holds sets in motion, and ask unless that is nothing. */
static int confirm_lift(const struct cli_args *args, const json_t *released)
{
    if (cli_asks(args) || (!cli_wants_data() && !cli_is_quiet())) {
        if (json_array_size(released) == 0 && args->is_dry_run) {
            say(args, "no open promotion will commit");
        }
        say_all_released(args, released);
    }
    return json_array_size(released) == 0
               ? CLI_OK
               : cli_confirm(args, "Lift the hold, and let the promotions continue?");
}

static void print_lifted(const struct cli_args *args, const json_t *hold)
{
    const char *id = cli_text(hold, "id"), *verb = args->is_dry_run ? "would be" : "is";
    bool is_named = has(hold, "kind", "freeze") || has(hold, "kind", "quarantine");

    if (cli_is_quiet()) {
        cli_line("%s", id);
    } else {
        cli_line("%s %s %s lifted", is_named ? cli_text(hold, "kind") : "hold", id, verb);
    }
}

static int lift_one(const struct cli_args *args, const json_t *hold)
{
    struct cli_call call = {.method = "DELETE"};
    json_t *answer = NULL;
    struct buffer path;
    int code;

    buffer_init(&path, CLI_URL_MAX);
    buffer_append_string(&path, "/api/v1/holds/");
    escape_form(&path, bytes_of_string(cli_text(hold, "id")));
    if (given.reason != NULL) {
        buffer_append_string(&path, "?reason=");
        escape_append(&path, bytes_of_string(given.reason));
    }
    call.path = buffer_string(&path);
    code = args->is_dry_run ? cli_dry_run(args->client, &call, &answer)
                            : cli_fetch(args->client, &call, &answer);
    if (code == CLI_OK && !cli_wants_data()) {
        print_lifted(args, hold);
    }
    json_decref(answer);
    buffer_release(&path);
    return code;
}

/* Each hold takes a request of its own, but there is one result for all. */
static int lift_all(const struct cli_args *args, const json_t *holds)
{
    json_t *changes = json_array(), *result = json_pack("{s:o}", "changes", changes);
    int code = CLI_OK;

    if (json_array_size(holds) > 0) {
        json_t *released;

        code = fetch_released(args, holds, &released);
        code = code != CLI_OK ? code : confirm_lift(args, released);
        json_object_set_new(result, "promotions", released != NULL ? released : json_null());
    }
    for (size_t i = 0; i < json_array_size(holds) && code == CLI_OK; i++) {
        json_t *hold = json_array_get(holds, i);

        code = lift_one(args, hold);
        if (code == CLI_OK) {
            json_array_append_new(changes, json_pack("{s:s, s:s, s:s, s:O}", "kind", "hold", "name",
                                                     cli_text(hold, "id"), "action", "remove",
                                                     "before", hold));
        }
    }
    if (cli_wants_data() && (code == CLI_OK || json_array_size(changes) > 0)) {
        cli_print_data(result);
    }
    json_decref(result);
    return code;
}

/* A team can lift its own holds although one of the cluster remains. If it can lift none, the
 * server explains why. */
static int lift(const struct cli_args *args, const json_t *holds)
{
    json_t *own = json_array(), *others = json_array(), *hold;
    size_t i;
    int code;

    json_array_foreach(holds, i, hold)
    {
        json_array_append(json_is_false(json_object_get(hold, "may_lift")) ? others : own, hold);
    }
    code = lift_all(args, json_array_size(own) > 0 ? own : others);
    if (code == CLI_OK && json_array_size(own) > 0 && json_array_size(others) > 0) {
        (void)fflush(stdout);
        json_array_foreach(others, i, hold)
        {
            cli_note("%s %s remains, because you may not lift it: ask %s", cli_text(hold, "kind"),
                     cli_text(hold, "id"), cli_text(hold, "by"));
        }
        code = CLI_BLOCKED;
    }
    json_decref(own);
    json_decref(others);
    return code;
}

/* The end of a quarantine must not end a freeze, since the id may be a typing error. */
static int lift_by_id(const struct cli_args *args, const json_t *holds, bool wants_quarantine)
{
    const char *prefix = args->items[0];
    json_t *matches = cli_id_matches(holds, "id", prefix);
    const json_t *hold = json_array_get(matches, 0);
    int code = CLI_OK;

    if (hold == NULL && strlen(prefix) == PROMOTION_ID_SIZE) {
        /* The server tells a missing right from a missing hold. */
        json_array_append_new(matches, json_pack("{s:s}", "id", prefix));
    } else {
        code = cli_id_check(&hold_ids, prefix, matches);
    }
    if (code == CLI_OK && hold != NULL && wants_quarantine && !has(hold, "kind", "quarantine")) {
        code = cli_fail(CLI_USAGE, "this is a freeze: to lift it, run caisson hold delete %s",
                        cli_text(hold, "id"));
    }
    code = code != CLI_OK ? code : lift(args, matches);
    json_decref(matches);
    return code;
}

static int delete_hold(const struct cli_args *args, const json_t *holds)
{
    return lift_by_id(args, holds, false);
}

static int run_delete(const struct cli_args *args)
{
    return with_holds(args, delete_hold);
}

static bool have_one_digest(const json_t *holds)
{
    for (size_t i = 1; i < json_array_size(holds); i++) {
        if (!has(json_array_get(holds, i), "digest",
                 cli_text(json_array_get(holds, 0), "digest"))) {
            return false;
        }
    }
    return true;
}

/* NULL: the list has no such hold. */
static const json_t *find_by_id(const json_t *holds, const char *id)
{
    for (size_t i = 0; i < json_array_size(holds); i++) {
        if (has(json_array_get(holds, i), "id", id)) {
            return json_array_get(holds, i);
        }
    }
    return NULL;
}

/* The words before the id of a remaining hold. hold: NULL if the caller may not see it. */
static const char *advice_about(const json_t *hold)
{
    return hold != NULL ? "see caisson hold show" : "ask an administrator about hold";
}

/* Fetch the holds, with those that cover a digest, or the stage of a pipeline. stage: NULL for a
 * digest. The caller owns *out, which lacks "covering" if the stage is gone or hidden. */
static int fetch_covering(const struct cli_args *args, const char *key, const char *value,
                          const char *stage, json_t **out)
{
    struct buffer path;
    int code;

    (void)fflush(stdout);
    buffer_init(&path, CLI_URL_MAX);
    buffer_print(&path, "/api/v1/holds?%s=%s", key, value);
    if (stage != NULL) {
        buffer_append_string(&path, "&stage=");
        escape_form(&path, bytes_of_string(stage));
    }
    code = cli_fetch(args->client,
                     &(struct cli_call){.method = "GET", .path = buffer_string(&path)}, out);
    buffer_release(&path);
    return code;
}

/* Name the quarantines that still block the image: those of its index, of its parts, and of an
 * image with the same content. Returns CLI_BLOCKED if there is one. lifted: its own quarantines. */
static int report_quarantines(const struct cli_args *args, const char *digest, const json_t *lifted)
{
    const json_t *covering;
    json_t *answer;
    int code = fetch_covering(args, "digest", digest, NULL, &answer);

    covering = json_object_get(answer, "covering");
    if (json_is_false(json_object_get(answer, "is_covering_complete"))) {
        code = cli_fail(CLI_FAILED,
                        "%s is incomplete or in too many repositories, so other quarantines may "
                        "still block it: see caisson hold list",
                        args->items[0]);
    }
    for (size_t i = 0; i < json_array_size(covering); i++) {
        const char *id = cli_text(json_array_get(covering, i), "id");

        if (find_by_id(lifted, id) == NULL) {
            cli_note("another quarantine blocks %s: %s %s", args->items[0],
                     advice_about(find_by_id(json_object_get(answer, "holds"), id)), id);
            code = CLI_BLOCKED;
        }
    }
    json_decref(answer);
    return code;
}

static int fail_not_quarantined(const struct cli_args *args, const json_t *holds,
                                const char *digest)
{
    const char *text = args->items[0];
    struct digest whole;
    const json_t *hold, *platform;
    size_t i, k;

    json_array_foreach(holds, i, hold)
    {
        json_array_foreach(json_object_get(hold, "platforms"), k, platform)
        {
            if (json_is_string(platform) &&
                strncmp(json_string_value(platform), digest, strlen(digest)) == 0) {
                return cli_fail(
                    CLI_FAILED,
                    "%s is blocked because it is a platform of a quarantined index. To release all "
                    "platforms of the index, run: caisson image unquarantine %s",
                    text, cli_text(hold, "digest"));
            }
        }
    }
    if (digest_parse(bytes_of_string(digest), &whole) == OK &&
        report_quarantines(args, digest, NULL) == CLI_BLOCKED) {
        return cli_fail(CLI_FAILED, "nothing changed: %s has no quarantine of its own", text);
    }
    return cli_fail(CLI_FAILED, "%s is not quarantined: see caisson hold list", text);
}

/* A digest may be in several quarantines, and is free only when all have ended. Its start is looked
 * for in them, and not among images: it may be that of a layer, or of an image that is gone. */
static int unquarantine(const struct cli_args *args, const json_t *holds)
{
    const char *text = args->items[0];
    struct cli_image image;
    struct bytes digits;
    json_t *matches;
    int code = CLI_OK;

    if (cli_is_id(text)) {
        return lift_by_id(args, holds, true);
    }
    if (digits_read(bytes_of_string(text), &digits)) {
        snprintf(image.digest, sizeof image.digest, "sha256:" BYTES_FMT, BYTES_ARG(digits));
    } else {
        code = cli_image_read(args->client, text, &image);
    }
    if (code != CLI_OK) {
        return code;
    }
    matches = cli_id_matches(holds, "digest", image.digest);
    if (json_array_size(matches) == 0) {
        code = fail_not_quarantined(args, holds, image.digest);
    } else if (have_one_digest(matches)) {
        code = lift(args, matches);
        if (code == CLI_OK) {
            code =
                report_quarantines(args, cli_text(json_array_get(matches, 0), "digest"), matches);
        }
    } else {
        code = cli_id_check(&hold_ids, text, matches);
    }
    json_decref(matches);
    return code;
}

static int run_unquarantine(const struct cli_args *args)
{
    return with_holds(args, unquarantine);
}

/* If the server does not say which holds cover a stage, any pattern may. */
static bool may_cover(const json_t *hold, const char *pipeline, const char *stage)
{
    return !has(hold, "kind", "quarantine") && !is_scheduled(hold) &&
           (has(hold, "pipeline", "") || has(hold, "pipeline", pipeline)) &&
           (has(hold, "stage", "") || has(hold, "stage", stage));
}

/* Is it a freeze of just this stage? One that names no pipeline is so only if no other has a stage
 * of this name, which is known if the pipeline was found by it. */
static bool is_freeze_of(const json_t *hold, const char *pipeline, const char *stage)
{
    return has(hold, "kind", "freeze") && has(hold, "stage", stage) &&
           has(hold, "repositories", "") &&
           (has(hold, "pipeline", pipeline) ||
            (has(hold, "pipeline", "") && given.pipeline == NULL));
}

/* Name the holds that still stop promotions to the stage. Returns CLI_BLOCKED if one is a freeze.
 * lifted: the stage's own freezes. */
static int report_freezes(const struct cli_args *args, const char *pipeline, const json_t *lifted)
{
    const char *stage = args->items[0];
    const json_t *holds, *covering, *list;
    json_t *answer;
    int code = fetch_covering(args, "pipeline", pipeline, stage, &answer);

    holds = json_object_get(answer, "holds");
    covering = json_object_get(answer, "covering");
    list = covering != NULL ? covering : holds;
    if (code == CLI_OK && covering == NULL) {
        code = cli_filtered_list_check(answer);
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *id = cli_text(json_array_get(list, i), "id");
        const json_t *hold = find_by_id(holds, id);
        const char *repositories = cli_text(hold, "repositories");

        if (find_by_id(lifted, id) != NULL ||
            (covering == NULL && !may_cover(hold, pipeline, stage))) {
            continue;
        }
        if (has(json_array_get(list, i), "kind", "freeze")) {
            cli_note("another hold %s %s%s%s: %s %s",
                     covering == NULL && repositories[0] != '\0' ? "may freeze" : "freezes", stage,
                     repositories[0] != '\0' ? " for " : "", repositories, advice_about(hold), id);
            code = CLI_BLOCKED;
        } else if (hold != NULL) {
            note_automatic(hold);
        }
    }
    json_decref(answer);
    return code;
}

static int unfreeze(const struct cli_args *args, const json_t *holds)
{
    const char *stage = args->items[0];
    char pipeline[CLI_NAME_MAX];
    json_t *matches, *hold;
    size_t i;
    int code =
        cli_pipeline_find(args->client, given.pipeline, stage, NULL, CLI_STAGE_CHANGE, pipeline);

    if (code != CLI_OK) {
        return code;
    }
    matches = json_array();
    json_array_foreach(holds, i, hold)
    {
        if (!is_freeze_of(hold, pipeline, stage)) {
            continue;
        }
        if (is_scheduled(hold)) { /* The end of an incident must not cancel the holidays. */
            cli_note("a freeze remains scheduled for %s; to cancel it, run: caisson hold delete %s",
                     CLI_TIME(cli_time_of(json_object_get(hold, "since"))), cli_text(hold, "id"));
        } else {
            json_array_append(matches, hold);
        }
    }
    if (json_array_size(matches) == 0) {
        cli_note("nothing changed: stage %s of %s has no freeze of its own", stage, pipeline);
    }
    code = lift(args, matches);
    code = code != CLI_OK ? code : report_freezes(args, pipeline, matches);
    json_decref(matches);
    return code;
}

static int run_unfreeze(const struct cli_args *args)
{
    return with_holds(args, unfreeze);
}

/* --- the commands ----------------------------------------------------------------------------- */

#define ONE_HOLD  {1, 1, "specify one hold by its id: see caisson hold list", cli_is_id}
#define ONE_IMAGE {1, 1, "specify one image: REPOSITORY:TAG, or a digest"}
#define NO_SCOPE  "specify what to freeze with --stage, --pipeline, --repositories or --all"

#define PIPELINE_OPTION CLI_OPTION("--pipeline", given.pipeline)
#define REASON_OPTION   CLI_OPTION("--reason", given.reason)
#define END_OPTIONS                                                                                \
    REASON_OPTION, CLI_DURATION_OPTION("--until", given.until),                                    \
        CLI_DURATION_OPTION("--for", given.duration)
#define END_HELP                                                                                   \
    "  --reason TEXT        a reason to show to users who are blocked\n"                           \
    "  --until TIME         when the hold expires, such as 2099-12-24T18:00:00Z\n"                 \
    "  --for DURATION       how long the hold lasts, such as 4h\n"
#define START_OPTION  CLI_DURATION_OPTION("--from", given.from)
#define START_HELP    "  --from TIME          schedule the freeze to start then, instead of now\n"
#define PIPELINE_HELP "  --pipeline NAME      required if several pipelines have this stage\n"
#define LIFT_HELP     "  --reason TEXT        a reason to record in the audit trail\n"
#define RELEASE_HELP                                                                               \
    "Promotions that were blocked continue automatically. The command lists them\n"                \
    "first, and asks for confirmation at a terminal. --dry-run only lists them.\n"

static const struct cli_option create_options[] = {
    CLI_OPTION("--stage", given.stage),
    PIPELINE_OPTION,
    CLI_OPTION("--repositories", given.repositories),
    CLI_OPTION("--all", given.all),
    START_OPTION,
    END_OPTIONS,
    {},
};
static const struct cli_option freeze_options[] = {PIPELINE_OPTION, START_OPTION, END_OPTIONS, {}};
static const struct cli_option quarantine_options[] = {
    CLI_OPTION("--block-pull", given.states_default),
    CLI_OPTION("--repositories", given.repositories),
    END_OPTIONS,
    {}};
static const struct cli_option unfreeze_options[] = {PIPELINE_OPTION, REASON_OPTION, {}};
static const struct cli_option lift_options[] = {REASON_OPTION, {}};

const struct cli_command cli_hold_commands[] = {
    {"hold list", "list freezes and quarantined images",
     "Usage: caisson hold list\n\nExample:\n  caisson hold list\n", CLI_ACTION(run_list)},
    {"hold show", "show a freeze or a quarantine",
     "Usage: caisson hold show ID\n\nExample:\n  caisson hold show 01KAEXAMP1E000\n",
     CLI_ACTION(run_show, ONE_HOLD)},
    {"hold create", "block promotions in pipelines or repositories",
     "Usage: caisson hold create --reason TEXT [OPTIONS]\n"
     "\n"
     "  --pipeline NAME      freeze only this pipeline\n"
     "  --stage STAGE        block only promotions to stages with this name\n"
     "  --repositories GLOB  freeze only these repositories, as source or target\n"
     "  --all                freeze all promotions\n" START_HELP END_HELP "\n"
     "To freeze one stage, use `caisson stage freeze`. To block one image, use\n"
     "`caisson image quarantine`.\n"
     "\n"
     "Example:\n"
     "  caisson hold create --pipeline shop --for 4h --reason 'incident 1042'\n",
     CLI_ACTION(run_create, {0, 0, NO_SCOPE}, create_options, .changes = true)},
    {"hold delete", "lift a freeze or a quarantine",
     "Usage: caisson hold delete ID [OPTIONS]\n\n" LIFT_HELP "\n" RELEASE_HELP "\n"
     "Example:\n  caisson hold delete 01KAEXAMP1E000\n",
     CLI_ACTION(run_delete, ONE_HOLD, lift_options, .changes = true)},
    {"stage freeze", "block promotions to a stage",
     "Usage: caisson stage freeze STAGE --reason TEXT [OPTIONS]\n\n" START_HELP
         END_HELP PIPELINE_HELP
     "\nIf the same freeze exists already, with the same reason, the command returns it.\n"
     "To cancel a scheduled freeze, use `caisson hold delete`.\n"
     "\nExample:\n  caisson stage freeze prod --for 4h --reason 'incident 1042'\n",
     CLI_ACTION(run_freeze, ONE_STAGE, freeze_options, .changes = true)},
    {"stage unfreeze", "lift the freezes of a stage",
     "Usage: caisson stage unfreeze STAGE [OPTIONS]\n\n" LIFT_HELP PIPELINE_HELP "\n" RELEASE_HELP
     "Holds with a different scope remain active and are listed, and so does the hold\n"
     "on automatic promotions after a rollback. To lift them, use\n"
     "`caisson hold delete`.\n"
     "\n"
     "Exit codes: 0 no longer frozen, 2 another hold still freezes all or part of it.\n"
     "\n"
     "Example:\n  caisson stage unfreeze prod\n",
     CLI_ACTION(run_unfreeze, ONE_STAGE, unfreeze_options, .changes = true)},
    {"image quarantine", "block an image from pulls and promotions",
     "Usage: caisson image quarantine IMAGE --reason TEXT [OPTIONS]\n"
     "\n"
     "  --repositories GLOB  block the image only in these repositories\n"
     "  --block-pull         block pulls, which is the default\n" END_HELP "\n"
     "The image can no longer be pulled, exported or promoted, and its receipts are\n"
     "withdrawn. Running pods are not stopped, but new ones cannot pull it.\n"
     "\n"
     "By default, the quarantine applies to the digest in all repositories that you\n"
     "administer. IMAGE can also be the full digest of a config or a layer, which\n"
     "blocks every image that contains it.\n"
     "\n"
     "Example:\n"
     "  caisson image quarantine dev/shop/web:1.4.2 --reason CVE-2026-1111\n",
     CLI_ACTION(run_quarantine, ONE_IMAGE, quarantine_options, .changes = true)},
    {"image unquarantine", "lift the quarantines of an image",
     "Usage: caisson image unquarantine IMAGE [OPTIONS]\n\n" LIFT_HELP
     "\nExit codes: 0 lifted, 2 the image is still blocked, by a quarantine that you may\n"
     "not lift, or by one of another digest, such as its index or a layer.\n"
     "\nExample:\n  caisson image unquarantine dev/shop/web:1.4.2\n",
     CLI_ACTION(run_unquarantine, ONE_IMAGE, lift_options, .changes = true)},
    {},
};
