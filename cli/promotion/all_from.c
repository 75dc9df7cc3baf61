#include "cli/promotion/stage_diff.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/record/promotion.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* `caisson promote --all-from`: one promotion of the difference between two stages. The server
 * chooses the releases and their tags (promotion/releases/difference.h). */

/* --- the stages ------------------------------------------------------------------------------- */

/* The stages that take their images from this one, which is the first if "from" is a list. */
static json_t *stages_after(const json_t *pipeline, const char *from)
{
    json_t *names = json_array(), *stage;
    size_t i;

    json_array_foreach(json_object_get(pipeline, "stages"), i, stage)
    {
        const char *name = stage_document_from(json_object_get(pipeline, "stages"), i);

        if (name != NULL && strcmp(name, from) == 0) {
            json_array_append(names, json_object_get(stage, "name"));
        }
    }
    return names;
}

static int find_next_stage(const struct cli_client *client, struct cli_all_from *all)
{
    const struct cli_call call = {"GET", CLI_PATH("/api/v1/pipelines/%s", all->pipeline)};
    char choices[1024];
    json_t *pipeline, *names;
    int code = cli_fetch(client, &call, &pipeline);

    if (code != CLI_OK) {
        return code;
    }
    names = stages_after(pipeline, all->from);
    cli_join(names, ", ", choices, sizeof choices);
    if (json_array_size(names) == 0) {
        code = cli_fail(CLI_USAGE, "no stage of pipeline %s follows %s: see caisson stage list",
                        all->pipeline, all->from);
    } else if (json_array_size(names) > 1 || !cli_is_pipeline_name(choices)) {
        code = cli_fail(CLI_USAGE, "specify the target stage with --to: %s", choices);
    } else {
        snprintf(all->to, sizeof all->to, "%.*s", PIPELINE_NAME_MAX, choices);
    }
    json_decref(names);
    json_decref(pipeline);
    return code;
}

static int find_stages(const struct cli_client *client, struct cli_all_from *all,
                       const char *pipeline, const char *to)
{
    int code;

    if (!cli_is_pipeline_name(all->from) || (to != NULL && !cli_is_pipeline_name(to))) {
        return cli_fail(CLI_USAGE, "--all-from and --to must be stages: see caisson stage list");
    }
    code = cli_pipeline_find(client, pipeline, all->from, to, CLI_STAGE_CHANGE, all->pipeline);
    snprintf(all->to, sizeof all->to, "%.*s", PIPELINE_NAME_MAX, to != NULL ? to : "");
    return code != CLI_OK || to != NULL ? code : find_next_stage(client, all);
}

/* --- the items -------------------------------------------------------------------------------- */

/* Does a variant of the service get this channel? */
static bool moves_with_variant(const json_t *row, const char *channel)
{
    const json_t *release;
    size_t i;

    json_array_foreach(json_object_get(row, "releases"), i, release)
    {
        if (json_is_null(json_object_get(release, "reason")) &&
            json_list_has(json_object_get(release, "tags"), bytes_of_string(channel))) {
            return true;
        }
    }
    return false;
}

/* unmoved: counts the services in which each channel remains at another image. */
static void add_item(json_t *items, const json_t *row, const struct cli_list *more, json_t *unmoved)
{
    json_t *tags = json_deep_copy(json_object_get(row, "tags")), *channel;
    size_t i;

    for (i = 0; i < more->n; i++) {
        if (!json_list_has(tags, bytes_of_string(more->items[i]))) {
            json_array_append_new(tags, json_of_text(bytes_of_string(more->items[i])));
        }
    }
    json_array_foreach(json_object_get(row, "channels"), i, channel)
    {
        const char *name = json_string_value(channel);

        if (name != NULL && !json_list_has(tags, bytes_of_string(name)) &&
            !moves_with_variant(row, name)) {
            json_object_set_new(unmoved, name, json_integer(json_member_int(unmoved, name, 0) + 1));
        }
    }
    json_array_append_new(
        items, json_pack("{s:s, s:s, s:o}", "repo", cli_text(row, "source"), "digest",
                         cli_text(json_object_get(row, "after"), "digest"), "tags", tags));
}

/* The channel that --tag would move to a lower version, or from a final release to a pre-release.
 * NULL: there is none. */
