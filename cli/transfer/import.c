#include "cli/transfer/import.h"

#include "base/bytes.h"
#include "base/error.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/transfer/copy.h"
#include "cli/transfer/directory_source.h"
#include "cli/transfer/import_history.h"
#include "cli/transfer/layout.h"
#include "cli/transfer/names.h"
#include "cli/transfer/outcome.h"
#include "cli/transfer/pinned.h"
#include "cli/transfer/plan.h"
#include "cli/transfer/record.h"
#include "cli/transfer/registry_source.h"
#include "cli/transfer/release.h"
#include "cli/transfer/signing_key.h"
#include "cli/transfer/source.h"
#include "cli/transfer/target.h"
#include "store/catalog/name.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned ROUNDS_MAX = 5;
constexpr size_t PINNED_MAX = 64 << 20;

/* Tried in this order. */
static const source_open openers[] = {registry_source_open, layout_open, directory_source_open};

struct import {
    const struct cli_args *args;
    struct import_order order;
    struct names names;
    struct source *source;
    char *repository_url; /* NULL unless the location is the URL of one image. */
    char image[512];      /* That image: "team/app:1.4". */
};

/* "https://host/team/app" for "https://host/team/app:1.4" or "...@sha256:...", to be freed; NULL
 * for other locations. */
static char *repository_url_of(const char *location)
{
    const char *sign = strstr(location, "://");
    const char *path = sign != NULL ? strchr(sign + 3, '/') : NULL;
    const char *end = path != NULL ? strpbrk(path, ":@") : NULL;

    return end != NULL ? bytes_to_string(bytes_of(location, (size_t)(end - location))) : NULL;
}

static enum error open_source(struct import *import, struct reason *why)
{
    struct source_options from = import->order.from;
    enum error error = ERROR_UNSUPPORTED;

    from.location = import->repository_url != NULL ? import->repository_url : from.location;
    for (size_t i = 0; i < sizeof openers / sizeof openers[0] && error == ERROR_UNSUPPORTED; i++) {
        error = openers[i](&from, &import->source, why);
    }
    return error == ERROR_UNSUPPORTED
               ? fail(why, ERROR_INVALID,
                      "%.200s is neither the URL of a registry nor a registry's directory",
                      import->order.from.location)
               : error;
}

/* The time limit also applies to images whose tag a later import moves. */
static void remark_on_limit(struct plan *plan)
{
    const struct plan_repository *first = NULL;
    struct reason why;
    size_t n = 0;

    for (size_t i = plan->n; i-- > 0;) {
        if (plan->items[i].untagged_limit != NULL) {
            first = &plan->items[i];
            n++;
        }
    }
    if (first != NULL) {
        reason_set(&why,
                   "in %.150s%s, the cluster deletes an untagged image that nobody has pulled for "
                   "%s. To keep all digests, run caisson gc update --untagged forever "
                   "--repositories PATTERN",
                   first->target, n > 1 ? " and other repositories" : "", first->untagged_limit);
        plan_remark(plan, NULL, why.text, false);
    }
}

/* Say what the plan's images do not show. is_moving: the last round still found news. */
static void add_remarks(const struct import *import, struct plan *plan, bool is_moving)
{
    bool hides_untagged = false;

    for (size_t i = 0; i < plan->n; i++) {
        hides_untagged = hides_untagged || plan->items[i].hides_untagged;
    }
    if (hides_untagged && import->order.pinned == NULL) {
        plan_remark(plan, NULL,
                    "the source cannot list its untagged images, so they are skipped. If clients "
                    "pull by digest, list the digests with --pinned FILE, or import the directory "
                    "of a docker-registry, which has them all",
                    false);
    }
    if (is_moving) {
        plan_remark(plan, NULL,
                    "the source is still receiving pushes: make it read-only, and import again",
                    false);
    }
    remark_on_limit(plan);
    plan_check_found(plan);
}

/* Print the tags that stay unless they are replaced by force. Returns their number. */
static size_t print_kept(const struct plan *plan)
{
    size_t n = 0;

    for (size_t i = 0; i < plan->n; i++) {
        for (size_t k = 0; k < plan->items[i].n_tags; k++) {
            const struct plan_tag *tag = &plan->items[i].tags[k];
            char here[DIGEST_TEXT_MAX], there[DIGEST_TEXT_MAX];

            if (tag->state == PLAN_KEPT) {
                digest_format(&tag->here, here);
                digest_format(&tag->there, there);
                fprintf(stderr, "~ tag %s:%s: %.19s -> %.19s\n", plan->items[i].target, tag->name,
                        here, there);
                n++;
            }
        }
    }
    return n;
}

