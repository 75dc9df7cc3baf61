#include "cli/image_argument.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/report.h"
#include "node/core/peers/url_place.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/digests.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* --- the text --------------------------------------------------------------------------------- */

static bool is_whole(const char *text)
{
    struct digest digest;

    return digest_parse(bytes_of_string(text), &digest) == OK;
}

/* False: neither a digest nor the start of one. */
static bool digest_take(const char *text, struct cli_image *out)
{
    struct bytes digits;

    if (is_whole(text)) {
        snprintf(out->digest, sizeof out->digest, "%s", text);
    } else if (digits_read(bytes_of_string(text), &digits)) {
        snprintf(out->digest, sizeof out->digest, "sha256:" BYTES_FMT, BYTES_ARG(digits));
    }
    return out->digest[0] != '\0';
}

/* Only the server's own host is dropped: any other word may be part of a repository's name, and a
 * command that was meant for another registry must not act on this one. */
static const char *without_host(const char *server, const char *text)
{
    const char *host = url_without_scheme(server);
    size_t size = strcspn(host, "/");

    return strncasecmp(text, host, size) == 0 && text[size] == '/' ? text + size + 1 : text;
}

bool cli_image_parse(const char *text, struct cli_image *out)
{
    struct bytes repository = bytes_of(text, strcspn(text, ":@"));
    const char *rest = text + repository.size;

    *out = (struct cli_image){.repository = ""};
    if (!repository_name_is_valid(repository)) {
        return false;
    }
    memcpy(out->repository, repository.data, repository.size);
    memcpy(out->named, repository.data, repository.size);
    if (rest[0] == ':') {
        struct bytes tag = bytes_of(rest + 1, strcspn(rest + 1, "@"));

        if (!tag_is_valid(tag)) {
            return false;
        }
        memcpy(out->tag, tag.data, tag.size);
        rest += 1 + tag.size;
    }
    return rest[0] == '\0' || digest_take(rest + 1, out);
}

static int refuse(const char *text)
{
    return cli_fail(CLI_USAGE,
                    "'%.200s' is not a valid image reference: write REPOSITORY:TAG, "
                    "REPOSITORY@DIGEST, or at least %u digits of a digest",
                    text, DIGITS_MIN);
}

int cli_image_split(const struct cli_client *client, const char *text, struct cli_image *out)
{
    const char *name = without_host(client->server, text);
    size_t first = strcspn(name, "/");

    if (cli_image_parse(name, out)) {
        return CLI_OK;
    }
    if (name[first] == '/' && memchr(name, ':', first) != NULL) {
        return cli_fail(
            CLI_USAGE,
            "'%.200s' is not at %s: omit the host, or select that registry with --server", text,
            client->server);
    }
    return strpbrk(name, ":@") != NULL
               ? refuse(text)
               : cli_fail(CLI_USAGE, "'%.200s' is not a valid repository name, such as dev/web",
                          text);
}

static int read_any(const struct cli_client *client, const char *text, struct cli_image *out)
{
    int code;

    *out = (struct cli_image){.repository = ""};
    if (digest_take(text, out)) {
        return CLI_OK;
    }
    if (strncmp(text, "sha256:", 7) == 0 || strpbrk(text, ":@") == NULL) {
        return refuse(text);
    }
    code = cli_image_split(client, text, out);
    return code == CLI_OK && out->tag[0] == '\0' && out->digest[0] == '\0' ? refuse(text) : code;
}

const char *cli_image_text(const struct cli_image *image, char out[CLI_IMAGE_TEXT_MAX])
{
    if (image->tag[0] != '\0') {
        snprintf(out, CLI_IMAGE_TEXT_MAX, "%s:%s", image->repository, image->tag);
    } else {
        snprintf(out, CLI_IMAGE_TEXT_MAX, "%s%s%.19s", image->repository,
                 image->repository[0] != '\0' ? "@" : "", image->digest);
    }
    return out;
}

/* --- asking the server ------------------------------------------------------------------------ */

/* Both parts become parts of further requests, so they are checked. repository NULL: keep it. */
static int take(const char *repository, const char *digest, struct cli_image *image)
{
    if (!is_whole(digest) ||
        (repository != NULL && !repository_name_is_valid(bytes_of_string(repository)))) {
        return cli_fail(CLI_FAILED, "the server's response does not contain an image");
    }
    if (repository != NULL) {
        snprintf(image->repository, sizeof image->repository, "%s", repository);
    }
    snprintf(image->digest, sizeof image->digest, "%s", digest);
    return CLI_OK;
}

