/* `caisson bucket show | create | update | delete`: the settings of the cluster's one bucket. */

#include "cli/doctor/bucket.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/bucket/checks.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/document.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

constexpr int PUT_TIMEOUT_MS = 180000;

static struct {
    const char *url, *endpoint, *region, *path_style, *storage_class, *keep_deleted, *read_only;
    const char *public_endpoint, *adopt_prefix, *delete_adopted, *encryption, *kms_key;
    struct edit_list redirect_networks;
    bool force;
} given;

static int64_t objects_of(const json_t *bucket, const char *key)
{
    return json_member_int(json_object_get(json_object_get(bucket, "state"), key), "objects", 0);
}

/* --- finding ---------------------------------------------------------------------------------- */

static int fetch(const struct cli_client *client, bool is_needed, json_t **out, uint64_t *seen)
{
    struct cli_reply reply;
    int code =
        cli_request(client, &(struct cli_call){.method = "GET", .path = BUCKET_PATH}, &reply);

    *out = NULL;
    if (code == CLI_OK && (is_needed || reply.status != 404)) {
        code = cli_reply_check(&reply);
        *out = code == CLI_OK ? json_incref(reply.body) : NULL;
    }
    *seen = reply.index;
    cli_reply_release(&reply);
    return code;
}

static int find_one(const struct cli_client *client, const char *name, json_t **out, uint64_t *seen)
{
    (void)name;
    return fetch(client, true, out, seen);
}

static int find_none(const struct cli_client *client, const char *name, json_t **out,
                     uint64_t *seen)
{
    int code = fetch(client, false, out, seen);

    (void)name;
    return *out == NULL ? code
                        : cli_fail(CLI_CONFLICT,
                                   "the cluster already has the bucket %s: change it with `caisson "
                                   "bucket update`",
                                   cli_text(*out, "url"));
}

/* --- changing --------------------------------------------------------------------------------- */

static bool changes(const struct setting_call *call, const char *key)
{
    const json_t *old = json_object_get(call->current, key);
    const json_t *new = json_object_get(call->change.call.body, key);

    return (old != NULL || new != NULL) && !json_equal(old, new);
}

/* First what the cluster would refuse anyway, then what takes long. */
static int check(struct setting_call *call)
{
    const struct cli_client *client = call->args->client;
    json_t *body = call->change.call.body, *trial = NULL;
    bool is_elsewhere = changes(call, "url") || changes(call, "endpoint");
    bool moves = is_elsewhere && objects_of(call->current, "stored") > 0;
    /* Only a write shows whether a server ignores the encryption, and a move is made read-only. */
    bool begins_to_encrypt = changes(call, "read_only") &&
                             !json_is_true(json_object_get(body, "read_only")) &&
                             json_member_string(body, "encryption") != NULL;
    struct cli_call put = call->change.call;
    int code;

    cli_add_force(body, given.force || moves);
    if (given.force || call->args->is_dry_run ||
        !(is_elsewhere || begins_to_encrypt || changes(call, "region") ||
          changes(call, "path_style") || changes(call, "storage_class") ||
          changes(call, "encryption") || changes(call, "kms_key"))) {
        return CLI_OK;
    }
    put.seen = 0;
    code = cli_dry_run(client, &put, &trial);
    json_decref(trial);
    code = code != CLI_OK ? code : bucket_test_settings(client, body);
    return code != CLI_OK || !moves ? code : bucket_verify_settings(client, body);
}

static int prepare_put(struct setting_call *call)
{
    static const struct edit_member members[] = {
        {"url", "url", &given.url, .is_needed = true},
        {"endpoint", "endpoint", &given.endpoint, .is_needed = true},
        {"region", "region", &given.region, .is_needed = true},
        {"path-style", "path_style", &given.path_style, EDIT_YES_NO, .is_fixed = true},
        {"storage-class", "storage_class", &given.storage_class},
        {"encryption", "encryption", &given.encryption},
        {"kms-key", "kms_key", &given.kms_key},
        {"keep-deleted", "keep_deleted", &given.keep_deleted},
        {"read-only", "read_only", &given.read_only, EDIT_YES_NO, .is_fixed = true},
        {"redirect-networks", "redirect_networks", .list = &given.redirect_networks},
        {"public-endpoint", "public_endpoint", &given.public_endpoint},
        {"adopt-prefix", "adopt_prefix", &given.adopt_prefix},
        {"delete-adopted", "delete_adopted", &given.delete_adopted, EDIT_YES_NO, .is_fixed = true},
        {},
    };
    json_t *body = edit_keep(call);
    int code;

    json_object_del(body, "state");
    given.url = call->verb == SETTING_CREATE ? call->name : given.url;
    snprintf(call->path, sizeof call->path, BUCKET_PATH);
    code = edit_apply(call, members);
    call->change.call.timeout_ms = PUT_TIMEOUT_MS;
    call->change.name = cli_text(body, "url");
    if (code != CLI_OK) {
        return code;
    }
    if (call->verb == SETTING_CREATE) {
        edit_done(call,
                  "Created the bucket %s. Content is stored there after you run `caisson "
                  "replication update --store both` or `--store bucket`.",
                  call->name);
    }
    return check(call);
}

