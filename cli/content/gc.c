/* `caisson gc`: the collection of unreferenced content, and how long it waits. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/doctor/gc_waiting.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "promotion/record/findings.h"
#include "promotion/retention/deletion.h"
#include "store/catalog/name.h"

#include <inttypes.h>
#include <stdio.h>
#include <uv.h>

#define PATH        "/api/v1/gc"
#define UNUSED_PATH PATH "/preview?untagged=unused"
constexpr unsigned NAMED_MAX = 10; /* The most images that are named outside a table. */
/* For --now. Removing an index, its images and their layers takes one release each. */
constexpr unsigned RELEASES_MAX = 6;
constexpr unsigned POLL_MS = 500;
constexpr unsigned STALL_MS = 3000;
constexpr uint64_t WAIT_MAX_MS = 5 * 60 * 1000;

static struct {
    const char *grace, *untagged, *glob;
    const char *audit, *tag_history, *promotions;
    bool is_forced, is_now, is_untagged;
} given;

/* --- untagged images -------------------------------------------------------------------------- */

/* "3 images (1.2 GiB)", in storage that lasts until the end of the enclosing block. */
#define AMOUNT(object) amount_format((char[CLI_URL_MAX]){""}, object)

static const char *amount_format(char text[CLI_URL_MAX], const json_t *object)
{
    int64_t n = json_member_int(object, "images", 0);

    return cli_path(text, "%" PRId64 " image%s (%s)", n, cli_plural(n),
                    CLI_SIZE((uint64_t)json_member_int(object, "bytes", 0)));
}

/* Append sentences about the member "untagged" of a preview. They
 * name at most named_max of the images that would be deleted. */
static void describe_untagged(const json_t *preview, size_t named_max, json_t *lines)
{
    const json_t *untagged = json_object_get(preview, "untagged");
    const json_t *due = json_object_get(untagged, "due"), *items = json_object_get(due, "items");
    uint64_t waits_ms = cli_time_of(json_object_get(untagged, "waits_until"));
    const char *at_least = json_is_true(json_object_get(untagged, "is_complete")) ? ""
                                                                                  : "at least ";
    int64_t n_left = json_member_int(due, "images", 0);

    if (untagged == NULL) {
        return;
    }
    json_array_append_new(lines, json_sprintf("untagged: %s%s, of which %s%s would be deleted",
                                              at_least, AMOUNT(untagged), at_least, AMOUNT(due)));
    for (size_t i = 0; i < json_array_size(items) && i < named_max; i++, n_left--) {
        const json_t *item = json_array_get(items, i);

        json_array_append_new(
            lines, json_sprintf("  %s@%s", cli_text(item, "repository"), cli_text(item, "digest")));
    }
    if (named_max > 0 && n_left > 0) {
        json_array_append_new(lines, json_sprintf("  and %" PRId64 " more", n_left));
    }
    if (waits_ms != 0) {
        json_array_append_new(lines, json_sprintf("the cluster was restored from a backup, so no "
                                                  "image is deleted before %s",
                                                  CLI_TIME(waits_ms)));
    }
}

static void print_untagged(const json_t *preview, size_t named_max)
{
    json_t *lines = json_array();

    describe_untagged(preview, named_max, lines);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        cli_line("%s", json_string_value(json_array_get(lines, i)));
    }
    json_decref(lines);
}

/* --- run -------------------------------------------------------------------------------------- */

static void print_due(FILE *to, const char *label, const json_t *due)
{
    int64_t blobs = json_member_int(due, "blobs", 0);
    int64_t manifests = json_member_int(due, "manifests", 0);

    fprintf(to, "%s: %" PRId64 " blob%s (%s), %" PRId64 " untagged manifest%s%s\n", label, blobs,
            cli_plural(blobs), CLI_SIZE((uint64_t)json_member_int(due, "bytes", 0)), manifests,
            cli_plural(manifests),
            json_is_true(json_object_get(due, "is_complete")) ? "" : ", and more");
}

