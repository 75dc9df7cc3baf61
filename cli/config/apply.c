#include "cli/config/apply.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/client.h"
#include "cli/config/document.h"
#include "cli/config/effects.h"
#include "cli/config/files.h"
#include "cli/config/lint.h"
#include "cli/difference.h"
#include "cli/output.h"
#include "cli/pattern_note.h"
#include "cli/report.h"
#include "node/api/forms/form.h"

#include <stdio.h>
#include <string.h>

#define PATH         "/api/v1/config"
#define DRY_RUN_PATH "/api/v1/dry-run/config"
#define IS_CURRENT   "The cluster's settings already match the files."

struct applying {
    const struct cli_args *args;
    const struct config_choice *choice;
    struct config_files files;
    bool prunes_all_kinds;
    json_t *plan;    /* The server's answer. */
    json_t *changes; /* The plan's changes, in the words that the user knows. */
    /* In the same words: settings and waiting changes that the files lack, but that stay. */
    json_t *leftovers;
    json_t *warnings; /* Sentences. */
    long status;      /* The status of the last reply. */
};

static void applying_release(struct applying *applying)
{
    config_files_release(&applying->files);
    json_decref(applying->plan);
    json_decref(applying->changes);
    json_decref(applying->leftovers);
    json_decref(applying->warnings);
}

/* --- requests --------------------------------------------------------------------------------- */

/* The place of the object that a refusal is about; NULL: none. */
static const char *place_of(const struct config_files *files, const json_t *error)
{
    const json_t *detail = json_object_get(error, "detail");

    return json_member_string(json_object_get(files->places, cli_text(detail, "kind")),
                              cli_text(detail, "name"));
}

/* The server does not know the files. */
static void explain_refusal(const struct applying *applying, const json_t *answer)
{
    json_t *error = json_array_get(json_object_get(answer, "errors"), 0);
    const char *place = place_of(&applying->files, error);

    if (place != NULL) {
        json_object_set_new(
            error, "message",
            json_string_nocheck(CLI_TEXT_OF("%s: %s", place, cli_text(error, "message"))));
    }
}

/* Without a plan, this asks for one; with it, for its changes. */
static struct cli_call call_of(const struct applying *applying, const char *path)
{
    json_t *skipped = applying->files.skipped;

    return (struct cli_call){"POST", path,
                             json_pack("{s:O, s:b, s:O*, s:O*, s:O*, s:O*}", "settings",
                                       applying->files.settings, "prune",
                                       (int)applying->choice->prunes, "all_kinds",
                                       applying->prunes_all_kinds ? json_true() : NULL, "skipped",
                                       json_object_size(skipped) > 0 ? skipped : NULL, "revision",
                                       json_object_get(applying->plan, "revision"), "digest",
                                       json_object_get(applying->plan, "digest"))};
}

static int post(struct applying *applying, const char *path, json_t **answer)
{
    const struct cli_call call = call_of(applying, path);
    struct cli_reply reply;
    int code = cli_request(applying->args->client, &call, &reply);

    if (code == CLI_OK) {
        explain_refusal(applying, reply.body);
        code = cli_reply_check(&reply);
    }
    applying->status = reply.status;
    *answer = code == CLI_OK ? json_incref(reply.body) : NULL;
    cli_reply_release(&reply);
    return code;
}

/* A cluster whose plans have no digest has no owners either, and would refuse "skipped" and
 * "all_kinds". */
static int settle_pruning(struct applying *applying)
{
    struct applying probe = {
        applying->args, &(struct config_choice){}, {.settings = json_object()}};
    int code = post(&probe, PATH, &probe.plan);

    if (json_object_get(probe.plan, "digest") == NULL) {
        json_object_clear(applying->files.skipped);
    } else {
        applying->prunes_all_kinds = applying->choice->kinds.n == 0;
    }
    applying->status = probe.status;
    applying_release(&probe);
    return code;
}

