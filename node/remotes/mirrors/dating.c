#include "node/remotes/mirrors/dating.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "node/content/manifest_parse.h"
#include "node/core/worker.h"
#include "store/catalog/command.h"
#include "store/catalog/mirrors/mirrored_dates.h"

static void proposed_cb(struct control_propose *propose, enum error, const struct command_result *)
{
    struct dating *dating = container_of(propose, struct dating, propose);

    dating->cb(dating);
}

static void built_cb(struct build_time *built)
{
    struct dating *dating = container_of(built, struct dating, built);
    struct command_id id;

    if (built->time_ms == 0) {
        dating->cb(dating);
        return;
    }
    command_id_make(&id);
    buffer_init(&dating->propose.bytes, COMMAND_SIZE_MAX);
    command_mirror_dated(&dating->propose.bytes, &id, BYTES_LITERAL("caisson"), dating->repository,
                         dating->tag, &dating->digest, built->time_ms);
    control_propose(dating->worker, &dating->propose, proposed_cb);
}

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct dating *dating = container_of(load, struct dating, load);
    struct manifest manifest;
    struct reason why;

    if (error != OK || manifest_parse(content, BYTES_NONE, &manifest, &why) != OK) {
        dating->cb(dating);
        return;
    }
    build_time_find(dating->worker, &dating->built, dating->repository, &manifest, built_cb);
    manifest_release(&manifest);
}

void dating_start(struct worker *worker, struct dating *dating, void (*cb)(struct dating *dating))
{
    dating->worker = worker;
    dating->cb = cb;
    manifest_load_start(worker, &dating->load, dating->repository, &dating->digest, loaded_cb);
}
