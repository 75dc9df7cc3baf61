/* The client that sets the cluster up, and has hosts made members. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/pack.h"
#include "promotion/lifecycle/commands.h"
#include "raft/consensus.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/users.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/replay.h"
#include "tests/sim/world/bucket.h"
#include "tests/sim/world/client_private.h"
#include "tests/sim/world/identities.h"
#include "tests/sim/world/retention.h"
#include "tests/sim/world/stages.h"
#include "tests/sim/world/world.h"

#include <stdio.h>
#include <string.h>

static const char pipeline[] =
    "{\"pipeline\":\"shop\",\"groups\":{\"managers\":[\"alice\"]},\"stages\":["
    "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","
    "\"gates\":[{\"id\":\"4eyes\",\"type\":\"approvals\",\"rules\":[{\"group\":\"managers\","
    "\"min\":1}],\"expire\":\"48h\"}]}]}";

void admin_begin(void (*build_command)(struct operation *operation), uint64_t argument)
{
    struct operation *operation = operation_begin(ADMIN, OPERATION_ADMIN);

    operation->build = build_command;
    operation->argument = argument;
    /* Until there are other members only the first one can answer. */
    operation->is_stuck_to_host = !clients_of()->is_set_up;
    operation_send(operation);
}

bool admin_is_busy(void)
{
    return clients_of()->open[ADMIN] != 0;
}

static void member_of(const struct host *host, char memory[4][MEMBER_ADDRESS_MAX],
                      struct member_record *out)
{
    host_address(host, memory[0]);
    snprintf(memory[1], MEMBER_ADDRESS_MAX, "node-%u", host->number);
    *out = (struct member_record){.id = host->node_id,
                                  .name = bytes_of_string(memory[1]),
                                  .raft_address = bytes_of_string(memory[0]),
                                  .data_address = bytes_of_string(memory[0]),
                                  .client_address = bytes_of_string(memory[0])};
}

static void build_cluster(struct operation *operation)
{
    char memory[4][MEMBER_ADDRESS_MAX];
    struct cluster_record cluster = {.id = bytes_of_string(CLUSTER_ID)};
    struct member_record member;

    tls_identity_first_ca(&cluster.ca_certificate, &cluster.ca_key);
    member_of(&world_current()->hosts[0], memory, &member);
    command_cluster_create(&operation->command, &operation->id, &cluster, &member, NULL,
                           LEVEL_FIRST);
}

static void token_of(uint64_t number, uint8_t token[32])
{
    memset(token, 0, 32);
    memcpy(token, &number, sizeof number);
}

static void build_token(struct operation *operation)
{
    uint8_t token[32];

    token_of(1, token);
    command_join_token_put(&operation->command, &operation->id, ACTOR,
                           bytes_of(token, sizeof token), UINT64_MAX, 100);
}

static void build_member(struct operation *operation)
{
    char memory[4][MEMBER_ADDRESS_MAX];
    struct member_record member;
    uint8_t token[32];

    token_of(1, token);
    member_of(&world_current()->hosts[operation->argument], memory, &member);
    command_member_put(&operation->command, &operation->id, ACTOR, &member,
                       bytes_of(token, sizeof token), NULL);
}

static bool needs_last_level(void)
{
    return stages_are_contested() || bucket_is_there() || files_go_in_log() || votes_move() ||
           tls_identity_are_there();
}

static void build_level(struct operation *operation)
{
    command_member_announce(&operation->command, &operation->id, ACTOR,
                            world_current()->hosts[operation->argument].node_id,
                            needs_last_level() ? LEVEL_FLOOR : LEVEL_6, bytes_of_string("sim"));
}

static void build_pipeline(struct operation *operation)
{
    struct digest any = {};

    command_pipeline_put(&operation->command, &operation->id, ACTOR, bytes_of_string("shop"),
                         bytes_of_string(pipeline), &any);
}

static void build_collection(struct operation *operation)
{
    struct collection_setting setting = {.grace_ms = clients_of()->grace_ms};

    command_collection_put(&operation->command, &operation->id, ACTOR, &setting);
}

static void build_user(struct operation *operation)
{
    struct user_record user = {.name = APPROVER,
                               .salt = bytes_of_string("0123456789abcdef"),
                               .hash = bytes_of_string("0123456789abcdef0123456789abcdef")};
    struct buffer bindings;

    buffer_init(&bindings, 1024);
    pack_array(&bindings, 1);
    pack_array(&bindings, 2);
    pack_string(&bindings, bytes_of_string("**"));
    pack_uint(&bindings, ACTION_PULL | ACTION_APPROVE);
    user.bindings = buffer_view(&bindings);
    command_user_put(&operation->command, &operation->id, ACTOR, &user);
    buffer_release(&bindings);
}

void clients_set_up_next(void)
{
    static void (*const steps[])(struct operation *) = {build_cluster, build_token, build_user,
                                                        build_pipeline, build_collection};
    struct clients *clients = clients_of();
    unsigned step = clients->setup_step++;
    unsigned n_steps = sizeof steps / sizeof *steps;

    if (step < n_steps) {
        admin_begin(steps[step], 0);
    } else if (step - n_steps + 1 < world_current()->n_hosts) {
        admin_begin(build_member, step - n_steps + 1);
    } else if ((retention_is_there() || needs_last_level()) &&
               step - n_steps + 1 < 2 * world_current()->n_hosts) {
        admin_begin(build_level, step - n_steps + 1 - world_current()->n_hosts);
    } else if (retention_is_there() && step - n_steps + 1 == 2 * world_current()->n_hosts) {
        admin_begin(retention_build_rule, 0);
    } else if (!votes_set_up_next()) {
        clients->is_set_up = true;
    }
}

void clients_set_up(void)
{
    clients_set_up_next();
}

void admin_join(struct host *host)
{
    admin_begin(build_member, host->number);
}