static void print_preview(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"WHAT", "what"},
        {"REPOSITORY", "repository", .absent = "(none)"},
        {"SIZE", "size", cli_cell_size},
        {"DIGEST", "digest"},
        {},
    };
    const json_t *items = json_object_get(body, "items");

    if (json_array_size(items) > 0) {
        cli_table_list(cli_is_quiet() ? &columns[3] : columns, items);
    }
    if (!cli_is_quiet()) {
        print_untagged(body, 0);
        print_due(stdout, "Would remove", body);
        gc_waiting_print(body);
    }
}

static void print_started(const json_t *body)
{
    const char *starts_in = json_member_string(body, "starts_in");

    if (cli_wants_data()) {
        cli_print_data(body);
    }
    if (cli_wants_data() || cli_is_quiet()) {
        return;
    }
    if (starts_in != NULL) {
        cli_line("The leader has just started, or a clock was changed. Garbage collection starts "
                 "when the leader can be sure that leases have expired, in %s. `caisson gc run "
                 "--now` removes deleted images at once.",
                 starts_in);
    }
    print_due(stdout, "To remove", json_object_get(body, "due"));
    gc_waiting_print(json_object_get(body, "due"));
}

static int ask(const struct cli_args *args)
{
    json_t *due;
    int code =
        cli_fetch(args->client, &(struct cli_call){.method = "GET", .path = PATH "/preview"}, &due);

    if (code == CLI_OK && (json_array_size(json_object_get(due, "items")) > 0 ||
                           !json_is_true(json_object_get(due, "is_complete")))) {
        print_due(stderr, "Would remove", due);
        code = cli_confirm(args, "Remove them permanently?");
    }
    json_decref(due);
    return code;
}

/* Start a collection. The caller owns *out, the leader's state; errors as for cli_fetch(). The
 * answer to the start examines only part of a large registry. */
static int start(const struct cli_args *args, json_t **out)
{
    int code = cli_fetch(args->client, &(struct cli_call){.method = "POST", .path = PATH}, out);
    const json_t *waiting = json_object_get(json_object_get(*out, "due"), "waiting");

    if (!json_is_false(json_object_get(waiting, "is_complete"))) {
        return code;
    }
    json_decref(*out);
    return cli_fetch(args->client, &(struct cli_call){.method = "GET", .path = PATH}, out);
}

/* --- run --now -------------------------------------------------------------------------------- */

static json_int_t count_items(const json_t *counts)
{
    return json_member_int(counts, "manifests", 0) + json_member_int(counts, "links", 0) +
           json_member_int(counts, "blobs", 0);
}

static bool is_nothing_due(const json_t *due)
{
    return count_items(due) == 0 && json_is_true(json_object_get(due, "is_complete"));
}

/* Run the collection until nothing is due, or it makes no progress. The caller owns *last, the
 * leader's last answer, also after a failure. */
static int collect_due(const struct cli_args *args, uint64_t began_ms, json_t **last)
{
    uint64_t progress_ms = clock_monotonic_ms();
    json_int_t n_collected = -1;

    for (;;) {
        const json_t *due;
        int code;

        json_decref(*last);
        code = start(args, last);
        due = json_object_get(*last, "due");
        if (count_items(json_object_get(*last, "collected")) != n_collected) {
            n_collected = count_items(json_object_get(*last, "collected"));
            progress_ms = clock_monotonic_ms();
        }
        if (code != CLI_OK || clock_monotonic_ms() - progress_ms >= STALL_MS ||
            clock_monotonic_ms() - began_ms >= WAIT_MAX_MS || is_nothing_due(due)) {
            return code;
        }
        progress_wait(began_ms, "removing %s",
                      CLI_SIZE((uint64_t)json_member_int(due, "bytes", 0)));
        uv_sleep(POLL_MS);
    }
}

/* Raises *n_unknown to the number of nodes that could not tell what running pushes need. Errors as
 * for cli_fetch(). */
static int release_once(const struct cli_args *args, int64_t *n_unknown)
{
    json_t *answer = NULL;
    int code = cli_fetch(args->client,
                         &(struct cli_call){.method = "POST", .path = PATH "/release"}, &answer);
    int64_t n = json_member_int(answer, "unknown_nodes", 0);

    *n_unknown = n > *n_unknown ? n : *n_unknown;
    json_decref(answer);
    return code;
}

