/* `caisson signing-key ...`: the cluster's public keys, and the trusted keys of other clusters. */

#include "cli/transfer/signing_key.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"
#include "cli/transfer/layout.h"
#include "cli/transfer/signed_list.h"

#include <stdio.h>

#define NAME_A_CLUSTER "specify one cluster name, made of letters, digits, '.', '_' and '-'"

static struct {
    const char *file;
    bool shows_all;
} given;

static const struct cli_column columns[] = {
    {"CLUSTER", "name"},
    {"KEY", "key"},
    {"ADDED", "added", cli_cell_time},
    {"BY", "by", .is_minor = true},
    {},
};

static void print_own_key(const json_t *body)
{
    const char *pem = json_member_string(body, "pem");

    printf("%s", pem != NULL ? pem : "");
}

static void print_own_keys(const json_t *body)
{
    const json_t *next = json_object_get(body, "next"), *former;
    size_t i;

    cli_line("# The current key: %s", cli_text(body, "key"));
    print_own_key(body);
    if (next != NULL) {
        cli_line("# The next key: %s", cli_text(next, "key"));
        print_own_key(next);
    }
    json_array_foreach(json_object_get(body, "former"), i, former)
    {
        cli_line("# Replaced at %s: %s", cli_text(former, "replaced"), cli_text(former, "key"));
        print_own_key(former);
    }
}

static void print_key(const json_t *key)
{
    cli_fields_print(columns, key);
}

static int run_show(const struct cli_args *args)
{
    if (args->n == 0) {
        return cli_get(args->client, "/api/v1/signing-key",
                       given.shows_all ? print_own_keys : print_own_key);
    }
    return given.shows_all ? cli_fail(CLI_USAGE, "--all shows this cluster's keys: omit the name")
                           : cli_setting_show(args);
}

static void print_keys(const json_t *body)
{
    cli_table_list(columns, json_object_get(body, "keys"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/signing-keys", print_keys);
}

static int read_key(const struct setting_call *, json_t *body)
{
    const char *file = given.file;
    char hex[2 * sizeof(struct signed_key) + 1];
    struct reason why = {""};
    struct signed_key found[SIGNED_KEYS_MAX];
    size_t n;

    if (file == NULL) {
        return cli_fail(CLI_USAGE, "specify the key file: --key-file FILE");
    }
    if (signed_keys_read(file, found, &n, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (n > 1) {
        cli_note("%s has %zu keys, but only the first is used: add each key under its own name",
                 file, n);
    }
    hex_format(bytes_of(found[0].bytes, sizeof found[0].bytes), hex);
    json_object_set_new(body, "key", json_string(hex));
    return CLI_OK;
}

static int prepare(struct setting_call *call)
{
    if (call->verb == SETTING_UPDATE) {
        edit_add_query(call, "replace", "true");
    }
    return CLI_OK;
}

static const struct cli_setting keys = {.noun = "signing-key",
                                        .path = "/api/v1/signing-keys",
                                        .list = "keys",
                                        .key = "name",
                                        .read = read_key,
                                        .prepare = prepare,
                                        .print = print_key};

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
    static const char *const lists[] = {"former", "keys"};

    for (size_t i = 0; i < 2 && layout_is_signed(source); i++) {
        const struct cli_call call = {.method = "GET", .path = paths[i]};
        struct cli_reply reply;
        const json_t *key;
        size_t k;

        /* If this user may not read the keys, the check's message has the remedy. */
        if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
            trust(source, reply.body);
            json_array_foreach(json_object_get(reply.body, lists[i]), k, key)
            {
                trust(source, key);
            }
        }
        cli_reply_release(&reply);
    }
}

int signing_key_check_unsigned(const struct cli_client *client, const char *name)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/signing-keys"};
    json_t *known;
    int code = cli_fetch(client, &call, &known);

    if (code == CLI_OK && json_array_size(json_object_get(known, "keys")) > 0) {
        code = cli_fail(CLI_BLOCKED,
                        "%s has no signed list, but this cluster expects signed exports (`caisson "
                        "signing-key list`). If another tool wrote it, import it with --force. If "
                        "`caisson image export` wrote it, it was changed: get a new copy",
                        name);
    }
    json_decref(known);
    return code;
}

static const struct cli_option options[] = {CLI_OPTION("--key-file", given.file), {}};
static const struct cli_option show_options[] = {CLI_OPTION("--all", given.shows_all), {}};

const struct cli_command cli_signing_key_commands[] = {
    {"signing-key list", "list the trusted keys of other clusters",
     "Usage: caisson signing-key list\n"
     "\n"
     "Lists the clusters whose exports can be imported without --trust. While there\n"
     "is one, files without a signed list can be imported only with --force.\n"
     "\n"
     "Example:\n"
     "  caisson signing-key list\n",
     CLI_ACTION(run_list)},
    {"signing-key show", "print this cluster's public key, or a trusted one",
     "Usage: caisson signing-key show [NAME] [--all]\n"
     "\n"
     "  --all    also print the next key, and the former keys that are not forgotten\n"
     "\n"
     "Without a name, prints the public half (Ed25519, PEM) of the key that now signs\n"
     "this cluster's exports, receipts, reports, proofs and drills. Give it to the\n"
     "clusters that import your exports. `caisson stage verify` and the option --trust\n"
     "of an import also accept the output of --all.\n"
     "\n"
     "Example:\n"
     "  caisson signing-key show > cluster.pub\n",
     CLI_ACTION(run_show, {0, 1, NAME_A_CLUSTER, cli_is_name}, show_options, .setting = &keys)},
    {"signing-key create", "trust the exports of another cluster",
     "Usage: caisson signing-key create NAME --key-file FILE\n"
     "\n"
     "  --key-file FILE  the output of `caisson signing-key show` on the other cluster\n"
     "\n"
     "Adds the key of another cluster, under any name. Its exports can then be\n"
     "imported without --trust.\n"
     "\n"
     "Example:\n"
     "  caisson signing-key create headquarters --key-file cluster.pub\n",
     CLI_SETTING(create, keys, {1, 1, NAME_A_CLUSTER, cli_is_name}, options)},
    {"signing-key update", "replace the key of another cluster",
     "Usage: caisson signing-key update NAME --key-file FILE\n"
     "\n"
     "  --key-file FILE  the output of `caisson signing-key show` on the other cluster\n"
     "\n"
     "Exports that were signed with the old key then need --trust.\n"
     "\n"
     "Example:\n"
     "  caisson signing-key update headquarters --key-file cluster.pub\n",
     CLI_SETTING(update, keys, {1, 1, NAME_A_CLUSTER, cli_is_name}, options)},
    {"signing-key delete", "stop trusting another cluster",
     "Usage: caisson signing-key delete NAME\n"
     "\n"
     "Removes the key. Images that were already imported are kept.\n"
     "\n"
     "Example:\n"
     "  caisson signing-key delete headquarters\n",
     CLI_SETTING(delete, keys, {1, 1, NAME_A_CLUSTER, cli_is_name})},
    {},
};
