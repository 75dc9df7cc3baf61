/* A retention rule that keeps the newest five of N tags in one repository: how long the leader
 * looks for what is to go, how long its removal takes, in the entries that the leader proposes, and
 * how long one entry holds up whatever comes after it.
 *
 *   bench_promotion_retention N DIRECTORY      an empty directory */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "promotion/machine/command_table.h"
#include "promotion/retention/batch.h"
#include "promotion/retention/retention_plan.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REPOSITORY BYTES_LITERAL("dev/web")
constexpr unsigned TAGS = 1000; /* The number of tags on one manifest. */
constexpr unsigned NEWEST = 5;
constexpr unsigned COMMAND_MAX = 512 * 1024;

struct load {
    struct catalog *catalog;
    const struct command_row *rows[128];
    size_t n_rows;
    uint64_t index, ids, time_ms;
};

struct chosen {
    char name[24];
    struct digest digest;
};

struct list {
    struct chosen *items;
    size_t n, capacity;
};

static void must(enum error error, const struct reason *why)
{
    if (error != OK) {
        fprintf(stderr, "%s\n", why->text);
        exit(1);
    }
}

static struct command_id next_id(struct load *load)
{
    struct command_id id = {};

    load->ids++;
    memcpy(id.bytes, &load->ids, sizeof load->ids);
    return id;
}

/* Apply one entry and release its command; how long that took. */
static uint64_t apply(struct load *load, struct buffer *command)
{
    struct bytes view = buffer_view(command);
    struct catalog_entry entry = {.index = ++load->index,
                                  .term = 1,
                                  .time_ms = load->time_ms += 10,
                                  .commands = &view,
                                  .n = 1};
    struct command_result result;
    struct buffer answer;
    uint64_t begin, took;

    buffer_init(&answer, COMMAND_MAX);
    begin = clock_monotonic_ns();
    catalog_apply(load->catalog, &entry, &answer);
    took = clock_monotonic_ns() - begin;
    must(command_result_read(buffer_view(&answer), &result), &result.why);
    must(result.error, &result.why);
    buffer_release(&answer);
    buffer_release(command);
    return took;
}

static struct buffer new_command(void)
{
    struct buffer command;

    buffer_init(&command, COMMAND_MAX);
    return command;
}

/* One member with this program's level, and the rule. */
static void set_up(struct load *load)
{
    const struct member_record member = {.id = 1,
                                         .name = BYTES_LITERAL("node-1"),
                                         .raft_address = BYTES_LITERAL("127.0.0.1:1"),
                                         .data_address = BYTES_LITERAL("127.0.0.1:2"),
                                         .client_address = BYTES_LITERAL("127.0.0.1:3")};
    const struct cluster_record cluster = {.id = BYTES_LITERAL("0123456789abcdef0123456789abcdef"),
                                           .ca_certificate = BYTES_LITERAL("certificate"),
                                           .ca_key = BYTES_LITERAL("key")};
    struct command_id id = next_id(load);
    struct buffer command = new_command(), globs = new_command();
    struct retention_rule rule = {.name = BYTES_LITERAL("builds"), .newest = NEWEST};

    command_cluster_create(&command, &id, &cluster, &member, NULL, LEVEL_FIRST);
    apply(load, &command);
    command = new_command();
    id = next_id(load);
    command_member_announce(&command, &id, BYTES_LITERAL("bench"), 1, LEVEL_12,
                            BYTES_LITERAL("1.0"));
    apply(load, &command);
    pack_array(&globs, 1);
    pack_text(&globs, "**");
    rule.repositories = rule.tags = buffer_view(&globs);
    command = new_command();
    id = next_id(load);
    command_retention_rule_put(&command, &id, BYTES_LITERAL("bench"), &rule);
    apply(load, &command);
    buffer_release(&globs);
}