/* --- the plan --------------------------------------------------------------------------------- */

static json_t *side_in_new_words(const struct form_kind *kind, const json_t *members)
{
    return json_is_object(members) ? form_write(kind, members) : json_null();
}

/* An omitted member is as it would be in an export, so both sides leave out their defaults. */
static json_t *in_new_words(const json_t *changes)
{
    json_t *out = json_array(), *change;
    size_t i;

    json_array_foreach(changes, i, change)
    {
        const struct form_kind *kind = form_kind_find(cli_text(change, "kind"));
        json_t *copy = json_copy(change);

        if (kind != NULL) {
            json_object_set_new(copy, "kind", json_string(kind->noun));
        }
        if (kind != NULL && strcmp(cli_text(change, "action"), "withdraw") != 0) {
            json_object_set_new(copy, "before",
                                side_in_new_words(kind, json_object_get(change, "before")));
            json_object_set_new(copy, "after",
                                side_in_new_words(kind, json_object_get(change, "after")));
        }
        json_array_append_new(out, copy);
    }
    return out;
}

/* These rules are no difference, since `apply` leaves them alone. But the files are incomplete. */
static void note_kept(const json_t *plan)
{
    const json_t *kept;
    size_t i;

    json_array_foreach(json_object_get(plan, "kept"), i, kept)
    {
        const struct form_kind *kind = form_kind_find(cli_text(kept, "kind"));

        cli_note("%s %s keeps deny rules that the files omit: an administrator of the cluster can "
                 "add them there, or write `deny: []` to remove them",
                 kind != NULL ? kind->noun : cli_text(kept, "kind"), cli_text(kept, "name"));
    }
}

static void note_spared(const json_t *plan)
{
    const json_t *owners = json_object_get(plan, "prunes_only");
    struct buffer text;

    if (owners == NULL) {
        return;
    }
    if (json_array_size(owners) == 0) {
        cli_note("--prune removes nothing, because the cluster has teams, and the files have no "
                 "owner: to prune settings without an owner, apply all of the cluster's files, "
                 "including a user or group with admin:**");
        return;
    }
    buffer_init(&text, SIZE_MAX / 8);
    for (size_t i = 0; i < json_array_size(owners); i++) {
        struct bytes owner = json_bytes(json_array_get(owners, i));

        buffer_append_string(&text, i > 0 ? ", " : "");
        buffer_append(&text, owner.size > 0 ? owner : BYTES_LITERAL("no owner"));
    }
    cli_note("--prune covers only the owners in the files: %s", buffer_string(&text));
    buffer_release(&text);
}

/* The caller owns the sentence. */
static json_t *leftover_text(const json_t *leftover)
{
    const char *noun = cli_text(leftover, "kind"), *name = cli_text(leftover, "name");
    const char *colon = strchr(name, ':');
    char command[512];

    if (json_object_get(leftover, "revision") != NULL) {
        return json_sprintf("%s %s has a change by %s that waits for a vote, and is not in the "
                            "files: add it there, or run: caisson pipeline reject %s --revision %s",
                            noun, name, cli_text(leftover, "author"),
                            cli_text(leftover, "pipeline"), cli_text(leftover, "revision"));
    }
    if (json_object_get(leftover, "reason") != NULL) {
        return json_sprintf("%s %s is not in the files, and --prune does not remove it: %s", noun,
                            name, cli_text(leftover, "reason"));
    }
    if (json_object_get(leftover, "needed_by") != NULL) {
        return json_sprintf("%s %s is not in the files, but pipeline %s needs it for its vote: "
                            "first delete that pipeline or change its voters, and have that "
                            "approved; then apply the files again",
                            noun, name, cli_text(leftover, "needed_by"));
    }
    if (strcmp(noun, "link") == 0 && colon != NULL) { /* The option takes issuers, too. */
        snprintf(command, sizeof command, "user unlink %s --directory %.*s", colon + 1,
                 (int)(colon - name), name);
    } else if (form_kind_find(noun) == &form_kinds[KIND_BUCKET]) {
        snprintf(command, sizeof command, "%s delete", noun);
    } else {
        snprintf(command, sizeof command, "%s delete %s", noun, name);
    }
    return json_sprintf("%s %s is not in the files, and --prune does not remove it: add it there, "
                        "or run: caisson %s",
                        noun, name, command);
}

