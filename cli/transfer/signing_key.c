/* `caisson signing-key ...`: the key with which a cluster signs its exports, and the trusted keys
 * of other clusters. */

#include "cli/transfer/signing_key.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"
#include "cli/transfer/layout.h"
#include "cli/transfer/signed_list.h"

#include <stdio.h>

#define NAME_A_CLUSTER "name one cluster by letters, digits, '.', '_' and '-'"

static void print_key(const json_t *body)
{
    const char *pem = json_member_string(body, "pem");

    printf("%s", pem != NULL ? pem : "");
}

static int run_show(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/signing-key", print_key);
}

static void print_keys(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"CLUSTER", "name"}, {"KEY", "key"}, {"ADDED", "added"}, {"BY", "by"}, {0},
    };

    cli_table_list(columns, json_object_get(body, "keys"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/signing-keys", print_keys);
}

static int run_add(const struct cli_args *args)
{
    char hex[2 * sizeof(struct signed_key) + 1];
    struct cli_call call = {.method = "PUT",
                            .path = CLI_PATH("/api/v1/signing-keys/%s", args->items[0])};
    struct reason why = {""};
    struct signed_key key;

    if (signed_key_read(args->items[1], &key, &why) != OK) {
        return cli_fail(CLI_FAILED, "%s", why.text);
    }
    hex_format(bytes_of(key.bytes, sizeof key.bytes), hex);
    call.body = json_pack("{s:s}", "key", hex);
    return cli_send_and_say(args->client, &call, "exports of %s can be imported", args->items[0]);
}

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/signing-keys/%s", args->items[0])};

    return cli_send_and_say(args->client, &call, "removed the key of %s", args->items[0]);
}

/* --- for imports ------------------------------------------------------------------------------ */

static void trust(struct source *source, const json_t *object)
{
    const char *text = json_member_string(object, "key");
    struct signed_key key;

    if (text != NULL && hex_parse(bytes_of_string(text), key.bytes, sizeof key.bytes)) {
        layout_trust(source, &key);
    }
}

void layout_trust_known(struct source *source, const struct cli_client *client)
{
    static const char *const paths[] = {"/api/v1/signing-key", "/api/v1/signing-keys"};

    for (size_t i = 0; i < 2 && layout_is_signed(source); i++) {
        const struct cli_call call = {.method = "GET", .path = paths[i]};
        struct cli_reply reply;
        const json_t *key;
        size_t k;

        /* If this user may not read the keys, the check's message has the remedy. */
        if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
            trust(source, reply.body);
            json_array_foreach(json_object_get(reply.body, "keys"), k, key)
            {
                trust(source, key);
            }
        }
        cli_reply_release(&reply);
    }
}

const struct cli_command cli_signing_key_commands[] = {
    {"signing-key", CLI_KEPT, "print the cluster's public key for signatures",
     "Usage: caisson signing-key [CLIENT OPTIONS]\n"
     "\n"
     "Prints the public key (Ed25519, PEM) of exports, receipts, proofs and drills. It never\n"
     "changes. Use it to verify exports of this cluster when you import them elsewhere.\n"
     "\n"
     "Example:\n"
     "  caisson signing-key > cluster.pub\n",
     CLI_ACTION(run_show)},
    {"signing-key list", CLI_KEPT, "list the trusted keys of other clusters",
     "Usage: caisson signing-key list [CLIENT OPTIONS]\n"
     "\n"
     "Lists the clusters whose exports can be imported without --trust.\n",
     CLI_ACTION(run_list)},
    {"signing-key add", CLI_KEPT, "trust the exports of another cluster",
     "Usage: caisson signing-key add CLUSTER FILE [CLIENT OPTIONS]\n"
     "\n"
     "Adds the key of another cluster, under any name: its exports can then be imported\n"
     "without --trust. FILE has the output of `caisson signing-key` from there.\n"
     "\n"
     "Example:\n"
     "  caisson signing-key add headquarters cluster.pub\n",
     CLI_ACTION(run_add, {2, 2, NAME_A_CLUSTER ", then the file with its key", cli_is_name})},
    {"signing-key remove", CLI_KEPT, "remove the key of another cluster",
     "Usage: caisson signing-key remove CLUSTER [CLIENT OPTIONS]\n"
     "\n"
     "Removes the key. Images that were imported stay.\n",
     CLI_ACTION(run_remove, {1, 1, NAME_A_CLUSTER, cli_is_name})},
    {0},
};