int import_confirm(const struct cli_args *args, const struct copy_options *options,
                   const struct names *names)
{
    struct copy_options trial = *options;
    struct copy_result result;
    struct reason why = {""};
    struct plan plan;
    enum error error;
    size_t n;

    if (!options->is_overwriting || !cli_asks(args)) {
        return CLI_OK;
    }
    trial.is_overwriting = false;
    target_pretend(trial.target, true);
    error = plan_imports(trial.source, names, &plan, &why);
    error = error != OK ? error : copy_plan(&trial, &plan, NULL, &result, &why);
    target_pretend(trial.target, false);
    n = error == OK ? print_kept(&plan) : 0;
    plan_release(&plan);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    return n == 0 ? CLI_OK
                  : cli_confirm(args, CLI_TEXT_OF("Replace %zu tag%s whose image the source lacks?",
                                                  n, cli_plural((int64_t)n)));
}

/* *total: of all rounds. *plan: of the last round, also after an error. */
static enum error run_rounds(struct import *import, const struct copy_options *options,
                             struct plan *plan, struct copy_result *total, struct reason *why)
{
    unsigned rounds = total->is_dry_run ? 1 : ROUNDS_MAX;
    struct copy_result result = {.n_copied = 1};
    enum error error = OK;

    for (unsigned i = 0; i < rounds && error == OK && result.n_copied > 0; i++) {
        struct plan next;

        error = plan_imports(import->source, &import->names, &next, why);
        if (error != OK) {
            break;
        }
        error = copy_plan(options, &next, i > 0 ? plan : NULL, &result, why);
        plan_release(plan);
        *plan = next;
        total->n_copied += result.n_copied;
        total->n_blobs += result.n_blobs;
        total->bytes += result.bytes;
    }
    if (error == OK) {
        add_remarks(import, plan, result.n_copied > 0 && !total->is_dry_run);
    }
    return error;
}

/* On stderr, because stdout may be JSON. */
static void print_adopted(const struct target *target)
{
    struct target_adoption adopted = target_adopted(target);

    if (!cli_is_quiet()) {
        cli_note("adopted %" PRIu64 " layer%s (%s); %" PRIu64 " could not be found in the bucket. "
                 "Digests are checked at the first pull, or by `caisson bucket verify --content`",
                 adopted.n, cli_plural((int64_t)adopted.n), CLI_SIZE(adopted.bytes),
                 adopted.n_absent);
    }
}

static int copy_all(struct import *import, const struct copy_options *options)
{
    const struct cli_client *client = import->args->client;
    struct copy_result total = {.is_dry_run = import->args->is_dry_run};
    struct plan plan = {};
    struct reason why = {""};
    enum error error;
    int code = CLI_OK;

    target_pretend(options->target, total.is_dry_run);
    error = run_rounds(import, options, &plan, &total, &why);
    if (error == OK) {
        release_finish(client, options->target, &plan);
    } else {
        release_abandon(&plan);
    }
    if (!total.is_dry_run) {
        record_transfer(client, "import", import->source->name, &plan);
    }
    if (plan.n > 0 || error == OK) {
        code = outcome_print(&plan, import->source->name, &total);
    }
    if (import->order.is_in_place && !total.is_dry_run) {
        print_adopted(options->target);
    }
    plan_release(&plan);
    if (error != OK) {
        code = cli_fail_with(error, &why);
        if (total.n_copied > 0 && !total.is_dry_run) {
            cli_note("run the same command again to continue");
        }
    }
    return code;
}

static int check_and_copy(struct import *import)
{
    struct copy_options options = {.source = import->source,
                                   .is_overwriting = import->order.is_overwriting,
                                   .is_release = import->order.is_release};
    struct reason why = {""};
    enum error error = target_open(import->args->client, &options.target, &why);
    int code;

    if (error == OK && import->order.is_in_place) {
        error = target_adopt_layers(options.target, &why);
    }
    if (error == OK && import->source->kind->check != NULL) {
        layout_trust_known(import->source, import->args->client);
        error = import->source->kind->check(import->source, &why);
    }
    if (error == OK) {
        options.history = import_history_open(import->source->name);
        code = import_confirm(import->args, &options, &import->names);
        code = code == CLI_OK ? copy_all(import, &options) : code;
        import_history_close(options.history);
    } else {
        code = cli_fail_with(error, &why);
    }
    target_close(options.target);
    return code;
}

