#include "cli/transfer/outcome.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "cli/cli.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "promotion/changes/import.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

constexpr int SHORT_SIZE = 19; /* "sha256:" and 12 digits. */
constexpr size_t ROW_MAX = 1 << 20;

struct counts {
    size_t tags[PLAN_STATES], untagged[PLAN_STATES];
    size_t n_failed; /* Also repositories. */
    size_t n_waiting;
};

static struct counts count(const struct plan *plan)
{
    struct counts counts = {.n_failed = 0};

    for (size_t i = 0; i < plan->n; i++) {
        const struct plan_repository *repository = &plan->items[i];
        size_t n_failed = counts.tags[PLAN_FAILED] + counts.untagged[PLAN_FAILED];

        for (size_t j = 0; j < repository->n_tags; j++) {
            counts.tags[repository->tags[j].state]++;
        }
        for (size_t j = 0; j < repository->n_untagged; j++) {
            counts.untagged[repository->untagged[j].state]++;
        }
        /* A repository's failure counts only if none of its images shows it. */
        counts.n_failed += repository->why != NULL && !repository->is_waiting &&
                           counts.tags[PLAN_FAILED] + counts.untagged[PLAN_FAILED] == n_failed;
    }
    for (size_t i = 0; i < plan->n_remarks; i++) {
        counts.n_failed += plan->remarks[i].is_failure;
    }
    counts.n_failed += counts.tags[PLAN_FAILED] + counts.untagged[PLAN_FAILED];
    counts.n_waiting = counts.tags[PLAN_WAITING] + counts.untagged[PLAN_WAITING];
    return counts;
}

/* NULL: there is none. */
static const char *digest_text(const struct digest *digest, char text[DIGEST_TEXT_MAX])
{
    if (digest->algorithm == 0) {
        return NULL;
    }
    digest_format(digest, text);
    return text;
}

/* --- what was left out ------------------------------------------------------------------------ */

struct left_out {
    const char *repository;       /* At the source; NULL: it is about the whole source. */
    const struct plan_tag *image; /* NULL: it is about the whole repository. */
    const char *why;
    bool is_failure; /* The source has it, and the cluster does not. */
};

typedef void (*left_out_visit)(void *data, const struct left_out *item);

static void each_image_left_out(const char *repository, const struct plan_tag *images, size_t n,
                                left_out_visit visit, void *data)
{
    for (size_t i = 0; i < n; i++) {
        if (images[i].why != NULL && images[i].state != PLAN_PART) {
            visit(data, &(struct left_out){repository, &images[i], images[i].why,
                                           images[i].state == PLAN_FAILED ||
                                               images[i].state == PLAN_KEPT});
        }
    }
}

static void each_left_out(const struct plan *plan, left_out_visit visit, void *data)
{
    for (size_t i = 0; i < plan->n; i++) {
        const struct plan_repository *repository = &plan->items[i];

        if (repository->why != NULL) {
            visit(data, &(struct left_out){repository->source, NULL, repository->why, true});
        } else if (repository->n_tags + repository->n_untagged == 0 &&
                   names_want_all(plan->names, repository->source)) {
            visit(data, &(struct left_out){repository->source, NULL,
                                           "the source lists no tags in it", false});
        }
        each_image_left_out(repository->source, repository->tags, repository->n_tags, visit, data);
        each_image_left_out(repository->source, repository->untagged, repository->n_untagged, visit,
                            data);
    }
    for (size_t i = 0; i < plan->n_remarks; i++) {
        const struct plan_remark *remark = &plan->remarks[i];

        visit(data, &(struct left_out){remark->repository, NULL, remark->why, remark->is_failure});
    }
}

/* --- JSON ------------------------------------------------------------------------------------- */

/* Printed row by row, because a tree of all rows would take more memory than the import. */
struct rows {
    FILE *out;
    struct buffer row;
    size_t n;
};

static void open_rows(struct rows *rows, const char *key)
{
    fprintf(rows->out, "  \"%s\": [", key);
    buffer_init(&rows->row, ROW_MAX);
    rows->n = 0;
}

/* Names at a source need not be UTF-8, which json_escape() fixes. value: NULL for null. */
static void add_member(struct rows *rows, const char *key, const char *value)
{
    buffer_print(&rows->row, "%s\"%s\": ", rows->row.size > 0 ? ", " : "", key);
    if (value != NULL) {
        struct bytes text = bytes_of_string(value);

        json_escape(&rows->row, bytes_slice(text, 0, text.size < 4096 ? text.size : 4096));
    } else {
        buffer_append_string(&rows->row, "null");
    }
}