static const json_t *find_downgrade(const json_t *row, const struct cli_list *tags)
{
    const json_t *channel;
    size_t i;

    json_array_foreach(json_object_get(row, "higher_channels"), i, channel)
    {
        for (size_t k = 0; k < tags->n; k++) {
            if (strcmp(tags->items[k], cli_text(channel, "tag")) == 0) {
                return channel;
            }
        }
    }
    return NULL;
}

/* more: the tags of --tag, which belong to the leader even if the variant has them in the source.
 */
static void add_variant(json_t *items, const json_t *row, const json_t *release,
                        const struct cli_list *more)
{
    json_t *tags = json_array(), *tag;
    size_t i;

    json_array_foreach(json_object_get(release, "tags"), i, tag)
    {
        size_t k = 0;

        while (k < more->n && !bytes_equal_string(json_bytes(tag), more->items[k])) {
            k++;
        }
        if (k == more->n) {
            json_array_append(tags, tag);
        }
    }
    json_array_append_new(items, json_pack("{s:s, s:s, s:o}", "repo", cli_text(row, "source"),
                                           "digest", cli_text(release, "digest"), "tags", tags));
}

/* Add the variants that go with the leader, and report the releases and tags that stay behind. The
 * row's own tags or obstacle are those of the leader. */
static void add_releases(json_t *items, const json_t *row, const struct cli_list *more,
                         bool is_left_out)
{
    const char *source = cli_text(row, "source");
    const json_t *release, *tag;
    size_t i, k;

    json_array_foreach(json_object_get(row, "releases"), i, release)
    {
        bool is_leader = json_is_true(json_object_get(release, "is_leader"));
        const char *detail = json_member_string(release, "detail");

        if (is_leader && is_left_out) {
            continue;
        }
        if (detail != NULL || is_left_out) {
            cli_note("%s:%s is not included, because %s", source, cli_text(release, "tag"),
                     detail != NULL ? detail : "the head cannot be included");
            continue;
        }
        if (!is_leader) {
            add_variant(items, row, release, more);
        }
        json_array_foreach(json_object_get(release, "tags_left_out"), k, tag)
        {
            cli_note("the tag " BYTES_FMT " does not follow %s:%s", BYTES_ARG(json_bytes(tag)),
                     source, cli_text(release, "tag"));
        }
    }
    if (json_object_get(row, "releases") == NULL) {
        json_array_foreach(json_object_get(row, "other_versions"), k, tag)
        {
            cli_note("%s:" BYTES_FMT " is not included, because it is not the head", source,
                     BYTES_ARG(json_bytes(tag)));
        }
    }
}

static bool has_other_versions(const json_t *document)
{
    const json_t *row;
    size_t i;

    json_array_foreach(json_object_get(document, "services"), i, row)
    {
        if (json_array_size(json_object_get(row, "other_versions")) > 0) {
            return true;
        }
    }
    return false;
}

/* Returns the number of services that are left out, each of which is reported. */
static size_t add_items(json_t *items, const json_t *document, const struct cli_list *tags)
{
    json_t *unmoved = json_object(), *row, *count;
    const char *channel;
    size_t i, n_left_out = 0;

    json_array_foreach(json_object_get(document, "services"), i, row)
    {
        const json_t *higher = find_downgrade(row, tags);
        const char *reason = json_member_string(higher, "reason");
        const size_t n_before = n_left_out;

        if (json_member_string(row, "obstacle") != NULL) {
            cli_note("%s cannot be included: %s", cli_text(row, "source"),
                     cli_text(row, "obstacle"));
            n_left_out++;
        } else if (reason != NULL && strcmp(reason, "downgrade") != 0) {
            cli_note("%s:%s is not included, because it is a pre-release and would take %s from "
                     "%s: to promote it, leave out --tag %s, or specify it in `caisson promote`",
                     cli_text(row, "source"), cli_text(json_object_get(row, "after"), "version"),
                     cli_text(higher, "tag"), cli_text(higher, "version"), cli_text(higher, "tag"));
            n_left_out += strcmp(reason, "passed_over") != 0;
        } else if (higher != NULL) {
            cli_note("%s cannot be included: moving %s from %s to %s would be a downgrade",
                     cli_text(row, "source"), cli_text(higher, "tag"), cli_text(higher, "version"),
                     cli_text(json_object_get(row, "after"), "version"));
            n_left_out++;
        } else if (json_is_array(json_object_get(row, "tags"))) {
            add_item(items, row, tags, unmoved);
        }
        add_releases(items, row, tags, n_left_out > n_before);
    }
    json_object_foreach(unmoved, channel, count)
    {
        cli_note("the channel %s is not moved in %lld service%s: to move it, add --tag %s", channel,
                 (long long)json_integer_value(count), cli_plural(json_integer_value(count)),
                 channel);
    }
    json_decref(unmoved);
    if (json_is_true(json_object_get(document, "has_hidden"))) {
        cli_note("repositories of %s that you do not have permission to pull are not included",
                 cli_text(document, "from"));
    }
    return n_left_out;
}