/* What the removal of an image leaves behind begins a wait of its own, so release repeatedly. The
 * caller owns *last, as above. */
static int release_all(const struct cli_args *args, json_t **last)
{
    uint64_t began_ms = clock_monotonic_ms();
    int64_t n_unknown = 0;
    int code = CLI_WAITING;

    for (unsigned i = 0; i < RELEASES_MAX && code == CLI_WAITING; i++) {
        const json_t *due;

        code = release_once(args, &n_unknown);
        code = code != CLI_OK ? code : collect_due(args, began_ms, last);
        due = json_object_get(*last, "due");
        if (code == CLI_OK && (!is_nothing_due(due) || gc_waiting_releasable(due) > 0)) {
            code = CLI_WAITING;
        }
    }
    progress_wait_end();
    if (n_unknown > 0) {
        cli_note("%" PRId64
                 " node%s could not name all layers that running pushes reuse, because of "
                 "an outage, a recent start or too many requests. If a push fails with "
                 "MANIFEST_BLOB_UNKNOWN, repeat it.",
                 n_unknown, cli_plural(n_unknown));
    }
    return code;
}

/* The caller owns *out; errors as for cli_fetch(). */
static int get(const struct cli_args *args, const char *path, json_t **out)
{
    return cli_fetch(args->client, &(struct cli_call){.method = "GET", .path = path}, out);
}

/* Delete the images that a preview lists as unused, and add their number to *n_deleted. The server
 * checks each one again. */
static int delete_listed(const struct cli_args *args, const json_t *preview, uint64_t began_ms,
                         json_int_t *n_deleted)
{
    const json_t *due = json_object_get(json_object_get(preview, "untagged"), "due");
    const json_t *items = json_object_get(due, "items");
    int code = CLI_OK;

    for (size_t i = 0; i < json_array_size(items) && code == CLI_OK; i++) {
        const json_t *item = json_array_get(items, i);
        json_t *answer;

        progress_wait(began_ms, "deleting untagged images");
        code =
            cli_fetch(args->client,
                      &(struct cli_call){
                          .method = "DELETE",
                          .path = CLI_PATH("/api/v1/repositories/%s/images?digest=%s&only=unused",
                                           cli_text(item, "repository"), cli_text(item, "digest"))},
                      &answer);
        *n_deleted += json_member_int(answer, "manifests", 0);
        json_decref(answer);
    }
    return code;
}

/* A list has a limited length, and deleting an index leaves its images, so repeat. */
static int delete_unused(const struct cli_args *args, json_int_t *n_deleted)
{
    uint64_t began_ms = clock_monotonic_ms();
    json_int_t n_before = -1;
    int code = CLI_OK;

    /* Meanwhile the nodes report their latest pulls, and pushes that have moved a tag finish. */
    while (clock_monotonic_ms() - began_ms <= DELETION_SETTLE_MS) {
        progress_wait(began_ms, "waiting for running pushes and pulls");
        uv_sleep(POLL_MS);
    }
    while (code == CLI_OK && *n_deleted > n_before) {
        json_t *preview;

        n_before = *n_deleted;
        code = get(args, UNUSED_PATH, &preview);
        code = code != CLI_OK ? code : delete_listed(args, preview, began_ms, n_deleted);
        json_decref(preview);
    }
    progress_wait_end();
    return code;
}

/* Show what would be removed, and ask unless this is a dry run. */
static int preview_now(const struct cli_args *args)
{
    FILE *to = args->is_dry_run ? stdout : stderr;
    json_t *preview, *lines = json_array();
    int code = get(args, given.is_untagged ? UNUSED_PATH : PATH "/preview", &preview);

    if (code == CLI_OK && args->is_dry_run && cli_wants_data()) {
        cli_print_data(preview);
    } else if (code == CLI_OK) {
        describe_untagged(given.is_untagged ? preview : NULL, NAMED_MAX, lines);
        for (size_t i = 0; i < json_array_size(lines); i++) {
            fprintf(to, "%s\n", json_string_value(json_array_get(lines, i)));
        }
        print_due(to, "Would remove", preview);
        fprintf(to, "Would also remove %s of deleted images, which can still be restored.\n",
                CLI_SIZE((uint64_t)gc_waiting_releasable(preview)));
    }
    json_decref(lines);
    json_decref(preview);
    return code != CLI_OK ? code : cli_confirm(args, "Remove them permanently?");
}