/* Is it a URL such as "https://user:password@host"? Messages and results show the location. */
static bool has_login(const char *location)
{
    const char *sign = strstr(location, "://");

    return sign != NULL && memchr(sign + 3, '@', strcspn(sign + 3, "/")) != NULL;
}

static enum error read_names(struct import *import, struct reason *why)
{
    enum error error = names_read(&import->order.map, &import->order.only, import->order.into,
                                  &import->names, why);

    import->names.is_tagged_only = import->order.is_tagged_only;
    return error;
}

static int read_pinned(struct import *import)
{
    struct reason why = {""};
    struct buffer text;
    int code = cli_read_file(import->order.pinned, PINNED_MAX, &text);

    if (code == CLI_OK && pinned_parse(buffer_view(&text), &import->names.pinned, &why) != OK) {
        code = cli_fail(CLI_USAGE, "--pinned %s: %s", import->order.pinned, why.text);
    }
    buffer_release(&text);
    return code;
}

/* Only the source knows where its own URL ends, and the name of the repository begins. */
static enum error choose_image(struct import *import, struct reason *why)
{
    const char *repository = import->source->below;
    enum error error;

    if (import->order.only.n > 0 || repository == NULL ||
        !repository_name_is_valid(bytes_of_string(repository)) ||
        snprintf(import->image, sizeof import->image, "%s%s", repository,
                 import->order.from.location + strlen(import->repository_url)) >=
            (int)sizeof import->image) {
        return fail(why, ERROR_INVALID,
                    "the URL of one image must be https://HOST/REPOSITORY:TAG, and cannot be "
                    "combined with --repositories");
    }
    import->order.only = (struct cli_list){{import->image}, 1};
    error = read_names(import, why);
    import->names.repository = repository;
    return error;
}

/* With --trust, the source's own check demands a signed list. */
static bool is_unsigned_file(const struct import *import)
{
    return strstr(import->order.from.location, "://") == NULL && import->order.from.trust == NULL &&
           !layout_is_signed(import->source);
}

static int run_with_source(struct import *import)
{
    struct reason why = {""};
    int code;

    if (import->order.from.trust != NULL && import->source->kind->check == NULL) {
        return cli_fail(CLI_USAGE,
                        "--trust is for files and directories that `caisson image export` wrote");
    }
    if (import->repository_url != NULL && choose_image(import, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    code = import->order.pinned != NULL ? read_pinned(import) : CLI_OK;
    if (code == CLI_OK && is_unsigned_file(import) && !import->order.is_overwriting) {
        code = signing_key_check_unsigned(import->args->client, import->source->name);
    }
    if (code == CLI_OK) {
        code = check_and_copy(import);
    }
    pinned_release(&import->names.pinned);
    return code;
}

int import_check_source(const struct source_options *from)
{
    if ((from->user != NULL) != (from->password_file != NULL)) {
        return cli_fail(CLI_USAGE,
                        "--source-user and --source-password-file must be used together");
    }
    if (has_login(from->location)) {
        return cli_fail(CLI_USAGE,
                        "specify the credentials with --source-user and --source-password-file");
    }
    return CLI_OK;
}

static int run(struct import *import)
{
    struct reason why = {""};
    enum error error = read_names(import, &why);
    int code = error == OK ? import_check_source(&import->order.from)
                           : cli_fail(CLI_USAGE, "%s", why.text);

    if (code != CLI_OK) {
        return code;
    }
    error = open_source(import, &why);
    if (error != OK) {
        return error == ERROR_INVALID ? cli_fail(CLI_USAGE, "%s", why.text)
                                      : cli_fail_with(error, &why);
    }
    code = run_with_source(import);
    import->source->kind->close(import->source);
    return code;
}

int import_images(const struct cli_args *args, const struct import_order *order)
{
    struct import import = {
        .args = args, .order = *order, .repository_url = repository_url_of(order->from.location)};
    int code;

    (void)signal(SIGPIPE, SIG_IGN); /* libcurl reports connections that were cut. */
    code = run(&import);
    free(import.repository_url);
    return code;
}
