#include "cli/backup/images.h"

#include "base/assert.h"
#include "base/digest_set.h"
#include "base/memory.h"
#include "cli/backup/backup_source.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/bucket_check.h"
#include "cli/backup/choice.h"
#include "cli/backup/disk_check.h"
#include "cli/backup/restore_point.h"
#include "cli/cli.h"
#include "cli/progress.h"
#include "cli/report.h"
#include "cli/transfer/copy.h"
#include "cli/transfer/image_copy.h"
#include "cli/transfer/import.h"
#include "cli/transfer/names.h"
#include "cli/transfer/outcome.h"
#include "cli/transfer/plan.h"
#include "cli/transfer/record.h"
#include "cli/transfer/release.h"
#include "cli/transfer/target.h"
#include "cli/transfer/thread_pool.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/table.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct job {
    const struct cli_args *args;
    const struct import_order *order;
    struct names names;
};

static size_t count_images(const struct plan *plan)
{
    size_t n = 0;

    for (size_t i = 0; i < plan->n; i++) {
        n += plan->items[i].n_tags + plan->items[i].n_untagged;
    }
    return n;
}

/* --- content that the cluster has lost -------------------------------------------------------- */

struct repair_result {
    uint64_t n;              /* Blobs and manifests that came back. */
    _Atomic size_t n_failed; /* Images whose content could not be restored; stderr says why. */
};

struct repair {
    struct thread_pool *pool;
    struct image_copier *copier;
    struct repair_result *result;
    const struct plan_repository *repository; /* The one whose tags are being listed. */
    struct digest_set listed;                 /* Its images so far. */
};

struct repair_job {
    struct thread_pool_job job;
    struct repair *repair;
    struct image_order order;
    char tag[TAG_MAX_SIZE + 1];
};

static void run_repair(struct thread_pool_job *job)
{
    struct repair_job *self = container_of(job, struct repair_job, job);
    struct repair *repair = self->repair;

    if (image_copier_status(repair->copier, NULL) == OK) {
        struct reason why = {""};
        enum error error = image_copy_repair(repair->copier, &self->order, &why);

        image_copier_count(repair->copier, error, &why);
        if (error != OK) {
            cli_note("%s:%s could not be checked or repaired: %s", self->order.target, self->tag,
                     why.text);
            repair->result->n_failed++;
        }
    }
    free(self);
}

static bool add_repair(void *data, const struct source_image *image)
{
    struct repair *repair = data;

    if (image->tag != NULL && digest_set_add(&repair->listed, &image->digest)) {
        struct repair_job *job = memory_alloc(sizeof *job);

        *job = (struct repair_job){.job.run = run_repair,
                                   .repair = repair,
                                   .order = {.source = repair->repository->source,
                                             .target = repair->repository->target,
                                             .digest = image->digest}};
        snprintf(job->tag, sizeof job->tag, "%s", image->tag);
        thread_pool_add(repair->pool, THREAD_POOL_IMAGE, &job->job, NULL);
    }
    return true;
}

/* Repair the tagged images of the plan that the cluster has. copy_plan() copies the others. */
static enum error repair_images(struct source *source, struct target *target,
                                const struct plan *plan, struct repair_result *out,
                                struct reason *why)
{
    struct repair repair = {.pool = thread_pool_new(), .result = out};
    struct progress progress;
    enum error error = OK;
    uint64_t bytes;

    progress_begin(&progress, "Checking", 0);
    repair.copier = image_copier_new(source, target, repair.pool, &progress);
    for (size_t i = 0; i < plan->n && error == OK; i++) {
        repair.repository = &plan->items[i];
        error = source->kind->images(source, repair.repository->source, add_repair, &repair, why);
        digest_set_release(&repair.listed);
    }
    thread_pool_run(repair.pool, IMAGE_COPY_THREADS);
    thread_pool_free(repair.pool);
    progress_end(&progress);
    image_copier_sent(repair.copier, &out->n, &bytes);
    error = error != OK ? error : image_copier_status(repair.copier, why);
    image_copier_free(repair.copier);
    return error;
}

/* Printed on stderr, because stdout may be JSON. */
static int report_repaired(const struct repair_result *repaired, bool is_dry_run, int code)
{
    if (repaired->n > 0) {
        cli_note("the cluster had lost content, and %s it again: %zu blob%s",
                 is_dry_run ? "would have" : "has", (size_t)repaired->n,
                 cli_plural((int64_t)repaired->n));
    }
    return repaired->n_failed > 0 ? CLI_FAILED : code;
}

/* --- copying ---------------------------------------------------------------------------------- */

