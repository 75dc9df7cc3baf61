#include "node/cluster/member_probe.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/json.h"
#include "node/cluster/data_state.h"
#include "node/cluster/member_calls.h"
#include "node/cluster/survey.h"
#include "node/core/own_address.h"
#include "store/catalog/level.h"

#include <inttypes.h>
#include <stdio.h>

constexpr unsigned CAS_MAX = 64 * 1024;

/* Asks the member with this id, or any member for 0. The caller releases out. */
static void ask(const struct data_state *data_state, uint64_t id, const char *address,
                struct member_call *out)
{
    struct buffer cas;

    *out = (struct member_call){.id = id};
    snprintf(out->address, sizeof out->address, "%s", address);
    if (durable_read(data_state->directory, "tls/ca.crt", CAS_MAX, &cas, &out->why) == OK) {
        survey_ask(data_state->directory, data_state->identity.cluster, buffer_view(&cas), out, 1);
    }
    buffer_release(&cas);
}

static void find_copy(struct data_state *data_state, const char *address)
{
    struct reason finding;

    reason_set(&finding, "this data directory is a copy: its cluster runs at %s without it",
               address);
    data_state_exclude(data_state, EXCLUSION_CLONED, finding.text);
}

/* No process uses the directory, so whatever answers as its member has another one. */
static void ask_for_original(struct data_state *data_state, const char *address)
{
    struct member_call original;

    ask(data_state, data_state->identity.member, address, &original);
    if (original.answer != NULL) {
        find_copy(data_state, address);
    }
    member_calls_release(&original, 1);
}

/* An old node.json has no listener. */
static const char *listener_of(const struct node_identity *identity)
{
    return identity->data_listen[0] != '\0' ? identity->data_listen : identity->data_address;
}

void member_probe_if_moved(struct data_state *data_state)
{
    PRE(data_state->kind == DATA_MEMBER);
    if (!data_state->is_running && !own_address_is_local(listener_of(&data_state->identity))) {
        ask_for_original(data_state, data_state->identity.data_address);
    }
}

/* It asks at the listener, because an address behind NAT may not lead back to this machine. */
static void ask_own_process(const struct data_state *data_state, struct member_call *out)
{
    const char *listener = listener_of(&data_state->identity);
    char loopback[ADDRESS_MAX];

    address_at("127.0.0.1", listener, loopback);
    ask(data_state, data_state->identity.member,
        address_is_wildcard(listener) ? loopback : listener, out);
}

/* A node that is alone leads itself, which proves nothing. Every machine from an image with the
 * package has the same such node. */
static bool is_alone(const struct member_call *own)
{
    return json_member_int(own->answer, "members", 0) == 1;
}

enum error member_probe_level(const struct data_state *data_state, struct reason *why)
{
    struct member_call own;
    bool can_replace;

    PRE(data_state->kind == DATA_MEMBER && data_state->is_running);
    ask_own_process(data_state, &own);
    /* Replacing a process of this release changes nothing, whatever the cluster's level is. */
    can_replace = is_alone(&own) || json_member_int(own.answer, "level", 0) > LEVEL_FLOOR ||
                  json_member_int(own.answer, "cluster_level", 0) >= LEVEL_FLOOR;
    member_calls_release(&own, 1);
    return can_replace ? OK
                       : fail(why, ERROR_UNSUPPORTED,
                              "nothing was changed, because a cluster that is older than version "
                              "0.%u cannot be "
                              "upgraded node by node: stop all its nodes, upgrade them all, and "
                              "then start them. A single node only needs a restart",
                              LEVEL_FLOOR);
}

/* The peer knows a member with this id, which may be another machine's. */
static void look_for_original(struct data_state *data_state, const struct member_call *own,
                              const struct member_call *peer)
{
    const char *known;
    char id[17];

    snprintf(id, sizeof id, "%016" PRIx64, data_state->identity.member);
    known = json_member_string(json_object_get(peer->answer, "addresses"), id);
    if (!data_state->is_running) {
        ask_for_original(data_state, known != NULL ? known : peer->address);
    } else if (is_alone(own) && json_member_int(own->answer, "process", 0) !=
                                    json_member_int(peer->answer, "process", 0)) {
        find_copy(data_state, peer->address);
    }
}

/* Returns false if the peer cannot tell. One that hears no leader may have missed a deletion. */
static bool ask_peer(struct data_state *data_state, const struct member_call *own, const char *peer,
                     struct reason *why)
{
    struct member_call call;
    struct reason finding;
    bool is_member;

    ask(data_state, 0, peer, &call);
    is_member = survey_find_led(&call, 1) != NULL;
    if (call.status == 403) {
        reason_set(&finding, "the node at %s reports that this node was removed from the cluster",
                   peer);
        data_state_exclude(data_state, EXCLUSION_DELETED, finding.text);
    } else if (call.is_foreign) {
        reason_set(&finding,
                   "this node is shut out: it does not trust the certificate of the node at %s",
                   peer);
        data_state_exclude(data_state, EXCLUSION_SHUT_OUT, finding.text);
    } else if (is_member) {
        look_for_original(data_state, own, &call);
    } else {
        reason_set(why, "the node at %s cannot confirm that %s is still a member: %s", peer,
                   data_state->identity.name,
                   call.answer != NULL ? "it has no leader" : call.why.text);
    }
    member_calls_release(&call, 1);
    return is_member || data_state->kind != DATA_MEMBER;
}

enum error member_probe(struct data_state *data_state, const char (*peers)[80], size_t n_peers,
                        bool *is_working, struct reason *why)
{
    struct member_call own = {.answer = NULL};
    bool is_led, is_known;

    PRE(data_state->kind == DATA_MEMBER && n_peers > 0);
    if (data_state->is_running) {
        ask_own_process(data_state, &own);
    } else {
        ask_for_original(data_state, data_state->identity.data_address);
    }
    is_led = survey_find_led(&own, 1) != NULL;
    is_known = (is_led && !is_alone(&own)) || data_state->kind != DATA_MEMBER;
    for (size_t i = 0; i < n_peers && !is_known; i++) {
        is_known = ask_peer(data_state, &own, peers[i], why);
    }
    *is_working = is_led && data_state->kind == DATA_MEMBER;
    member_calls_release(&own, 1);
    return is_known ? OK : ERROR_UNAVAILABLE;
}
