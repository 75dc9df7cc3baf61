/* Appends N manifests to the log of a node that is stopped, as its leader would have: what a
 * registry of that size has to go through at its start, without the hours of pushing it. For
 * scripts/bench restart; the node must be the only voter.
 *
 *   bench_node_fill_log N DIRECTORY */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/cluster/files.h"
#include "raft/disk/storage.h"
#include "raft/envelope.h"
#include "store/catalog/command.h"
#include "store/catalog/repositories/manifest_commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned COMMAND_MAX = 4096;
constexpr unsigned UNDER_WAY = 256;

struct append {
    struct raft_io_append request; /* First: what the callback is given. */
    struct raft_entry entry;
};

static unsigned under_way;

static void appended_cb(struct raft_io_append *request, int status)
{
    struct append *append = (struct append *)request;

    CHECK(status == 0);
    raft_free(append->entry.buf.base);
    free(append);
    under_way--;
}

static void manifest(struct buffer *out, uint64_t number, uint64_t holder)
{
    struct manifest_put put = {
        .size = 500,
        .media_type = BYTES_LITERAL("application/vnd.oci.image.manifest.v1+json"),
        .artifact_type = BYTES_LITERAL(""),
        .annotations = BYTES_LITERAL(""),
        .holders = &holder,
        .n_holders = 1,
        .n_tags = 1,
        .as_of_ms = clock_wall_ms(),
        .allow_missing = true};
    struct command_id id = {{0xbe}};
    char repository[64], tag[64], content[64];
    struct bytes tags[1];

    snprintf(repository, sizeof repository, "team-%" PRIu64 "/app-%" PRIu64, number % 100,
             number % 1000);
    snprintf(tag, sizeof tag, "v%" PRIu64, number);
    snprintf(content, sizeof content, "manifest %" PRIu64, number);
    memcpy(id.bytes + 1, &number, sizeof number);
    digest_of(DIGEST_SHA256, bytes_of_string(content), &put.digest);
    put.repository = bytes_of_string(repository);
    tags[0] = bytes_of_string(tag);
    put.tags = tags;
    command_manifest_put(out, &id, BYTES_LITERAL("ci"), &put);
}

/* An entry of manifests from first on; */
static struct append *entry_of(uint64_t first, uint64_t last, uint64_t holder, raft_term term)
{
    struct append *append = memory_zero(sizeof *append);
    struct buffer commands[ENVELOPE_COMMANDS_MAX], bytes;
    struct envelope envelope = {.time_ms = clock_wall_ms()};

    for (uint64_t number = first; number <= last; number++) {
        buffer_init(&commands[envelope.n], COMMAND_MAX);
        manifest(&commands[envelope.n], number, holder);
        envelope.commands[envelope.n] = buffer_view(&commands[envelope.n]);
        envelope.n++;
    }
    buffer_init(&bytes, ENVELOPE_SIZE_MAX + ENVELOPE_SIZE_AIM);
    envelope_encode(&bytes, &envelope);
    CHECK(buffer_status(&bytes) == OK);
    append->entry = (struct raft_entry){
        .term = term, .type = RAFT_COMMAND, .buf = {raft_malloc(bytes.size), bytes.size}};
    memcpy(append->entry.buf.base, bytes.data, bytes.size);
    buffer_release(&bytes);
    for (size_t i = 0; i < envelope.n; i++) {
        buffer_release(&commands[i]);
    }
    return append;
}

static void fill(struct storage *storage, uv_loop_t *loop, uint64_t n, uint64_t holder)
{
    struct raft_snapshot *snapshot;
    struct raft_entry *entries;
    raft_index start;
    raft_term term;
    raft_id vote;
    size_t n_entries;

    storage_load(storage, &term, &vote, &snapshot, &start, &entries, &n_entries);
    for (uint64_t first = 1; first <= n; first += ENVELOPE_COMMANDS_MAX) {
        uint64_t last = first + ENVELOPE_COMMANDS_MAX - 1;
        struct append *append = entry_of(first, last < n ? last : n, holder, term);

        under_way++;
        storage_append(storage, &append->request, &append->entry, 1, appended_cb);
        while (under_way >= UNDER_WAY) {
            uv_run(loop, UV_RUN_ONCE);
        }
    }
    while (under_way > 0) {
        uv_run(loop, UV_RUN_ONCE);
    }
}

static void closed_cb(void *)
{
}

int main(int argc, char **argv)
{
    struct cluster_files files;
    struct storage *storage;
    struct reason why = {""};
    uv_loop_t loop;

    if (argc != 3) {
        fprintf(stderr, "usage: %s N DIRECTORY\n", argv[0]);
        return 64;
    }
    CHECK(uv_loop_init(&loop) == 0);
    if (cluster_files_open(argv[2], &files, &why) != OK ||
        storage_open(&(struct storage_options){.loop = &loop,
                                               .directory = argv[2],
                                               .cluster = files.identity.cluster,
                                               .id = files.identity.member},
                     &storage, &why) != OK) {
        fprintf(stderr, "%s: %s\n", argv[0], why.text);
        return 1;
    }
    fill(storage, &loop, strtoull(argv[1], NULL, 10), files.identity.member);
    storage_close(storage, closed_cb, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    cluster_files_release(&files);
    return 0;
}