static void fill(struct load *load, uint64_t n)
{
    static const uint64_t holders[] = {1};
    static char names[TAGS][24];
    static struct bytes tags[TAGS];

    for (uint64_t first = 0; first < n; first += TAGS) {
        struct command_id id = next_id(load);
        struct buffer command = new_command();
        struct manifest_put put = {
            .repository = REPOSITORY,
            .size = 500,
            .media_type = BYTES_LITERAL("application/vnd.oci.image.manifest.v1+json"),
            .artifact_type = BYTES_LITERAL(""),
            .annotations = BYTES_LITERAL(""),
            .holders = holders,
            .n_holders = 1,
            .tags = tags};

        digest_of(DIGEST_SHA256, bytes_of(&first, sizeof first), &put.digest);
        for (; put.n_tags < TAGS && first + put.n_tags < n; put.n_tags++) {
            snprintf(names[put.n_tags], sizeof names[0], "b%" PRIu64, first + put.n_tags);
            tags[put.n_tags] = bytes_of_string(names[put.n_tags]);
        }
        command_manifest_put(&command, &id, BYTES_LITERAL("ci"), &put);
        apply(load, &command);
    }
}

static bool choose(void *data, struct bytes tag, const struct digest *digest)
{
    struct list *list = data;

    if (list->n == list->capacity) {
        list->capacity = list->capacity == 0 ? 1024 : 2 * list->capacity;
        list->items = memory_resize(list->items, list->capacity * sizeof *list->items);
    }
    snprintf(list->items[list->n].name, sizeof list->items[0].name, BYTES_FMT, BYTES_ARG(tag));
    list->items[list->n++].digest = *digest;
    return true;
}

static int compare(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

/* Remove what was found; the time of each entry. */
static size_t remove_all(struct load *load, struct retention_plan *plan, const struct list *list,
                         uint64_t *times)
{
    struct retention_tag tags[RETENTION_BATCH_MAX];
    struct retention_batch batch = {.by_ms = UINT64_MAX, .tags = tags};
    size_t used = 0;

    for (size_t next = 0; next < list->n;) {
        struct command_id id = next_id(load);
        struct buffer command = new_command();

        for (batch.n_tags = 0; batch.n_tags < RETENTION_BATCH_MAX && next < list->n; next++) {
            tags[batch.n_tags++] = (struct retention_tag){bytes_of_string(list->items[next].name),
                                                          list->items[next].digest};
        }
        retention_plan_prove(plan, &batch);
        command_retention_batch(&command, &id, BYTES_LITERAL("retention/builds"), &batch);
        times[used++] = apply(load, &command);
    }
    return used;
}

static void batch(struct load *load, uint64_t n)
{
    uint64_t *times = memory_zero((n / RETENTION_BATCH_MAX + 2) * sizeof *times);
    struct retention_plan plan = {.repository_size = 0};
    struct list list = {.n = 0};
    struct catalog_txn txn;
    uint64_t begin = clock_monotonic_ns();
    size_t used;

    catalog_read(load->catalog, &txn);
    if (!retention_plan_next(&txn, load->time_ms, BYTES_NONE, &plan, choose, &list)) {
        fprintf(stderr, "nothing is to go\n");
        exit(1);
    }
    catalog_read_end(&txn);
    printf("found %zu of %" PRIu64 " tags in %.2f s\n", list.n, n,
           (double)(clock_monotonic_ns() - begin) / 1e9);
    begin = clock_monotonic_ns();
    used = remove_all(load, &plan, &list, times);
    printf("removed them in %.2f s\n", (double)(clock_monotonic_ns() - begin) / 1e9);
    qsort(times, used, sizeof *times, compare);
    printf(
        "an entry with %u tags delays the next one by %.2f ms (p50), %.2f ms (p99), at most %.2f "
        "ms\n",
        RETENTION_BATCH_MAX, (double)times[used / 2] / 1e6, (double)times[used * 99 / 100] / 1e6,
        (double)times[used - 1] / 1e6);
    retention_plan_release(&plan);
    free(list.items);
    free(times);
}

static void add_rows(struct load *load, const struct command_row *rows, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        load->rows[load->n_rows++] = &rows[i];
    }
}

int main(int argc, char **argv)
{
    struct load load = {.time_ms = 1000};
    struct reason why = {""};
    uint64_t n;

    if (argc != 3 || (n = strtoull(argv[1], NULL, 10)) == 0) {
        fprintf(stderr, "usage: %s N DIRECTORY\n", argv[0]);
        return 64;
    }
    add_rows(&load, catalog_commands, catalog_commands_n);
    add_rows(&load, promotion_commands, promotion_commands_n);
    must(catalog_open(argv[2], load.rows, load.n_rows, &load.catalog, &why), &why);
    set_up(&load);
    fill(&load, n);
    batch(&load, n);
    catalog_close(load.catalog);
    return 0;
}