/* code: the result of reading the files. */
static int plan_files(struct applying *applying, int code)
{
    applying->warnings = json_array();
    if (code == CLI_OK) {
        code = config_check_files(&applying->files);
    }
    if (code == CLI_OK && applying->choice->prunes) {
        code = settle_pruning(applying);
    }
    code = code != CLI_OK ? code : post(applying, PATH, &applying->plan);
    if (code == CLI_OK) {
        json_t *waiting = in_new_words(json_object_get(applying->plan, "waiting"));

        applying->changes = in_new_words(json_object_get(applying->plan, "changes"));
        applying->leftovers = in_new_words(json_object_get(applying->plan, "leftovers"));
        (void)json_array_extend(applying->leftovers, waiting);
        json_decref(waiting);
    }
    if (code == CLI_OK && !cli_wants_data()) { /* The data says the same. */
        note_kept(applying->plan);
        note_spared(applying->plan);
    }
    return code;
}

static int make_plan(struct applying *applying)
{
    return plan_files(applying, config_files_read(applying->choice, &applying->files));
}

static void print_differences(const struct applying *applying)
{
    cli_difference_print(stdout, applying->changes);
    for (size_t i = 0; i < json_array_size(applying->leftovers); i++) {
        json_t *text = leftover_text(json_array_get(applying->leftovers, i));

        cli_line("! %s", json_string_value(text));
        json_decref(text);
    }
}

int config_diff(const struct cli_args *args, const struct config_choice *choice)
{
    struct applying applying = {args, choice};
    int code = make_plan(&applying);

    if (code == CLI_FAILED) { /* 1 means that there are differences. */
        code = applying.status == 401 ? CLI_BLOCKED : CLI_USAGE;
    } else if (code == CLI_OK) {
        code = json_array_size(applying.changes) + json_array_size(applying.leftovers) == 0
                   ? CLI_OK
                   : CLI_FAILED;
        if (cli_wants_data()) {
            cli_print_data(applying.plan);
        } else if (cli_is_quiet()) {
            documents_print_names(applying.changes);
            documents_print_names(applying.leftovers);
        } else if (code == CLI_OK) {
            cli_line(IS_CURRENT);
        } else {
            print_differences(&applying);
        }
    }
    applying_release(&applying);
    return code;
}

/* --- applying --------------------------------------------------------------------------------- */

/* A new refusal takes rights away, too. */
static bool adds_refusal(const json_t *changes)
{
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *after = json_object_get(json_array_get(changes, i), "after");

        if (json_array_size(json_object_get(after, "deny")) > 0 &&
            strcmp(cli_text(json_array_get(changes, i), "action"), "change") == 0) {
            return true;
        }
    }
    return false;
}

/* The server derives these members of a remote if the file omits them, so only the trial knows
 * whether they change. */
static void take_derived(json_t *change, const json_t *tried)
{
    static const char *const keys[] = {"preset", "serves"}, *const sides[] = {"before", "after"};

    for (size_t i = 0; i < 2; i++) {
        json_t *side = json_object_get(change, sides[i]);

        for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
            json_object_del(side, keys[k]);
            json_object_set(side, keys[k],
                            json_object_get(json_object_get(tried, sides[i]), keys[k]));
        }
    }
}

static bool changes_remote(const json_t *change)
{
    return strcmp(cli_text(change, "kind"), "remote") == 0 &&
           strcmp(cli_text(change, "action"), "change") == 0;
}