static json_int_t collected_bytes(const json_t *state)
{
    return json_member_int(json_object_get(state, "collected"), "bytes", 0);
}

/* before: the leader's state at the start. A new leader counts from zero again. */
static int print_freed(const struct cli_args *args, const json_t *before, json_int_t n_deleted)
{
    json_t *after, *unused = NULL;
    int code = get(args, PATH, &after);
    json_int_t bytes = collected_bytes(after) - collected_bytes(before);

    code = code != CLI_OK || !given.is_untagged ? code : get(args, UNUSED_PATH, &unused);
    if (code == CLI_OK && given.is_untagged) {
        cli_line("Deleted %lld untagged manifest%s.", (long long)n_deleted, cli_plural(n_deleted));
    }
    if (code == CLI_OK && bytes < 0) {
        cli_line("The leader has changed, so the freed space is unknown. No setting was changed.");
    } else if (code == CLI_OK && bytes == 0) {
        cli_line("No space was freed. No setting was changed.");
    } else if (code == CLI_OK) {
        cli_line("Freed %s. No setting was changed.", CLI_SIZE((uint64_t)bytes));
    }
    if (unused != NULL) {
        gc_waiting_print_spared(unused);
    } else {
        gc_waiting_print(json_object_get(after, "due"));
    }
    json_decref(unused);
    json_decref(after);
    return code;
}

static int run_now(const struct cli_args *args)
{
    int code = args->is_dry_run || cli_asks(args) ? preview_now(args) : CLI_OK;
    json_t *before = NULL, *last = NULL;
    json_int_t n_deleted = 0;

    if (code != CLI_OK || args->is_dry_run) {
        return code;
    }
    code = get(args, PATH, &before);
    if (code == CLI_OK && given.is_untagged) {
        const json_t *waiting = json_object_get(json_object_get(before, "due"), "waiting");

        /* A node before 0.10 would ignore the condition of a deletion. */
        code = json_is_true(json_object_get(waiting, "can_release"))
                   ? delete_unused(args, &n_deleted)
                   : cli_fail(CLI_FAILED, "--untagged works only after all nodes are upgraded");
    }
    code = code != CLI_OK ? code : release_all(args, &last);
    if (code == CLI_OK && !cli_wants_data() && !cli_is_quiet()) {
        code = print_freed(args, before, n_deleted);
    } else if (last != NULL) {
        print_started(last);
    }
    json_decref(last);
    json_decref(before);
    return code;
}

static int run_run(const struct cli_args *args)
{
    json_t *body = NULL;
    int code;

    if (given.is_now) {
        return run_now(args);
    }
    if (given.is_untagged) {
        return cli_fail(CLI_USAGE, "--untagged requires --now");
    }
    if (args->is_dry_run) {
        return cli_get(args->client, PATH "/preview", print_preview);
    }
    code = cli_asks(args) ? ask(args) : CLI_OK;
    code = code != CLI_OK ? code : start(args, &body);
    if (code == CLI_OK) {
        print_started(body);
        code = json_member_string(body, "starts_in") != NULL ? CLI_WAITING : CLI_OK;
    }
    json_decref(body);
    return code;
}

/* --- why -------------------------------------------------------------------------------------- */

static void print_keeper(const json_t *row)
{
    uint64_t end_ms = cli_time_of(json_object_get(row, "until"));
    const json_t *name;
    size_t i;

    printf("%s, as a %s: kept by %s", cli_text_or(row, "repository", "?"),
           cli_text_or(row, "as", "?"), cli_text_or(row, "kept_by", "nothing"));
    json_array_foreach(json_object_get(row, "names"), i, name)
    {
        printf("%s%s", i == 0 ? ": " : ", ", json_is_string(name) ? json_string_value(name) : "?");
    }
    if (json_member_string(row, "why") != NULL) {
        printf(" (%s)", cli_text(row, "why"));
    }
    if (end_ms != 0) {
        printf("%s %s", json_member_string(row, "kept_by") != NULL ? ", until" : " since",
               CLI_TIME(end_ms));
    }
    printf("\n");
}

