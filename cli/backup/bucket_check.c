#include "cli/backup/bucket_check.h"

#include "cli/answers.h"
#include "cli/bucket_run.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/report.h"

#include <string.h>

constexpr unsigned DIGITS_MIN = 64; /* The fewest digits of a digest. */

/* True if the key's blob has no other copy, and the cluster still counts on its object; also if
 * that cannot be found out. */
static bool is_relied_on(const struct cli_client *client, const char *key)
{
    const char *algorithm = strstr(key, "blobs/sha512/") != NULL ? "sha512" : "sha256";
    size_t n = 0;
    json_t *blob = NULL;
    bool is_it;

    /* The last long run of hex digits is the digest, in our own keys and in adopted ones. */
    for (const char *at = key; *at != '\0'; at++) {
        size_t length = strspn(at, "0123456789abcdef");

        if (length >= DIGITS_MIN) {
            key = at;
            n = length;
            at += length - 1;
        }
    }
    is_it = cli_fetch(client,
                      &(struct cli_call){
                          .method = "GET",
                          .path = CLI_PATH("/api/v1/blobs/%s:%.*s", algorithm, (int)n, key)},
                      &blob) != CLI_OK ||
            (json_array_size(json_object_get(blob, "holders")) == 0 &&
             strcmp(cli_text(json_object_get(blob, "object"), "state"), "stored") == 0);
    json_decref(blob);
    return is_it;
}

/* An object that could not be read, and was not recorded as lost, is in an unknown state. */
static int check_unreadable(const struct cli_client *client, const json_t *findings)
{
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *finding = json_array_get(findings, i);

        if (strcmp(cli_text(finding, "what"), "unreadable") == 0 &&
            is_relied_on(client, cli_text(finding, "key"))) {
            return cli_fail(CLI_FAILED, "the bucket did not return %s", cli_text(finding, "key"));
        }
    }
    return CLI_OK;
}

/* The result of a run that was under way does not count: it may have passed an object before that
 * was lost. */
static enum bucket_check verify(const struct cli_client *client, bool reads_content)
{
    json_t *run = NULL;
    int code = cli_bucket_await_idle(client);

    if (code == CLI_OK) {
        code = cli_bucket_run(client, "verify", json_pack("{s:b}", "content", reads_content), &run);
    }
    if (code == CLI_OK && cli_text(run, "error")[0] != '\0') {
        code = cli_fail(CLI_FAILED, "the bucket verification did not finish: %s",
                        cli_text(run, "error"));
    }
    code = code != CLI_OK ? code : check_unreadable(client, json_object_get(run, "findings"));
    json_decref(run);
    return code == CLI_OK ? BUCKET_CHECK_DONE : BUCKET_CHECK_FAILED;
}

enum bucket_check backup_check_bucket(const struct cli_client *client, bool reads_content)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/bucket"};
    enum bucket_check result = BUCKET_CHECK_FAILED;
    struct cli_reply reply;

    if (cli_request(client, &call, &reply) == CLI_OK) {
        if (reply.status == 404) {
            result = BUCKET_CHECK_NO_BUCKET;
        } else if (reply.status == 401 || reply.status == 403) {
            result = BUCKET_CHECK_DENIED;
        } else if (cli_reply_check(&reply) == CLI_OK) {
            result = verify(client, reads_content);
        }
    }
    cli_reply_release(&reply);
    return result;
}

int backup_fail_unchecked(void)
{
    return cli_fail(CLI_FAILED, "it is unknown whether the bucket still has all layers. Run this "
                                "command again when `caisson bucket verify` works. If the bucket "
                                "is permanently gone, first run `caisson bucket delete --force`");
}
