/* Members get TLS identity of a new CA one after the other, while blobs go between them. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "base/tls/tls.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_context.h"
#include "node/core/peers/peers.h"
#include "tests/lib/blob_client.h"

#include <stdatomic.h>
#include <unistd.h>

constexpr unsigned PEM_SIZE = 65536;

/* New TLS identity for one node. */
struct renewal {
    struct task task;
    struct test_node *node;
    struct buffer certificate, key, ca;
    atomic_bool is_done;
};

/* On the node's thread. */
static void renew_run(struct task *task)
{
    struct renewal *renewal = container_of(task, struct renewal, task);

    peers_renew(renewal->node->worker.peers, buffer_view(&renewal->certificate),
                buffer_view(&renewal->key), buffer_view(&renewal->ca));
    atomic_store(&renewal->is_done, true);
}

struct next_ca {
    struct buffer certificate, key, bridge;
};

static void renew(struct test_node *node, const struct next_ca *next)
{
    struct renewal renewal = {.node = node, .task = {.run = renew_run}};
    struct tls_options options = {.role = TLS_PEER, .cluster = TEST_CLUSTER};
    struct tls_context *fresh = NULL;
    struct buffer request;

    buffer_init(&request, PEM_SIZE);
    buffer_init(&renewal.certificate, PEM_SIZE);
    buffer_init(&renewal.key, PEM_SIZE);
    buffer_init(&renewal.ca, PEM_SIZE);
    assert_int_equal(tls_make_request(&renewal.key, &request, NULL), OK);
    assert_int_equal(tls_sign_request(buffer_view(&next->certificate), buffer_view(&next->key),
                                      buffer_view(&request), TEST_CLUSTER, node->id,
                                      &renewal.certificate, NULL),
                     OK);
    buffer_append(&renewal.certificate, buffer_view(&next->bridge));
    buffer_append(&renewal.ca, buffer_view(&next->certificate));
    buffer_append(&renewal.ca, buffer_view(&cluster.ca));
    options.certificate = buffer_view(&renewal.certificate);
    options.key = buffer_view(&renewal.key);
    options.ca = buffer_view(&renewal.ca);
    assert_int_equal(tls_context_open(&options, &fresh, NULL), OK);
    tls_context_renew(node->tls, fresh);
    mailbox_post(&node->worker.mailbox, &renewal.task);
    while (!atomic_load(&renewal.is_done)) {
        usleep(1000);
    }
    buffer_release(&request);
    buffer_release(&renewal.certificate);
    buffer_release(&renewal.key);
    buffer_release(&renewal.ca);
}

/* Through every node, and to every node: over connections of before and new ones. */
static void push_everywhere(unsigned round)
{
    char text[32];

    for (unsigned i = 0; i < NODES; i++) {
        struct bytes content = bytes_of(text, sizeof text);

        memset(text, 0, sizeof text);
        snprintf(text, sizeof text, "round %u at %u", round, i);
        push_blob(i, "a/b", content);
        for (unsigned k = 0; k < NODES; k++) {
            expect_content(k, "a/b", content);
        }
    }
}

static void test_peers__go_on_while_tls_identity_are_renewed(void **)
{
    struct next_ca next;

    buffer_init(&next.certificate, PEM_SIZE);
    buffer_init(&next.key, PEM_SIZE);
    buffer_init(&next.bridge, PEM_SIZE);
    assert_int_equal(tls_make_next_ca(buffer_view(&cluster.ca), buffer_view(&cluster.ca_key),
                                      &next.certificate, &next.key, &next.bridge, NULL),
                     OK);
    push_everywhere(0);
    for (unsigned i = 0; i < NODES; i++) {
        renew(&cluster.nodes[i], &next);
        push_everywhere(i + 1);
    }
    buffer_release(&next.certificate);
    buffer_release(&next.key);
    buffer_release(&next.bridge);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_peers__go_on_while_tls_identity_are_renewed,
                                        cluster_setup, cluster_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