static void print_scan_keepers(const json_t *body)
{
    constexpr unsigned n_days = FINDING_KEPT_MS / (24 * 3600 * 1000);
    const json_t *row;
    size_t i;

    json_array_foreach(json_object_get(body, "scans"), i, row)
    {
        if (json_is_string(json_object_get(row, "scanner"))) {
            cli_line("  the result of %s for %s@%s", cli_text(row, "scanner"),
                     cli_text(row, "repository"), cli_text(row, "digest"));
        } else {
            cli_line("  a report that was attached to %s, until %u days after its last "
                     "verification, even if the image is deleted",
                     cli_text(row, "digest"), n_days);
        }
    }
    json_array_foreach(json_object_get(body, "receipts"), i, row)
    {
        cli_line("  the receipt of promotion %s, for %s@%s", cli_text(row, "promotion"),
                 cli_text(row, "repository"), cli_text(row, "digest"));
    }
}

static void print_why(const json_t *body)
{
    const json_t *list = json_object_get(body, "repositories");
    uint64_t until_ms = cli_time_of(json_object_get(body, "lease_until"));
    uint64_t undo_ms = cli_time_of(json_object_get(body, "undo_until"));

    if (cli_is_quiet()) {
        cli_line("%s", cli_text(body, "digest"));
        return;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        print_keeper(json_array_get(list, i));
    }
    if (json_is_true(json_object_get(body, "is_package_list"))) {
        cli_line("It contains the findings or packages of a scanned image. It is kept as long as "
                 "that scan result, or the receipt of a promotion that relied on it.");
        print_scan_keepers(body);
    }
    if (json_is_true(json_object_get(body, "is_deleted_evidence"))) {
        cli_line("It belongs to an attachment that was deleted in a pipeline. It is kept as long "
                 "as the image that it was attached to, because it may be a failed result.");
    }
    if (undo_ms != 0) {
        cli_line("It is kept until at least %s, so that a deletion can be undone.",
                 CLI_TIME(undo_ms));
    }
    if (until_ms != 0) {
        cli_line("The content itself has a lease until %s.", CLI_TIME(until_ms));
    }
    if (json_is_false(json_object_get(body, "is_complete"))) {
        cli_line("The search was incomplete, so more references may keep it.");
    } else if (!json_is_true(json_object_get(body, "is_kept"))) {
        cli_line("Nothing refers to it, so the next garbage collection removes it.");
    }
}

static int run_why(const struct cli_args *args)
{
    struct cli_image image;
    int code = cli_image_read(args->client, args->items[0], &image);

    return code != CLI_OK
               ? code
               : cli_get(args->client, CLI_PATH(PATH "/why/%s", image.digest), print_why);
}

/* --- forget ----------------------------------------------------------------------------------- */

static int run_forget(const struct cli_args *args)
{
    const char *text = args->items[0];
    struct digest digest;

    if (digest_parse(bytes_of_string(text), &digest) != OK) {
        return cli_fail(
            CLI_USAGE,
            "specify the full digest of the lost findings, as shown by `caisson cluster status`");
    }
    return cli_change(
        args,
        &(struct cli_change){
            .call = {.method = "DELETE", .path = CLI_PATH("/api/v1/lost/blobs/%s", text)},
            .name = text,
            .question =
                "Accept the loss? `caisson backup repair` will no longer restore these findings.",
            .done = CLI_TEXT_OF("Accepted the loss of %s.", text)});
}

/* --- settings --------------------------------------------------------------------------------- */

static void print_settings(const json_t *body)
{
    const json_t *settings = json_object_get(body, "settings");
    const json_t *history = json_object_get(settings, "history");
    json_t *list = json_object_get(settings, "untagged"), *row;
    size_t i;

    cli_line("grace period (--lease): %s", cli_text_or(settings, "lease", "?"));
    json_array_foreach(list, i, row)
    {
        cli_line("untagged manifests of %s: %s", cli_text_or(row, "repositories", "all others"),
                 cli_text_or(row, "untagged", "?"));
    }
    if (json_array_size(list) == 0) {
        cli_line("untagged manifests: forever");
    }
    if (json_member_string(settings, "undo") != NULL) {
        cli_line("deletions can be undone for: %s", cli_text(settings, "undo"));
    }
    cli_line("audit trail: %s", cli_text_or(history, "audit", "forever"));
    cli_line("history of tags: %s", cli_text_or(history, "tag_history", "forever"));
    cli_line("closed promotions: %s", cli_text_or(history, "promotions", "forever"));
    print_untagged(json_object_get(body, "due"), NAMED_MAX);
    gc_waiting_print(json_object_get(body, "due"));
}

