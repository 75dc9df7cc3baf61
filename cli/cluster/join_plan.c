#include "cli/cluster/join_plan.h"

#include "base/assert.h"
#include "base/bytes_trim.h"
#include "base/durable.h"
#include "base/memory.h"
#include "base/tls/tls_names.h"
#include "cli/cluster/label_options.h"
#include "cli/installed.h"
#include "cli/place.h"
#include "node/cluster/data_path.h"
#include "node/cluster/discovery.h"
#include "node/cluster/join_token.h"
#include "node/cluster/kinship.h"
#include "node/cluster/member_probe.h"

#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

constexpr unsigned CERTIFICATE_MAX = 64 * 1024;

static bool has_address(const struct cli_place *place)
{
    return place->address != NULL || place->listen != NULL || place->advertise != NULL ||
           place->raft_listen != NULL || place->data_listen != NULL;
}

static enum error check_invitation(struct join_request *request, struct reason *why)
{
    struct join_token parsed;
    enum error error;

    if (request->join.token == NULL) {
        return shared_secret_check(bytes_trim(bytes_of_string(request->join.secret)), why);
    }
    error = join_token_parse(request->join.token, &parsed, why);
    memcpy(request->cluster, parsed.cluster, sizeof request->cluster);
    memory_wipe(&parsed, sizeof parsed);
    return error;
}

/* --- what is there already -------------------------------------------------------------------- */

/* A shared secret does not name its cluster, as a token does. */
static enum error discover_cluster(struct join_request *request, struct reason *why)
{
    for (size_t i = 0; request->cluster[0] == '\0' && i < request->join.n_peers; i++) {
        struct discovered peer;

        discovery_ask(request->join.peers[i], request->join.secret, &peer);
        if (peer.is_proven) {
            memcpy(request->cluster, peer.cluster, sizeof request->cluster);
        } else {
            reason_set(why, "node at %s: %.400s", request->join.peers[i], peer.why.text);
        }
        memory_wipe(&peer, sizeof peer);
    }
    return request->cluster[0] != '\0' ? OK : ERROR_UNAVAILABLE;
}

static bool is_from_elsewhere(const struct node_identity *identity)
{
    struct utsname machine;

    CHECK(uname(&machine) == 0);
    return strcmp(identity->name, machine.nodename) != 0 && identity->data_listen[0] != '\0' &&
           !own_address_is_local(identity->data_listen);
}

static void ask_about_member(struct join_request *request)
{
    struct resident *resident = &request->resident;
    const struct data_state usable = resident->data_state;
    struct reason use;

    resident->doubt = member_probe(&resident->data_state, request->join.peers,
                                   request->join.n_peers, &resident->is_working,
                                   &resident->doubt_why);
    if (request->is_dry_run) {
        resident->doubt = OK;
    }
    resident->is_from_elsewhere = request->node != NULL && !resident->is_working &&
                                  is_from_elsewhere(&usable.identity);
    /* Machines from one image have copies of the package's registry. */
    resident->is_unused = resident->data_state.kind == DATA_CLONED && request->node != NULL &&
                          installed_check_unused(request->node, &usable, &use) == OK;
}

static void ask_about_stranger(struct join_request *request)
{
    struct resident *resident = &request->resident;
    const struct data_state *data_state = &resident->data_state;
    struct catalog_peek peek = {};
    struct reason why;

    resident->doubt = request->node != NULL
                          ? installed_check_unused(request->node, data_state, &resident->doubt_why)
                          : fail(&resident->doubt_why, ERROR_EXISTS,
                                 "%s already contains a node of another cluster",
                                 data_state->directory);
    resident->is_unused = resident->doubt == OK;
    if (resident->is_unused || resident->is_forced) {
        return;
    }
    resident->is_alone = request->node != NULL && data_state->kind == DATA_MEMBER &&
                         installed_peek(request->node, data_state, &peek, &why) == OK &&
                         peek.members <= 1;
    resident->has_successor = !resident->keeps_content &&
                              kinship_ask(data_state->directory, data_state->identity.cluster,
                                          request->join.peers, request->join.n_peers,
                                          NULL) == KINSHIP_SUCCESSOR;
}

/* Without node.json, the member's certificate may still name its cluster. */
static bool is_of_other_cluster(const struct join_request *request)
{
    char cluster[33];
    struct buffer text;
    uint64_t member;
    bool is_known = durable_read(request->resident.data_state.directory, "tls/node.crt",
                                 CERTIFICATE_MAX, &text, NULL) == OK &&
                    tls_certificate_node(buffer_view(&text), cluster, &member, NULL) == OK;

    buffer_release(&text);
    return is_known && strcmp(cluster, request->cluster) != 0;
}