static void end_row(struct rows *rows)
{
    fprintf(rows->out, "%s\n    {%s}", rows->n++ > 0 ? "," : "", buffer_string(&rows->row));
    buffer_clear(&rows->row);
}

static void close_rows(struct rows *rows)
{
    fprintf(rows->out, "%s],\n", rows->n > 0 ? "\n  " : "");
    buffer_release(&rows->row);
}

static void print_image_rows(FILE *out, const struct plan *plan, bool is_tagged)
{
    char text[DIGEST_TEXT_MAX];
    struct rows rows = {.out = out};

    open_rows(&rows, is_tagged ? "tags" : "untagged");
    for (size_t i = 0; i < plan->n; i++) {
        const struct plan_repository *repository = &plan->items[i];

        for (size_t j = 0; j < (is_tagged ? repository->n_tags : repository->n_untagged); j++) {
            const struct plan_tag *image = is_tagged ? &repository->tags[j]
                                                     : &repository->untagged[j];

            if (image->state == PLAN_PART) {
                continue;
            }
            add_member(&rows, "source_repository", repository->source);
            add_member(&rows, "repository", repository->target);
            if (is_tagged) {
                add_member(&rows, "tag", image->name);
            }
            add_member(&rows, "source_digest", digest_text(&image->there, text));
            add_member(&rows, "digest", digest_text(&image->here, text));
            add_member(&rows, "state", plan_state_name(image->state));
            if (image->why != NULL) {
                add_member(&rows, "reason", image->why);
            }
            end_row(&rows);
        }
    }
    close_rows(&rows);
}

static void print_problem_row(void *data, const struct left_out *item)
{
    if (item->repository != NULL && item->image == NULL && item->is_failure) {
        add_member(data, "repository", item->repository);
        add_member(data, "reason", item->why);
        end_row(data);
    }
}

static void print_left_out_row(void *data, const struct left_out *item)
{
    struct rows *rows = data;
    char text[DIGEST_TEXT_MAX];

    add_member(rows, "source_repository", item->repository);
    add_member(rows, "tag", item->image != NULL ? item->image->name : NULL);
    add_member(rows, "source_digest",
               item->image != NULL ? digest_text(&item->image->there, text) : NULL);
    add_member(rows, "reason", item->why);
    buffer_print(&rows->row, ", \"is_failure\": %s", item->is_failure ? "true" : "false");
    end_row(rows);
}

static void print_json(FILE *out, const struct plan *plan, const char *source,
                       const struct counts *counts, const struct copy_result *result)
{
    struct rows rows = {.out = out};

    fprintf(out, "{\n");
    print_image_rows(out, plan, true);
    print_image_rows(out, plan, false);
    open_rows(&rows, "problems");
    each_left_out(plan, print_problem_row, &rows);
    close_rows(&rows);
    open_rows(&rows, "left_out");
    each_left_out(plan, print_left_out_row, &rows);
    close_rows(&rows);
    if (result->is_dry_run) {
        fprintf(out, "  \"dry_run\": true,\n");
    }
    buffer_init(&rows.row, ROW_MAX);
    add_member(&rows, "source", source);
    fprintf(out,
            "  %s,\n  \"copied\": %zu,\n  \"same\": %zu,\n  \"kept\": %zu,\n  \"failed\": %zu,\n"
            "  \"waiting\": %zu,\n  \"bytes\": %" PRIu64 "\n}\n",
            buffer_string(&rows.row), counts->tags[PLAN_COPIED], counts->tags[PLAN_SAME],
            counts->tags[PLAN_KEPT], counts->n_failed, counts->n_waiting, result->bytes);
    buffer_release(&rows.row);
}

static void print_yaml(const struct plan *plan, const char *source, const struct counts *counts,
                       const struct copy_result *result)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    json_t *document;

    CHECK(out != NULL);
    print_json(out, plan, source, counts, result);
    /* cppcheck-suppress deallocuse ; it takes the text of the assertion for a use. */
    CHECK(fclose(out) == 0);
    document = json_loadb(text, size, 0, NULL);
    CHECK(document != NULL);
    cli_print_data(document);
    json_decref(document);
    free(text);
}

/* --- text ------------------------------------------------------------------------------------- */

static void add_cells(struct cli_table *table, const char *repository,
                      const struct plan_tag *images, size_t n, bool is_dry_run)
{
    char text[DIGEST_TEXT_MAX];

    for (size_t i = 0; i < n; i++) {
        const struct plan_tag *image = &images[i];

        if (image->state != PLAN_PART) {
            cli_table_cell(table, "%s", repository);
            cli_table_cell(table, "%s", image->name != NULL ? image->name : "(untagged)");
            cli_table_cell(table, "%.*s", SHORT_SIZE,
                           digest_text(&image->there, text) != NULL ? text : "-");
            cli_table_cell(table, "%.*s", SHORT_SIZE,
                           digest_text(&image->here, text) != NULL ? text : "-");
            cli_table_cell(table, "%s",
                           is_dry_run && image->state == PLAN_COPIED
                               ? "to copy"
                               : plan_state_name(image->state));
        }
    }
}