static int find(const struct cli_client *client, const char *name, json_t **out, uint64_t *seen)
{
    (void)name;
    *seen = 0; /* The server keeps what a request leaves out. */
    return cli_fetch(client, &(struct cli_call){.method = "GET", .path = PATH}, out);
}

static const struct edit_member members[] = {
    {"lease", "lease", &given.grace, .is_fixed = true},
    {"untagged", "untagged", &given.untagged},
    {"repositories", "repositories", &given.glob, .is_fixed = true},
    {"audit", "audit", &given.audit, .is_fixed = true},
    {"tag-history", "tag_history", &given.tag_history, .is_fixed = true},
    {"promotions", "promotions", &given.promotions, .is_fixed = true},
    {},
};

/* --unset untagged is a request of its own. */
static int prepare_unset(struct setting_call *call)
{
    struct cli_call *request = &call->change.call;

    if (json_object_size(request->body) > (given.glob != NULL ? 1u : 0u) ||
        (given.glob != NULL && !cli_is_plain(given.glob, "*/", NAME_MAX_SIZE))) {
        return cli_fail(CLI_USAGE, "--unset untagged requires --repositories with a pattern, and "
                                   "accepts no other options");
    }
    json_decref(request->body);
    *request = (struct cli_call){.method = "DELETE",
                                 .path = cli_path(call->path, PATH "/settings?repositories=%s",
                                                  given.glob != NULL ? given.glob : "")};
    return CLI_OK;
}

/* Before a dry run or a question: say which images the new time limit would delete. */
static int preview_untagged(struct setting_call *call)
{
    const char *time = edit_unset.n > 0 ? "unset" : given.untagged;
    const char *glob = given.glob != NULL ? given.glob : "";
    const json_t *due;
    json_t *preview;
    int code;

    /* The change itself reports a value that is not valid. */
    if (time == NULL || (!call->args->is_dry_run && !cli_asks(call->args)) ||
        !cli_is_plain(time, "", NAME_MAX_SIZE) ||
        (glob[0] != '\0' && !cli_is_plain(glob, "*/", NAME_MAX_SIZE))) {
        return CLI_OK;
    }
    code = cli_fetch(call->args->client,
                     &(struct cli_call){
                         .method = "GET",
                         .path = CLI_PATH(PATH "/preview?untagged=%s&repositories=%s", time, glob)},
                     &preview);
    due = json_object_get(json_object_get(preview, "untagged"), "due");
    if (code == CLI_OK && due != NULL &&
        (call->args->is_dry_run || json_member_int(due, "images", 0) > 0)) {
        call->change.warnings = json_array();
        describe_untagged(preview, NAMED_MAX, call->change.warnings);
    }
    json_decref(preview);
    return code;
}

static int prepare(struct setting_call *call)
{
    int code = edit_apply(call, members);

    call->change.call.path = PATH "/settings";
    code = code != CLI_OK ? code : preview_untagged(call);
    if (code == CLI_OK && edit_unset.n > 0) {
        return prepare_unset(call);
    }
    cli_add_force(call->change.call.body, given.is_forced);
    return code;
}

static const struct cli_setting gc = {"gc", PATH, .find = find, .prepare = prepare,
                                      .print = print_settings};

static const struct cli_option update_options[] = {
    CLI_DURATION_OPTION("--lease", given.grace),
    CLI_DURATION_OPTION("--untagged", given.untagged),
    CLI_OPTION("--repositories", given.glob),
    CLI_OPTION("--force", given.is_forced),
    CLI_DURATION_OPTION("--audit", given.audit),
    CLI_DURATION_OPTION("--tag-history", given.tag_history),
    CLI_DURATION_OPTION("--promotions", given.promotions),
    EDIT_UNSET_OPTION,
    {}};