static int prepare_delete(struct setting_call *call)
{
    call->change.call.path = given.force ? BUCKET_PATH "?force=true" : BUCKET_PATH;
    call->change.name = cli_text(call->current, "url");
    call->change.question = "Stop using the bucket?";
    edit_done(call, "The cluster no longer uses %s. Nothing in it was deleted.", call->change.name);
    return CLI_OK;
}

/* --- showing ---------------------------------------------------------------------------------- */

static void cell_amount(struct cli_table *table, const json_t *count)
{
    cli_table_cell(table, "%s", BUCKET_AMOUNT(count));
}

static void cell_any(struct cli_table *table, const json_t *count)
{
    cli_table_cell(table, "%s",
                   json_member_int(count, "objects", 0) > 0 ? BUCKET_AMOUNT(count) : "");
}

/* Prints nothing for a user who may not see the cluster's status. */
static void print_members(const struct cli_client *client)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/cluster"};
    struct cli_reply reply = {};

    if (!cli_is_quiet() && cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        cli_line("As each node sees it:");
        bucket_print_members(reply.body);
    }
    cli_reply_release(&reply);
}

static int run_show(const struct cli_args *args)
{
    static const struct cli_column fields[] = {
        {"BUCKET", "url"},
        {"ENDPOINT", "endpoint"},
        {"REGION", "region"},
        {"PATH STYLE", "path_style", cli_cell_yes},
        {"STORAGE CLASS", "storage_class"},
        {"ENCRYPTION", "encryption"},
        {"KMS KEY", "kms_key"},
        {"KEEP DELETED", "keep_deleted"},
        {"READ-ONLY", "read_only", cli_cell_yes},
        {"REDIRECT NETWORKS", "redirect_networks", cli_cell_list},
        {"PUBLIC ENDPOINT", "public_endpoint"},
        {"ADOPT PREFIX", "adopt_prefix"},
        {"DELETE ADOPTED", "delete_adopted", cli_cell_yes},
        {"DOWN", "why_down", .in = "state"},
        {"NO WRITES", "why_no_writes", .in = "state"},
        {"LAST WRITE", "write_failure", .in = "state"},
        {"LAST DELETE", "delete_failure", .in = "state"},
        {"LAST RENEWAL", "renewal_failure", .in = "state"},
        {"STORED", "stored", cell_amount, .in = "state"},
        {"NEEDS THE BUCKET", "needed", cell_any, .in = "state"},
        {"TO WRITE", "waiting", cell_any, .in = "state"},
        {"TO DELETE", "dead", cell_any, .in = "state"},
        {"MISSING", "missing", cell_any, .in = "state"},
        {"UNREADABLE", "unreadable", cell_any, .in = "state"},
        {},
    };
    json_t *bucket;
    uint64_t seen;
    int code = fetch(args->client, true, &bucket, &seen);

    if (code == CLI_OK && cli_wants_yaml()) {
        code = cli_document_show(args->client, "bucket", cli_text(bucket, "url"));
    } else if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(bucket);
    } else if (code == CLI_OK) {
        cli_fields_print(fields, bucket);
        print_members(args->client);
    }
    json_decref(bucket);
    return code;
}

/* --- the commands ----------------------------------------------------------------------------- */

static const struct cli_setting created = {"bucket", BUCKET_PATH, .find = find_none,
                                           .prepare = prepare_put};
static const struct cli_setting updated = {"bucket", BUCKET_PATH, .find = find_one,
                                           .prepare = prepare_put};
static const struct cli_setting deleted = {"bucket", BUCKET_PATH, .find = find_one,
                                           .prepare = prepare_delete};

static bool is_url(const char *text)
{
    return strncmp(text, "s3://", 5) == 0;
}

#define ONE_URL {1, 1, "specify the bucket as s3://NAME/PREFIX", is_url}
#define OPTIONS                                                                                    \
    CLI_OPTION("--endpoint", given.endpoint), CLI_OPTION("--region", given.region),                \
        CLI_OPTION("--path-style", given.path_style),                                              \
        CLI_OPTION("--storage-class", given.storage_class),                                        \
        CLI_OPTION("--encryption", given.encryption), CLI_OPTION("--kms-key", given.kms_key),      \
        CLI_DURATION_OPTION("--keep-deleted", given.keep_deleted),                                 \
        CLI_OPTION("--read-only", given.read_only),                                                \
        CLI_OPTION("--redirect-networks", given.redirect_networks.all),                            \
        CLI_OPTION("--public-endpoint", given.public_endpoint),                                    \
        CLI_OPTION("--adopt-prefix", given.adopt_prefix),                                          \
        CLI_OPTION("--delete-adopted", given.delete_adopted), CLI_OPTION("--force", given.force)