static bool prints_text(void)
{
    return !cli_wants_data() && !cli_is_quiet();
}

/* Is this what an earlier run with --partial leaves behind? Then some services have arrived, and
 * the others are kept out by the stage, and not by the caller's permissions. */
static bool is_partly_achieved(const json_t *document)
{
    const json_t *row;
    size_t i;

    json_array_foreach(json_object_get(document, "services"), i, row)
    {
        const json_t *leader = json_array_get(json_object_get(row, "releases"), 0);

        if (strcmp(cli_text(row, "change"), "unknown") == 0 ||
            strcmp(cli_text(leader, "reason"), "denied") == 0) {
            return false;
        }
    }
    return json_member_int(json_object_get(document, "coverage"), "same", 0) > 0;
}

static int take_difference(const struct cli_all_from *all, const json_t *document,
                           const struct cli_list *tags, json_t *items)
{
    size_t n_left_out, n;

    if (!json_is_true(json_object_get(document, "is_next_stage"))) {
        return cli_fail(CLI_USAGE, "stage %s does not take images from %s: see caisson stage list",
                        all->to, all->from);
    }
    if (prints_text() && json_array_size(json_object_get(document, "services")) > 0) {
        if (all->has_several_targets) {
            cli_line("Changes for %s:", all->to);
        }
        cli_services_print(document);
        printf("\n");
        fflush(stdout);
    }
    n_left_out = add_items(items, document, tags);
    n = json_array_size(items);
    if (n > PROMOTION_ITEMS_MAX) {
        return cli_fail(CLI_FAILED,
                        "nothing was promoted: %zu services differ, and need %zu images, but a "
                        "promotion can have at most %d images. Promote them in parts with "
                        "--repositories PATTERN",
                        json_array_size(json_object_get(document, "services")), n,
                        PROMOTION_ITEMS_MAX);
    }
    if (n_left_out > 0 && (!all->is_partial || (n == 0 && !is_partly_achieved(document)))) {
        return cli_fail(CLI_BLOCKED, "nothing was promoted: %zu service%s cannot be included%s",
                        n_left_out, cli_plural((int64_t)n_left_out),
                        n > 0 ? ". To promote only the others, add --partial" : "");
    }
    if (json_is_true(json_object_get(document, "has_hidden")) && !all->is_partial) {
        return cli_fail(
            CLI_BLOCKED,
            "nothing was promoted: some repositories of %s could not be compared. Add "
            "--partial, or select only repositories that you may pull with --repositories PATTERN",
            all->from);
    }
    if (has_other_versions(document) && n == 0 && !all->is_partial) {
        return cli_fail(
            CLI_BLOCKED,
            "nothing was promoted: %s lacks only versions that do not lead. To "
            "release one, specify it in `caisson promote`. To ignore them, add --partial",
            all->to);
    }
    return CLI_OK;
}

/* The caller owns *document, which is NULL if the difference could not be read. */
static int add_difference(const struct cli_client *client, struct cli_all_from *all,
                          const char *pipeline, const char *to, const struct cli_list *tags,
                          json_t *items, json_t **document)
{
    int code = find_stages(client, all, pipeline, to);
    json_t *names = json_pack("[s]", all->pipeline);
    const struct cli_comparison comparison = {names, all->from, all->to,
                                              .repositories = all->repositories};

    *document = NULL;
    code = code != CLI_OK ? code : cli_services_fetch(client, &comparison, document);
    json_decref(names);
    return code != CLI_OK ? code : take_difference(all, *document, tags, items);
}