static void correct_remotes(const json_t *changes, const json_t *trial)
{
    json_t *tried, *change;
    size_t i, k;

    json_array_foreach(json_object_get(trial, "changes"), i, tried)
    {
        json_array_foreach(changes_remote(tried) ? changes : NULL, k, change)
        {
            if (changes_remote(change) &&
                strcmp(cli_text(change, "name"), cli_text(tried, "name")) == 0) {
                take_derived(change, tried);
            }
        }
    }
}

static void warn_of_votes(const json_t *trial, json_t *warnings)
{
    json_t *change;
    size_t i;

    json_array_foreach(json_object_get(json_object_get(trial, "waits"), "changes"), i, change)
    {
        json_array_append_new(
            warnings, json_sprintf("%s would wait for approval by the approvers of pipeline %s",
                                   cli_text(change, "what"), cli_text(change, "pipeline")));
    }
}

/* Let the server try the changes, and collect what they would do. */
static int try_plan(struct applying *applying, bool *destroys)
{
    const struct cli_args *args = applying->args;
    const json_t *settings = applying->files.settings;
    json_t *trial;
    int code;

    code = post(applying, DRY_RUN_PATH, &trial);
    if (code != CLI_OK) {
        return code;
    }
    (void)json_array_extend(applying->warnings, json_object_get(trial, "warnings"));
    correct_remotes(applying->changes, trial);
    warn_of_votes(args->is_dry_run ? trial : NULL, applying->warnings);
    *destroys =
        config_effects_on_tags(args->client, settings, applying->plan, applying->warnings) ||
        cli_difference_removes(applying->changes) || adds_refusal(applying->changes) ||
        json_is_true(json_object_get(trial, "destroys")) ||
        json_is_true(json_object_get(trial, "withdraws_receipts"));
    json_decref(trial);
    return CLI_OK;
}

/* Name the changes that only wait for approval, and return their number. */
static size_t report_waiting(const json_t *changes)
{
    json_t *change;
    size_t i, n = 0;

    (void)fflush(stdout);
    json_array_foreach(changes, i, change)
    {
        const char *message = json_member_string(json_object_get(change, "waits"), "message");

        if (message != NULL) {
            cli_note("%s %s: %s", cli_text(change, "kind"), cli_text(change, "name"), message);
            n++;
        }
    }
    return n;
}

static void print_data(const struct applying *applying, json_t *answer, json_t *changes)
{
    json_object_set(answer, "changes", changes);
    json_object_set(answer, "warnings", applying->warnings);
    cli_print_data(answer);
}

/* answer: the plan, if nothing was applied. */
static int report(const struct applying *applying, json_t *answer)
{
    json_t *changes = in_new_words(json_object_get(answer, "changes"));
    size_t n_waiting = report_waiting(changes), n = json_array_size(changes) - n_waiting;

    if (cli_wants_data()) {
        print_data(applying, answer, changes);
    } else if (cli_is_quiet()) {
        documents_print_names(changes);
    } else if (n + n_waiting == 0) {
        cli_line("%s", json_array_size(applying->leftovers) > 0 ? "There is nothing to apply."
                                                                : IS_CURRENT);
    } else if (applying->args->is_dry_run) {
        cli_line("This was a dry run: nothing was changed.");
    } else {
        cli_line("%zu change%s made.", n, cli_plural((int64_t)n));
    }
    json_decref(changes);
    return n_waiting > 0 ? CLI_WAITING : CLI_OK;
}