#define OPTIONS_HELP                                                                               \
    "  --endpoint URL                   the S3 endpoint, as https://HOST\n"                        \
    "  --region REGION                  the region, such as us-east-1\n"                           \
    "  --path-style yes|no              yes for HOST/NAME (default), no for NAME.HOST\n"           \
    "  --storage-class CLASS            storage class of new objects (default: the\n"              \
    "                                   bucket's)\n"                                               \
    "  --encryption KIND                server-side encryption of new objects:\n"                  \
    "                                   AES256, aws:kms or aws:kms:dsse (default: the\n"           \
    "                                   bucket's)\n"                                               \
    "  --kms-key KEY                    the ID, alias or ARN of the key for aws:kms\n"             \
    "  --keep-deleted TIME              how long to keep objects after garbage\n"                  \
    "                                   collection (default 7d)\n"                                 \
    "  --read-only yes|no               whether to block writes and deletes\n"                     \
    "  --redirect-networks CIDR         redirect clients in this network to the\n"                 \
    "                                   bucket for large layers that are not cached;\n"            \
    "                                   repeatable\n"                                              \
    "  --public-endpoint URL            the S3 endpoint for redirected clients\n"                  \
    "  --adopt-prefix PREFIX            the root directory of an old registry in this\n"           \
    "                                   bucket, for `image import --in-place`\n"                   \
    "  --delete-adopted yes|no          whether garbage collection also deletes\n"                 \
    "                                   adopted layers; yes cannot be undone\n"

static const struct cli_option create_options[] = {OPTIONS, {}};
static const struct cli_option update_options[] = {
    OPTIONS,
    CLI_OPTION("--url", given.url),
    EDIT_LIST_OPTIONS("redirect-networks", given.redirect_networks),
    EDIT_UNSET_OPTION,
    {},
};
static const struct cli_option delete_options[] = {CLI_OPTION("--force", given.force), {}};

const struct cli_command cli_bucket_commands[] = {
    {"bucket show", "show the bucket's settings and usage",
     "Usage: caisson bucket show\n\nExample:\n  caisson bucket show\n", CLI_ACTION(run_show)},
    {"bucket create", "add an S3-compatible bucket to the cluster",
     "Usage: caisson bucket create s3://NAME/PREFIX --endpoint URL --region REGION\n"
     "\n" OPTIONS_HELP
     "  --force                          skip the bucket test; if another cluster owns\n"
     "                                   the prefix, use it read-only\n"
     "\n"
     "The bucket must exist, and each node needs bucket_credentials or bucket_role in\n"
     "its configuration. Every node tests the bucket first. A prefix belongs to one\n"
     "cluster.\n"
     "\n"
     "Example:\n"
     "  caisson bucket create s3://images/prod --region eu-central-1 \\\n"
     "    --endpoint https://s3.example.com\n",
     CLI_SETTING(create, created, ONE_URL, create_options)},
    {"bucket update", "change the bucket's settings, or move to a copy",
     "Usage: caisson bucket update [OPTIONS]\n"
     "\n"
     "  --url s3://NAME/PREFIX           another bucket or prefix\n" OPTIONS_HELP
     "  --add-redirect-networks CIDR     add a redirect network\n"
     "  --remove-redirect-networks CIDR  remove a redirect network\n"
     "  --unset NAME                     reset an option to its default\n"
     "  --force                          do not test or verify the new location\n"
     "\n"
     "To move to another bucket, set --read-only yes, copy the whole prefix, and\n"
     "specify the new location. The cluster switches only if all objects are there.\n"
     "Then set --read-only no. If the new location needs another access key, add the\n"
     "line KEY:SECRET ENDPOINT to each node's bucket_credentials before the move.\n"
     "\n"
     "Example:\n"
     "  caisson bucket update --keep-deleted 30d\n",
     CLI_SETTING(update, updated, {}, update_options)},
    {"bucket delete", "stop using the bucket without deleting its objects",
     "Usage: caisson bucket delete [--force]\n"
     "\n"
     "  --force   continue even if content depends on the bucket; content that is not\n"
     "            on any disk is lost\n"
     "\n"
     "First set --store disk in all `caisson replication` settings, and wait until the\n"
     "disks have all content.\n"
     "\n"
     "Example:\n"
     "  caisson bucket delete\n",
     CLI_SETTING(delete, deleted, {}, delete_options)},
    {},
};