static int look_up_tag(const struct cli_client *client, bool may_lack, struct cli_image *image)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/repositories/%s/images/%s", image->repository, image->tag)};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);

    if (code == CLI_OK && may_lack && (reply.status == 404 || reply.status == 403)) {
        cli_reply_release(&reply);
        return CLI_OK;
    }
    if (code == CLI_OK && reply.status == 404 && reply.body != NULL) {
        code = cli_fail(CLI_FAILED, "there is no image %s: see `caisson tag list %s`",
                        CLI_IMAGE_TEXT(image), image->repository);
    }
    code = code != CLI_OK ? code : cli_reply_check(&reply);
    if (code == CLI_OK) {
        code = take(cli_text(reply.body, "repository"), cli_text(reply.body, "digest"), image);
    }
    cli_reply_release(&reply);
    return code;
}

static int refuse_several(const struct cli_image *image, const json_t *answer)
{
    const json_t *match;
    size_t i;

    cli_note("%s matches several images; specify one of them:", CLI_IMAGE_TEXT(image));
    json_array_foreach(json_object_get(answer, "images"), i, match)
    {
        cli_note("  %s@%.19s", cli_text(match, "repository"), cli_text(match, "digest"));
    }
    if (json_is_true(json_object_get(answer, "is_cut"))) {
        cli_note("  and more");
    }
    return CLI_USAGE;
}

enum wish { WISH_DIGEST, WISH_REPOSITORY, WISH_DELETED };

static int look_up_digits(const struct cli_client *client, enum wish wish, struct cli_image *image)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/digests?prefix=%s&repository=%s&deleted=%s", image->digest,
                         image->repository, wish == WISH_DELETED ? "true" : "false")};
    const json_t *matches, *first;
    json_t *answer;
    int code = cli_fetch(client, &call, &answer);

    if (code != CLI_OK) {
        return code;
    }
    matches = json_object_get(answer, "images");
    first = json_array_get(matches, 0);
    if (first == NULL) {
        code = cli_fail(CLI_FAILED, "there is no image %s that you have permission to pull",
                        CLI_IMAGE_TEXT(image));
    } else if (json_array_size(matches) == 1) {
        code = take(cli_text(first, "repository"), cli_text(first, "digest"), image);
    } else if (wish == WISH_DIGEST && json_member_int(answer, "digests", 0) == 1) {
        code = take(NULL, cli_text(first, "digest"), image);
    } else {
        code = refuse_several(image, answer);
    }
    json_decref(answer);
    return code;
}

static int complete(const struct cli_client *client, enum wish wish, struct cli_image *image)
{
    if (image->digest[0] == '\0') {
        return look_up_tag(client, false, image);
    }
    return is_whole(image->digest) && (wish == WISH_DIGEST || image->repository[0] != '\0')
               ? CLI_OK
               : look_up_digits(client, wish, image);
}

int cli_image_read(const struct cli_client *client, const char *text, struct cli_image *out)
{
    int code = read_any(client, text, out);

    return code != CLI_OK ? code : complete(client, WISH_DIGEST, out);
}

int cli_image_locate(const struct cli_client *client, const char *text, struct cli_image *out)
{
    int code = read_any(client, text, out);

    return code != CLI_OK ? code : complete(client, WISH_REPOSITORY, out);
}

int cli_image_name(const struct cli_client *client, const char *text, struct cli_image *out)
{
    int code = read_any(client, text, out);

    return code != CLI_OK || out->digest[0] == '\0' ? code : complete(client, WISH_REPOSITORY, out);
}

int cli_image_try(const struct cli_client *client, const char *text, struct cli_image *out)
{
    int code = read_any(client, text, out);

    if (code != CLI_OK) {
        return code;
    }
    return out->digest[0] == '\0' ? look_up_tag(client, true, out)
                                  : complete(client, WISH_DIGEST, out);
}

int cli_image_recall(const struct cli_client *client, struct cli_image *image)
{
    return image->digest[0] == '\0' ? CLI_OK : complete(client, WISH_DELETED, image);
}