static int make_changes(struct applying *applying)
{
    const struct cli_args *args = applying->args;
    size_t n = json_array_size(applying->changes);
    json_t *answer = NULL;
    const json_t *notes = json_object_get(applying->plan, "patterns");
    bool destroys = false, asks;
    int code = n > 0 ? try_plan(applying, &destroys) : CLI_OK;

    if (code != CLI_OK) {
        return code;
    }
    config_effects_on_promotions(args->client, applying->files.settings, applying->plan,
                                 applying->warnings);
    for (size_t i = 0; i < json_array_size(applying->leftovers); i++) {
        json_array_append_new(applying->warnings,
                              leftover_text(json_array_get(applying->leftovers, i)));
    }
    asks = destroys && cli_asks(args);
    if (asks || (!cli_wants_data() && !cli_is_quiet())) {
        cli_difference_print(asks ? stderr : stdout, applying->changes);
    }
    for (size_t i = 0; i < json_array_size(notes); i++) {
        cli_print_pattern_note(json_array_get(notes, i));
    }
    cli_print_warnings(applying->warnings);
    if (n == 0 || args->is_dry_run) {
        return report(applying, applying->plan);
    }
    code = asks ? cli_confirm(args, n == 1 ? "Make this change?" : "Make these changes?") : CLI_OK;
    code = code != CLI_OK ? code : post(applying, PATH, &answer);
    code = code != CLI_OK ? code : report(applying, answer);
    json_decref(answer);
    return code;
}

int config_apply(const struct cli_args *args, const struct config_choice *choice)
{
    struct applying applying = {args, choice};
    int code = make_plan(&applying);

    code = code != CLI_OK ? code : make_changes(&applying);
    applying_release(&applying);
    return code;
}

static int check_one(const struct applying *applying, enum setting_verb verb, const char *noun,
                     const char *wanted)
{
    const struct form_kind *kind = form_kind_find(noun);
    const json_t *list = json_object_get(applying->files.settings, kind->list);
    const char *name = cli_text(json_array_get(list, 0), form_api_name(kind->fields));
    const char *path = applying->choice->paths.items[0];
    bool is_new = strcmp(cli_text(json_array_get(applying->changes, 0), "action"), "add") == 0;

    if (json_object_size(applying->files.settings) != 1 || json_array_size(list) != 1) {
        return cli_fail(CLI_USAGE,
                        "%s must have one %s and nothing else; to apply several documents, use "
                        "caisson apply -f",
                        path, noun);
    }
    if (wanted != NULL && strcmp(name, wanted) != 0) {
        return cli_fail(CLI_USAGE, "%s has the %s %s, not %s", path, noun, name, wanted);
    }
    if (verb == SETTING_CREATE && !is_new) {
        return cli_fail(CLI_CONFLICT,
                        "the %s %s already exists: to change it, use caisson %s update", noun, name,
                        noun);
    }
    if (verb == SETTING_UPDATE && is_new) {
        return cli_fail(CLI_FAILED, "there is no %s %s: to create it, use caisson %s create", noun,
                        name, noun);
    }
    return CLI_OK;
}

int config_apply_one(const struct cli_args *args, enum setting_verb verb, const char *noun,
                     const char *name, const char *path)
{
    const struct config_choice choice = {.paths = {{path}, 1}};
    struct applying applying = {args, &choice};
    int code = make_plan(&applying);

    code = code != CLI_OK ? code : check_one(&applying, verb, noun, name);
    code = code != CLI_OK ? code : make_changes(&applying);
    applying_release(&applying);
    return code;
}

int config_create(const struct cli_args *args, const char *noun, json_t *object_taken)
{
    const struct form_kind *kind = form_kind_find(noun);
    const char *name = cli_text(object_taken, form_api_name(kind->fields));
    const struct config_choice choice = {.paths = {{"the command"}, 1}};
    struct applying applying = {args, &choice};
    int code;

    applying.files.settings = json_pack("{s:[o]}", kind->list, object_taken);
    applying.files.places = json_pack("{s:{s:s}}", kind->list, name, choice.paths.items[0]);
    code = plan_files(&applying, CLI_OK);
    code = code != CLI_OK ? code : check_one(&applying, SETTING_CREATE, noun, name);
    code = code != CLI_OK ? code : make_changes(&applying);
    applying_release(&applying);
    return code;
}