static const char update_usage[] =
    "Usage: caisson gc update [OPTIONS]\n"
    "\n"
    "  --lease DURATION         how long content without a manifest is kept after it\n"
    "                           was pushed, mounted or requested, or after its push\n"
    "                           stopped sending; default: 1h\n"
    "  --untagged DURATION      how long untagged images are kept after their last\n"
    "                           pull, at least as long as --lease; default: forever\n"
    "  --repositories PATTERN   apply --untagged only to these repositories; the\n"
    "                           most specific pattern applies\n"
    "  --unset NAME             use --unset untagged to remove the setting for\n"
    "                           --repositories\n"
    "  --force                  accept --lease or --untagged below 10m, although\n"
    "                           pushes may then fail\n"
    "  --audit DURATION         how long audit trail entries are kept\n"
    "  --tag-history DURATION   how long tag history is kept for deleted images\n"
    "  --promotions DURATION    how long finished promotions are kept if their images\n"
    "                           were deleted\n"
    "\n"
    "--audit, --tag-history and --promotions accept 30d or more, or forever (the\n"
    "default). Older records are deleted permanently. Set --lease and --untagged each\n"
    "in a separate command, without these options.\n"
    "\n"
    "Examples:\n"
    "  caisson gc update --untagged 14d --repositories 'dev/**'\n"
    "  caisson gc update --audit 730d --tag-history 365d --promotions 365d\n";

static const struct cli_option run_options[] = {
    CLI_OPTION("--now", given.is_now), CLI_OPTION("--untagged", given.is_untagged), {}};

const struct cli_command cli_gc_commands[] = {
    {"gc show", "show the settings, and how much is untagged",
     "Usage: caisson gc show\n\nExample:\n  caisson gc show\n",
     CLI_SETTING_SHOW(gc, CLI_NONE("gc show"))},
    {"gc update", "change how long unused data and history are kept", update_usage,
     CLI_SETTING(update, gc, CLI_NONE("gc update"), update_options)},
    {"gc run", "run garbage collection now",
     "Usage: caisson gc run [--now [--untagged]]\n"
     "\n"
     "  --now        also remove deleted images before their seven days are over, and\n"
     "               wait until they are gone; they cannot be restored afterwards\n"
     "  --untagged   with --now: first delete the untagged images that no lease,\n"
     "               index, recent pull or running push needs\n"
     "\n"
     "Runs garbage collection now, instead of waiting for the leader's next automatic\n"
     "run. Content that has a tag, a manifest or a lease is kept. The command shows\n"
     "how much unused content still waits, until when, and how to remove it sooner.\n"
     "A dry run lists what would be removed.\n"
     "\n"
     "Example:\n  caisson gc run --dry-run\n",
     CLI_ACTION(run_run, CLI_NONE("gc"), run_options, .changes = true)},
    {"gc why", "show why a blob or an image is kept, and until when",
     "Usage: caisson gc why IMAGE\n"
     "\n"
     "Shows which repositories have the content, what refers to it (tags, manifests\n"
     "and leases), and how long it is kept. For a blob, specify the full digest.\n"
     "\n"
     "Example:\n  caisson gc why dev/web:1.0\n",
     CLI_ACTION(run_why, {1, 1, "specify one image or digest, such as dev/web:1.0 or sha256:..."})},
    {"gc forget", "accept the loss of a receipt's scan findings",
     "Usage: caisson gc forget DIGEST\n"
     "\n"
     "Use this command for lost scan findings that neither a new scan nor a backup can\n"
     "restore. The cluster stops reporting them as lost, and backups succeed without\n"
     "them. The receipts are not changed. To accept the loss of a layer, delete its\n"
     "images instead.\n"
     "\n"
     "Example:\n"
     "  caisson gc forget \\\n"
     "    sha256:41867d143ccdfe89f32935d164b3fb04ea01afa7a71f17c5be4f777cb7968cbc\n",
     CLI_ACTION(run_forget, {1, 1, "specify one digest, such as sha256:..."}, .changes = true)},
    {},
};