/* A new directory belongs to the caller, and one that has files to their owner. */
static enum error find_user(struct join_request *request, const char *directory, struct reason *why)
{
    if (request->node != NULL) {
        request->user = request->node->user;
        return OK;
    }
    request->user = (struct service_user){geteuid(), getegid()};
    if (strlen(directory) >= sizeof request->files.directory) {
        return fail(why, ERROR_INVALID, "--data-dir is too long");
    }
    return data_path_exists(directory, "blobs")
               ? service_user_of_files(directory, &request->user, why)
               : OK;
}

enum error join_plan_examine(struct join_request *request, struct reason *why)
{
    const char *directory = request->node != NULL ? request->node->config.data_dir
                                                  : request->place->data_dir;
    struct resident *resident = &request->resident;
    struct data_state *data_state = &resident->data_state;
    enum error error = check_invitation(request, why);

    error = error != OK ? error : find_user(request, directory, why);
    if (error != OK) {
        return error;
    }
    *resident =
        (struct resident){.config_file = request->node != NULL ? request->node->config.file : "",
                          .keeps_content = request->keeps_content,
                          .is_forced = request->is_forced,
                          .has_name = request->place->name != NULL,
                          .has_address = has_address(request->place)};
    service_user_enter(request->user);
    data_state_read(directory, data_state);
    service_user_leave();
    if (!data_state_has_member(data_state)) {
        return OK;
    }
    error = discover_cluster(request, why);
    if (!data_state->has_identity) {
        resident->is_nameless_stranger = is_of_other_cluster(request);
        return error;
    }
    resident->is_ours = strcmp(data_state->identity.cluster, request->cluster) == 0;
    if (resident->is_ours && data_state->kind == DATA_MEMBER) {
        ask_about_member(request);
    } else if (!resident->is_ours) {
        ask_about_stranger(request);
    }
    /* The join waits for a silent peer, but only an unused registry may go for any cluster. */
    return resident->is_unused ? OK : error;
}

/* --- the new member --------------------------------------------------------------------------- */

/* By default, a node has the machine's name, and the address that reaches the first peer unless an
 * option names a listener. */
static enum error place_in_directory(struct join_request *request, const struct node_identity *old,
                                     struct reason *why)
{
    struct cli_place place = *request->place;
    const char *peer = request->join.peers[0];
    bool keeps_addresses = old != NULL && !has_address(request->place) &&
                           cli_place_keeps_host(old, peer);
    struct node_identity *identity = &request->files.identity;
    struct utsname machine;
    char host[HOST_MAX];
    enum error error = keeps_addresses ? OK : cli_place_towards(&place, peer, host, why);

    CHECK(uname(&machine) == 0);
    place.name = place.name != NULL ? place.name : old != NULL ? old->name : machine.nodename;
    error = error != OK ? error : cli_place_files(&place, &request->files, why);
    if (error == OK && keeps_addresses) {
        struct node_identity kept = *old;

        memcpy(kept.name, identity->name, sizeof kept.name);
        *identity = kept;
        address_listener(kept.client_address, request->files.client_listen);
    }
    return error;
}

static enum error place_installed(struct join_request *request, const struct node_identity *old,
                                  struct reason *why)
{
    const struct data_state *data_state = &request->resident.data_state;
    struct installed_plan *plan = &request->plan;
    const char *peer = request->join.peers[0], *name = request->place->name;
    struct utsname machine;
    struct config scratch;
    enum error error = OK;

    if (data_state->has_identity) {
        address_host(data_state->identity.raft_address, plan->old_host);
    }
    if (request->place->address != NULL) {
        error = own_address_parse(request->place->address, plan->host, why);
    } else if (old != NULL && (request->resident.is_working || cli_place_keeps_host(old, peer))) {
        memcpy(plan->host, plan->old_host, sizeof plan->host);
    } else {
        error = own_address_towards(peer, plan->host, why);
    }
    CHECK(uname(&machine) == 0);
    /* A clone's configuration has the name of the original. */
    if (error == OK && (name != NULL || resident_may_be_copy(&request->resident))) {
        config_init(&scratch);
        error = config_set(&scratch, "name", name != NULL ? name : machine.nodename, why);
        memcpy(plan->name, scratch.name, sizeof plan->name);
    }
    request->join.is_witness |= request->node->config.join_witness;
    return error == OK ? installed_plan_member(request->node, old, plan, &request->files, why)
                       : error;
}

enum error join_plan_member(struct join_request *request, struct reason *why)
{
    const struct node_identity *old = resident_defaults(&request->resident);
    enum error error = request->node != NULL ? place_installed(request, old, why)
                                             : place_in_directory(request, old, why);

    return error == OK ? cli_labels_read(request->labels, &request->files.labels, why) : error;
}