/* document: the difference to the first target. */
static void report_nothing(const struct cli_all_from *all, const json_t *targets,
                           const json_t *document)
{
    char names[1024];

    cli_join(targets, " or ", names, sizeof names);
    fprintf(prints_text() ? stdout : stderr,
            "nothing to promote: %s has no %simage that %sis new to %s\n", all->from,
            json_array_size(json_object_get(document, "services")) > 0 ? "eligible " : "",
            json_is_true(json_object_get(document, "has_hidden")) ? "you may pull and that " : "",
            all->has_several_targets ? names : all->to);
    if (cli_wants_data()) {
        cli_print_data(document);
    }
}

int cli_all_from_confirm(const struct cli_args *args, const json_t *items)
{
    size_t n = json_array_size(items);

    /* A script that reads the output has shown nothing to confirm. */
    if (n == 0 || !prints_text() || isatty(STDOUT_FILENO) != 1) {
        return CLI_OK;
    }
    return cli_confirm(args, CLI_TEXT_OF("Promote %zu image%s?", n, cli_plural((int64_t)n)));
}

/* Would a promotion of the items to the stage change nothing? An empty difference does not tell,
 * because the stage may have refused or withdrawn them. */
static bool has_items(const struct cli_client *client, const char *pipeline, const char *to,
                      json_t *items)
{
    const struct cli_call call = {
        "POST", "/api/v1/promotions?dry_run=1",
        json_pack("{s:s, s:s, s:O}", "pipeline", pipeline, "to", to, "items", items),
        .is_quiet = true};
    struct cli_reply reply;
    bool is_achieved = cli_request(client, &call, &reply) == CLI_OK &&
                       strcmp(cli_text(reply.body, "repetition"), "achieved") == 0;

    cli_reply_release(&reply);
    return is_achieved;
}

/* Linked promotions have the same images, which must be right for each of the stages. A stage that
 * has committed them needs none. needs: a list of items for each target. */
static int join_needs(const struct cli_client *client, const struct cli_all_from *all,
                      const json_t *targets, const json_t *needs, json_t *items)
{
    size_t first = 0;

    while (first + 1 < json_array_size(needs) &&
           json_array_size(json_array_get(needs, first)) == 0) {
        first++;
    }
    json_array_extend(items, json_array_get(needs, first));
    for (size_t i = 0; i < json_array_size(needs); i++) {
        const json_t *own = json_array_get(needs, i);
        const char *to = json_string_value(json_array_get(targets, i));

        if (!json_equal(own, items) &&
            (json_array_size(own) > 0 || !has_items(client, all->pipeline, to, items))) {
            return cli_fail(
                CLI_BLOCKED,
                "nothing was promoted: %s and %s do not need the same images from %s. "
                "Promote to each stage separately, or select services with --repositories PATTERN",
                json_string_value(json_array_get(targets, first)), to, all->from);
        }
    }
    return CLI_OK;
}

int cli_all_from(const struct cli_client *client, struct cli_all_from *all, const char *pipeline,
                 const json_t *targets, const struct cli_list *tags, json_t *items)
{
    const char *first = json_string_value(json_array_get(targets, 0));
    json_t *needs = json_pack("[[]]"), *document;
    int code;

    all->has_several_targets = json_array_size(targets) > 1;
    code = add_difference(client, all, pipeline, first, tags, json_array_get(needs, 0), &document);
    for (size_t i = 1; i < json_array_size(targets) && code == CLI_OK; i++) {
        const char *to = json_string_value(json_array_get(targets, i));
        struct cli_all_from other = *all;
        json_t *own = json_array(), *difference;

        code = add_difference(client, &other, all->pipeline, to, tags, own, &difference);
        json_array_append_new(needs, own);
        json_decref(difference);
    }
    code = code != CLI_OK ? code : join_needs(client, all, targets, needs, items);
    json_decref(needs);
    if (code == CLI_OK && json_array_size(items) == 0) {
        report_nothing(all, targets, document);
    }
    json_decref(document);
    return code;
}