static void print_table(const struct plan *plan, bool is_dry_run)
{
    const char *const headings[] = {"REPOSITORY", "TAG", "SOURCE",
                                    is_dry_run ? "HERE AFTER" : "HERE", "STATE"};
    struct cli_table table;

    cli_table_init(&table, 5, headings);
    for (size_t i = 0; i < plan->n; i++) {
        const struct plan_repository *repository = &plan->items[i];

        add_cells(&table, repository->target, repository->tags, repository->n_tags, is_dry_run);
        add_cells(&table, repository->target, repository->untagged, repository->n_untagged,
                  is_dry_run);
    }
    cli_table_print(&table);
}

/* Print the names of the images that the cluster has now. */
static void print_names(const struct plan *plan)
{
    char text[DIGEST_TEXT_MAX];

    for (size_t k = 0; k < plan->n; k++) {
        const struct plan_repository *one = &plan->items[k];

        for (size_t i = 0; i < one->n_tags; i++) {
            if (plan_is_here(&one->tags[i])) {
                cli_line("%s:%s", one->target, one->tags[i].name);
            }
        }
        for (size_t i = 0; i < one->n_untagged; i++) {
            if (plan_is_here(&one->untagged[i])) {
                digest_format(&one->untagged[i].here, text);
                cli_line("%s@%s", one->target, text);
            }
        }
    }
}

static void print_left_out(void *, const struct left_out *item)
{
    const struct plan_tag *image = item->image;
    char text[DIGEST_TEXT_MAX];

    if (item->repository == NULL) {
        cli_note("%s", item->why);
    } else if (image == NULL) {
        cli_note("left out: %s: %s", item->repository, item->why);
    } else {
        cli_note("%s: %s%s%s: %s", plan_is_here(image) ? "a part is left out" : "left out",
                 item->repository, image->name != NULL ? ":" : "@",
                 image->name != NULL ? image->name : digest_text(&image->there, text), item->why);
    }
}

static void print_text(const struct plan *plan, const char *source, const struct counts *counts,
                       const struct copy_result *result)
{
    const size_t *tags = counts->tags, *untagged = counts->untagged;
    const char *copied = result->is_dry_run ? "to copy" : "copied";

    print_table(plan, result->is_dry_run);
    cli_line("%zu repositor%s of %s: %zu tag%s %s, %zu the same, %zu kept, %zu failed; %s %s",
             plan->n, plan->n == 1 ? "y" : "ies", source, tags[PLAN_COPIED],
             cli_plural((int64_t)tags[PLAN_COPIED]), copied, tags[PLAN_SAME], tags[PLAN_KEPT],
             counts->n_failed, CLI_SIZE(result->bytes), result->is_dry_run ? "at most" : "sent");
    if (untagged[PLAN_COPIED] + untagged[PLAN_SAME] > 0) {
        cli_line("Untagged images: %zu %s, %zu the same.", untagged[PLAN_COPIED], copied,
                 untagged[PLAN_SAME]);
    }
    if (counts->n_waiting > 0) {
        cli_line("Waiting for approval: %zu image%s. Afterwards, run the same command again: it "
                 "removes the temporary copies. If you give the import up, delete the repositories "
                 "in " IMPORT_STAGING ".",
                 counts->n_waiting, cli_plural((int64_t)counts->n_waiting));
    }
    if (result->is_dry_run) {
        cli_line("This was a dry run: nothing was changed.");
    }
}

int outcome_print(const struct plan *plan, const char *source, const struct copy_result *result)
{
    struct counts counts = count(plan);

    if (cli_wants_yaml()) {
        print_yaml(plan, source, &counts, result);
    } else if (cli_wants_data()) {
        print_json(stdout, plan, source, &counts, result);
    } else if (cli_is_quiet()) {
        print_names(plan);
    } else {
        print_text(plan, source, &counts, result);
    }
    if (!cli_wants_data()) {
        (void)fflush(stdout); /* What was left out comes last, also in a common log. */
        each_left_out(plan, print_left_out, NULL);
    }
    return counts.n_failed > 0          ? CLI_FAILED
           : counts.tags[PLAN_KEPT] > 0 ? CLI_CONFLICT
           : counts.n_waiting > 0       ? CLI_WAITING
                                        : CLI_OK;
}
