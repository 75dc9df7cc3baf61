/* N blobs that nobody needs are collected, in entries of 32 as the leader proposes them, and their
 * files removed: how long all of it takes, and how long one entry holds up whatever comes after it.
 *
 *   bench_store_collection N DIRECTORY      an empty directory */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/marks.h"
#include "store/blobs/place.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/placement.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned BATCH = 32;
constexpr unsigned RESULT_MAX = 64 * 1024;

struct load {
    struct catalog *catalog;
    const struct command_row *rows[128];
    uint64_t index, ids, time_ms;
};

static double seconds_since(uint64_t start_ns)
{
    return (double)(clock_monotonic_ns() - start_ns) / 1e9;
}

static void must(enum error error, const struct reason *why)
{
    if (error != OK) {
        fprintf(stderr, "%s\n", why->text);
        exit(1);
    }
}

static struct digest digest_number(uint64_t number)
{
    struct digest digest;

    digest_of(DIGEST_SHA256, bytes_of(&number, sizeof number), &digest);
    return digest;
}

static struct command_id next_id(struct load *load)
{
    struct command_id id = {};

    load->ids++;
    memcpy(id.bytes, &load->ids, sizeof load->ids);
    return id;
}

/* Applies one entry and releases its commands; how long that took. The last result is in *out. */
static uint64_t apply(struct load *load, struct buffer *commands, size_t n,
                      struct collect_result *out)
{
    struct bytes views[BATCH];
    struct buffer results[BATCH];
    struct command_result result;
    struct catalog_entry entry = {
        .index = ++load->index, .term = 1, .time_ms = load->time_ms, .commands = views, .n = n};
    uint64_t begin, took;

    for (size_t i = 0; i < n; i++) {
        views[i] = buffer_view(&commands[i]);
        buffer_init(&results[i], RESULT_MAX);
    }
    begin = clock_monotonic_ns();
    catalog_apply(load->catalog, &entry, results);
    took = clock_monotonic_ns() - begin;
    for (size_t i = 0; i < n; i++) {
        must(command_result_read(buffer_view(&results[i]), &result), &result.why);
        must(result.error, &result.why);
        if (out != NULL) {
            must(collect_result_read(result.body, out), &(struct reason){"no result"});
        }
        buffer_release(&results[i]);
        buffer_release(&commands[i]);
    }
    return took;
}

/* The content of each is its number. */
static void fill(struct load *load, struct blob_store *blobs, uint64_t n)
{
    static const uint64_t holders[] = {1, 2, 3};
    struct buffer commands[BATCH];
    struct reason why = {""};
    size_t n_commands = 0;

    for (uint64_t number = 0; number < n; number++) {
        struct digest digest = digest_number(number);
        struct command_id id = next_id(load);
        char repository[32];

        must(blob_save(blobs, &digest, bytes_of(&number, sizeof number), &why), &why);
        snprintf(repository, sizeof repository, "team/app-%" PRIu64, number % 1000);
        buffer_init(&commands[n_commands], RESULT_MAX);
        command_blob_commit(&commands[n_commands++], &id, BYTES_LITERAL("ci"),
                            bytes_of_string(repository), &digest, sizeof number,
                            placement_slot_of_digest(&digest), holders, 3, 0);
        if (n_commands == BATCH || number + 1 == n) {
            apply(load, commands, n_commands, NULL);
            n_commands = 0;
        }
    }
}

static int compare(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

static void collect(struct load *load, uint64_t n)
{
    size_t entries = n / BATCH + 2, used = 0;
    uint64_t *times = memory_zero(entries * sizeof *times), begin = clock_monotonic_ns(), blobs = 0;
    struct collect_result result = {};

    load->time_ms += 2ull * GRACE_DEFAULT_MS;
    do {
        struct command_id id = next_id(load);
        struct buffer command;

        buffer_init(&command, RESULT_MAX);
        command_collect(&command, &id, BYTES_LITERAL("caisson"), UINT64_MAX, BATCH);
        times[used++] = apply(load, &command, 1, &result);
        blobs += result.blobs;
    } while (result.graces == BATCH && used < entries);
    printf("collected %" PRIu64 " blobs in %.2f s\n", blobs, seconds_since(begin));
    qsort(times, used, sizeof *times, compare);
    printf(
        "an entry with %u leases delays the next one by %.2f ms (p50), %.2f ms (p99), at most %.2f "
        "ms\n",
        BATCH, (double)times[used / 2] / 1e6, (double)times[used * 99 / 100] / 1e6,
        (double)times[used - 1] / 1e6);
    free(times);
}

static void remove_files(struct load *load, struct blob_store *blobs)
{
    const struct drop start = {};
    uint64_t begin = clock_monotonic_ns(), files = 0, size;
    struct drop drop;
    struct catalog_txn txn;

    blob_store_set_start_time(blobs, 0);
    catalog_read(load->catalog, &txn);
    DROP_FOR_EACH (drop, &txn, &start) {
        files += blob_collect(blobs, &drop.digest, drop.time_ms, &size, NULL) == OK;
    }
    catalog_read_end(&txn);
    printf("removed %" PRIu64 " files in %.2f s\n", files, seconds_since(begin));
}

int main(int argc, char **argv)
{
    struct load load = {.time_ms = 1000};
    struct blob_store *blobs;
    struct reason why = {""};
    char meta[512];
    uint64_t begin, n;

    if (argc != 3 || (n = strtoull(argv[1], NULL, 10)) == 0) {
        fprintf(stderr, "usage: %s N DIRECTORY\n", argv[0]);
        return 64;
    }
    for (size_t i = 0; i < catalog_commands_n; i++) {
        load.rows[i] = &catalog_commands[i];
    }
    snprintf(meta, sizeof meta, "%s/meta", argv[2]);
    must(blob_store_open(argv[2], &blobs, &why), &why);
    must(catalog_open(meta, load.rows, catalog_commands_n, &load.catalog, &why), &why);
    begin = clock_monotonic_ns();
    fill(&load, blobs, n);
    printf("created %" PRIu64 " blobs in %.2f s\n", n, seconds_since(begin));
    collect(&load, n);
    remove_files(&load, blobs);
    blob_store_close(blobs);
    catalog_close(load.catalog);
    return 0;
}