static int copy_images(const struct job *job, const struct copy_options *options)
{
    struct source *source = options->source;
    struct target *target = options->target;
    struct copy_result result = {};
    struct repair_result repaired = {};
    struct reason why = {""};
    struct plan plan = {};
    enum error error = plan_imports(source, &job->names, &plan, &why);
    int code = CLI_OK;

    target_pretend(target, job->args->is_dry_run);
    if (error == OK) {
        error = repair_images(source, target, &plan, &repaired, &why);
    }
    if (error == OK) {
        error = copy_plan(options, &plan, NULL, &result, &why);
    }
    if (error == OK ? count_images(&plan) == 0 : error == ERROR_NOT_FOUND && plan.n == 0) {
        error = fail(&why, ERROR_NOT_FOUND, "backup %s has no tag in %s", source->name,
                     job->order->only.items[0]);
    }
    if (error == OK) {
        release_finish(job->args->client, target, &plan);
    }
    if (!job->args->is_dry_run) {
        record_transfer(job->args->client, "restore", source->name, &plan);
    }
    if (error == OK) {
        code = outcome_print(&plan, source->name, &result);
        code = report_repaired(&repaired, job->args->is_dry_run, code);
    }
    plan_release(&plan);
    return error == OK ? code : cli_fail_with(error, &why);
}

static bool had_bucket(struct catalog *catalog)
{
    struct catalog_txn txn;
    bool has_bucket;

    catalog_read(catalog, &txn);
    has_bucket = catalog_has_bucket(&txn);
    catalog_read_end(&txn);
    return has_bucket;
}

/* Without the check, an image whose cold layers are gone would count as the same. */
static int check_and_copy(const struct job *job, const struct copy_options *options,
                          struct catalog *backup)
{
    enum bucket_check check = backup_check_bucket(job->args->client, false);
    int code;

    /* The copy asks for each blob itself, so a node that is down need not make it fail. */
    if (check != BUCKET_CHECK_DENIED) {
        (void)backup_check_disks(job->args->client);
        target_allow_repairs(options->target);
    }
    code = copy_images(job, options);
    if (check == BUCKET_CHECK_DENIED && had_bucket(backup)) {
        cli_note("layers that are only in the cluster's bucket were not checked: an administrator "
                 "can do that with `caisson backup repair`");
    }
    return code == CLI_OK && check == BUCKET_CHECK_FAILED ? backup_fail_unchecked() : code;
}

static int copy_from(const struct job *job, const char *backup, const char *tag)
{
    struct copy_options options = {.is_overwriting = job->order->is_overwriting,
                                   .is_release = job->order->is_release};
    struct restore_point_state state = {.catalog = NULL};
    char name[RESTORE_POINT_NAME_MAX];
    struct backup_store *store = NULL;
    struct reason why = {""};
    enum error error = backup_store_open(job->order->from.location, &store, &why);
    int code;

    error = error != OK ? error : choice_find(store, backup, name, &why);
    error = error != OK ? error : restore_point_state_open_named(store, name, &state, &why);
    error = error != OK ? error : target_open(job->args->client, &options.target, &why);
    if (error == OK) {
        options.source = backup_source_new(store, state.catalog, name, tag);
        code = import_confirm(job->args, &options, &job->names);
        code = code == CLI_OK ? check_and_copy(job, &options, state.catalog) : code;
        options.source->kind->close(options.source);
    } else {
        code = cli_fail_with(error, &why);
    }
    target_close(options.target);
    restore_point_state_close(&state);
    backup_store_close(store);
    return code;
}

/* Cut a single tag off the pattern. The source takes it, and shields that image from retention. */
static const char *cut_tag(char *pattern)
{
    char *colon = strrchr(pattern, ':');

    if (colon == NULL || strchr(pattern, '@') != NULL || strchr(colon, '*') != NULL) {
        return NULL;
    }
    *colon = '\0';
    return colon + 1;
}

int backup_import(const struct cli_args *args, const struct import_order *order, const char *backup)
{
    struct job job = {.args = args, .order = order};
    char *pattern = memory_string(order->only.items[0]);
    const char *tag = cut_tag(pattern);
    const struct cli_list only = {.items = {pattern}, .n = 1};
    struct reason why = {""};
    enum error error = names_read(&order->map, &only, order->into, &job.names, &why);
    int code;

    job.names.is_tagged_only = order->is_tagged_only;
    (void)signal(SIGPIPE, SIG_IGN);
    code = error == OK ? copy_from(&job, backup, tag) : cli_fail(CLI_USAGE, "%s", why.text);
    free(pattern);
    return code;
}
