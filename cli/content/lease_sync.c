/* `caisson lease sync`: leases for the images that the pods of a Kubernetes cluster have. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/duration.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/content/pods.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "node/core/peers/url_place.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/name.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

static struct {
    const char *holder, *lifetime, *file;
    struct cli_list registries;
    bool is_in_cluster;
} given;

struct sync {
    const struct cli_args *args;
    json_t *leases;            /* The server's answers, one for each image. */
    json_t *leased;            /* Their keys. */
    json_t *left_out, *failed; /* {"image", "pod", "reason"} */
    json_t *other_registries;  /* How many images each has. */
    json_int_t started_ms;     /* From the first answer; 0: the cluster lets leases expire. */
    int code;                  /* The exit code of the first failure. */
    bool is_stopped;           /* No further request would fare better. */
    bool is_uncached;          /* The last request named an image that a remote has not cached. */
};

/* --- names ------------------------------------------------------------------------------------ */

/* One spelling for each registry. */
static struct bytes usual_host(struct bytes host)
{
    if (bytes_ends_with(host, BYTES_LITERAL(":443"))) {
        host.size -= strlen(":443");
    }
    return bytes_equal_string(host, "index.docker.io") ||
                   bytes_equal_string(host, "registry-1.docker.io")
               ? BYTES_LITERAL("docker.io")
               : host;
}

/* As runtimes do: a first part is a host only if it looks like one. Returns the rest. */
static const char *split_host(const char *image, struct bytes *host)
{
    size_t size = strcspn(image, "/");

    *host = bytes_of(image, size);
    if (image[size] == '/' &&
        (strcspn(image, ".:") < size || bytes_equal_string(*host, "localhost"))) {
        *host = usual_host(*host);
        return image + size + 1;
    }
    *host = BYTES_LITERAL("docker.io");
    return image;
}

/* What stands here before the names of this host's images; NULL: they are not from here. */
static const char *prefix_of(struct bytes host)
{
    for (size_t i = 0; i < given.registries.n; i++) {
        const char *text = url_without_scheme(given.registries.items[i]),
                   *equals = strchr(text, '=');
        struct bytes ours = usual_host(bytes_of(text, strcspn(text, "/=")));

        if (ours.size == host.size &&
            strncasecmp((const char *)ours.data, (const char *)host.data, host.size) == 0) {
            return equals != NULL ? equals + 1 : "";
        }
    }
    return NULL;
}

/* The digest in an imageID; "": it has none. These are the forms:
 *
 *   HOST/NAME@sha256:...                     containerd (an index), CRI-O (an index or a platform)
 *   docker-pullable://HOST/NAME@sha256:...   Docker
 *   sha256:..., docker://sha256:..., HEX     the config's, if the node knows no other
 *
 * A node that has the image under several names gives any of them, and then perhaps the digest of
 * another manifest. *is_exact: it is the digest from a pull of this name. */
static void read_id(const char *id, const char *image, const char *tail,
                    char digest[DIGEST_TEXT_MAX], bool *is_exact)
{
    const char *text = url_without_scheme(id), *at = strrchr(text, '@');
    const char *digits = at != NULL ? at + 1 : text;
    size_t name_size = (size_t)(tail - image) + strcspn(tail, ":@");
    struct digest parsed;

    *is_exact = at != NULL && at == text + name_size && strncmp(text, image, name_size) == 0;
    if (snprintf(digest, DIGEST_TEXT_MAX, "%s%s", strchr(digits, ':') == NULL ? "sha256:" : "",
                 digits) >= (int)DIGEST_TEXT_MAX ||
        digest_parse(bytes_of_string(digest), &parsed) != OK) {
        digest[0] = '\0';
    }
}

/* --- requests --------------------------------------------------------------------------------- */

/* code: CLI_OK if it is no failure that this image has no lease. */
static void leave_out(struct sync *sync, const json_t *use, int code, const char *reason)
{
    json_array_append_new(code == CLI_OK ? sync->left_out : sync->failed,
                          json_pack("{s:s, s:O, s:s}", "image", cli_text(use, "image"), "pod",
                                    json_object_get(use, "pod"), "reason", reason));
    cli_note("%s of pod %s %s: %s", cli_text(use, "image"), cli_text(use, "pod"),
             code == CLI_OK ? "is skipped" : "has no lease", reason);
    sync->code = sync->code != CLI_OK ? sync->code : code;
}

static void take_answer(struct sync *sync, json_t *lease)
{
    const char *key = CLI_PATH("%s@%s", cli_text(lease, "repository"), cli_text(lease, "digest"));

    if (json_array_size(sync->leases) == 0) {
        sync->started_ms = json_member_int(lease, "started_ms", 0);
    }
    json_object_del(lease, "started_ms");
    if (json_object_get(sync->leased, key) == NULL) {
        json_object_set_new(sync->leased, key, json_true());
        json_array_append(sync->leases, lease);
    }
}

/* member: "digest" or "tag". False: there is no such image, and nothing was said. */
static bool lease(struct sync *sync, const json_t *use, const char *repository, const char *member,
                  const char *value)
{
    const struct cli_call call = {.method = "PUT",
                                  .path = "/api/v1/leases?finishes=true",
                                  .body = json_pack("{s:s, s:s, s:s, s:s, s:b, s:b}", "repository",
                                                    repository, member, value, "holder",
                                                    given.holder, "for", given.lifetime, "sync", 1,
                                                    "preview", (int)sync->args->is_dry_run)};
    struct cli_reply reply;
    int code = cli_request(sync->args->client, &call, &reply);
    const json_t *error = json_array_get(json_object_get(reply.body, "errors"), 0);
    bool is_missing = code == CLI_OK && reply.status == 404 && error != NULL;

    sync->is_uncached = strcmp(cli_text(reply.body, "result"), "uncached") == 0;
    is_missing = is_missing || sync->is_uncached;
    if (code == CLI_OK && reply.status == 403) {
        leave_out(sync, use, CLI_BLOCKED,
                  cli_text_or(error, "message", "the request was rejected"));
    } else if (!is_missing) {
        code = code != CLI_OK ? code : cli_reply_check(&reply);
        if (code == CLI_OK) {
            take_answer(sync, reply.body);
        } else {
            sync->is_stopped = true;
            sync->code = code;
            leave_out(sync, use, code, "the sync stops here");
        }
    }
    cli_reply_release(&reply);
    return !is_missing;
}

/* A leased digest is what the next node pulls, whatever this one calls the image. Without one, the
 * tag stands in for an id that says nothing here. */
static void lease_image(struct sync *sync, const json_t *use, const struct cli_image *image,
                        const char *running, bool is_exact)
{
    bool has_started = cli_text(use, "id")[0] != '\0', is_found;

    if (image->digest[0] != '\0') {
        is_found = lease(sync, use, image->repository, "digest", image->digest);
        if (is_exact && running[0] != '\0' && strcmp(running, image->digest) != 0 &&
            !sync->is_stopped) {
            (void)lease(sync, use, image->repository, "digest", running);
        }
    } else {
        is_found = running[0] != '\0' && lease(sync, use, image->repository, "digest", running);
        if (!is_found && !is_exact) {
            is_found = lease(sync, use, image->repository, "tag",
                             image->tag[0] != '\0' ? image->tag : "latest");
            if (is_found && has_started) {
                cli_note("%s of pod %s is identified by its tag, because the registry does not "
                         "know the image id that the Kubernetes node reports",
                         cli_text(use, "image"), cli_text(use, "pod"));
            }
        }
    }
    if (!is_found && sync->is_uncached) {
        leave_out(sync, use, CLI_OK, "it is not in the remote's cache");
    } else if (!is_found) {
        leave_out(sync, use, has_started ? CLI_FAILED : CLI_OK,
                  has_started ? "the running image is not in the registry"
                              : "it has not started, and the registry has no such image");
    }
}

static void sync_use(struct sync *sync, const json_t *use)
{
    const char *name = cli_text(use, "image");
    struct bytes host;
    const char *tail = split_host(name, &host), *prefix = prefix_of(host);
    bool is_library = bytes_equal_string(host, "docker.io") && strchr(tail, '/') == NULL, is_exact;
    char running[DIGEST_TEXT_MAX];
    struct cli_image image;
    struct digest pinned;

    if (prefix == NULL) {
        const char *key = CLI_PATH(BYTES_FMT, BYTES_ARG(host));

        json_object_set_new(sync->other_registries, key,
                            json_integer(json_member_int(sync->other_registries, key, 0) + 1));
    } else if (!cli_image_parse(CLI_PATH("%s%s%s%s", prefix, prefix[0] != '\0' ? "/" : "",
                                         is_library ? "library/" : "", tail),
                                &image) ||
               (image.digest[0] != '\0' &&
                digest_parse(bytes_of_string(image.digest), &pinned) != OK)) {
        leave_out(sync, use, cli_text(use, "id")[0] != '\0' ? CLI_FAILED : CLI_OK,
                  "this is not a valid image name");
    } else {
        read_id(cli_text(use, "id"), name, tail, running, &is_exact);
        lease_image(sync, use, &image, running, is_exact);
    }
}

/* --- the result ------------------------------------------------------------------------------- */

static size_t count(const json_t *leases, const char *result)
{
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(leases); i++) {
        n += strcmp(cli_text(json_array_get(leases, i), "result"), result) == 0;
    }
    return n;
}

static void print_text(const struct sync *sync, const struct pods *pods)
{
    const json_t *one;
    const char *host;
    size_t i;

    json_array_foreach(sync->leases, i, one)
    {
        if (cli_is_quiet()) {
            cli_line("%s@%s", cli_text(one, "repository"), cli_text(one, "digest"));
        } else if (strcmp(cli_text(one, "result"), "unchanged") != 0) {
            cli_line("%-7s  %s@%.19s", cli_text(one, "result"), cli_text(one, "repository"),
                     cli_text(one, "digest"));
        }
    }
    if (cli_is_quiet()) {
        return;
    }
    json_object_foreach(sync->other_registries, host, one)
    {
        cli_line("skipped: %" JSON_INTEGER_FORMAT " image%s of %s", json_integer_value(one),
                 cli_plural(json_integer_value(one)), host);
    }
    if (pods->n_ended > 0) {
        cli_line("skipped: %zu finished pod%s", pods->n_ended, cli_plural((int64_t)pods->n_ended));
    }
    cli_line("Leases of %s for %zu pod%s: %zu created, %zu renewed, %zu unchanged, %zu failed.%s",
             given.holder, pods->n_pods - pods->n_ended,
             cli_plural((int64_t)(pods->n_pods - pods->n_ended)), count(sync->leases, "taken"),
             count(sync->leases, "renewed"), count(sync->leases, "unchanged"),
             json_array_size(sync->failed),
             sync->args->is_dry_run ? " Nothing was changed: this is a dry run." : "");
}

static void print_result(const struct sync *sync, const struct pods *pods)
{
    json_t *result;

    if (!cli_wants_data()) {
        print_text(sync, pods);
        return;
    }
    result = json_pack("{s:s, s:I, s:I, s:O, s:O, s:O, s:O}", "holder", given.holder, "pods",
                       (json_int_t)pods->n_pods, "ended_pods", (json_int_t)pods->n_ended, "leases",
                       sync->leases, "left_out", sync->left_out, "failed", sync->failed,
                       "other_registries", sync->other_registries);
    cli_print_data(result);
    json_decref(result);
}

/* A run that protects nothing must not look like a success: kubectl prints an empty list when it is
 * refused, and a wrong host matches no image. */
static int judge(const struct sync *sync, const struct pods *pods)
{
    if (pods->n_others > 0) {
        cli_note("skipped: %zu object%s of a kind other than Pod", pods->n_others,
                 cli_plural((int64_t)pods->n_others));
    }
    if (sync->code != CLI_OK) {
        return sync->code;
    }
    if (pods->is_partial) {
        return cli_fail(
            CLI_FAILED,
            "the input is only one page of a longer list: list the pods without a limit");
    }
    if (pods->n_pods == pods->n_ended) {
        return cli_fail(CLI_FAILED, "the input has no running pods: check whether kubectl failed");
    }
    if (json_array_size(sync->leases) == 0 && json_array_size(sync->left_out) > 0) {
        return cli_fail(CLI_FAILED,
                        "nothing was leased: every image from this registry was skipped");
    }
    return json_array_size(sync->leases) > 0
               ? CLI_OK
               : cli_fail(CLI_FAILED,
                          "no pod uses an image from %s: if the pods use another name for this "
                          "registry, specify it with --registry",
                          url_without_scheme(given.registries.items[0]));
}

/* Only a run without any failure shows that the holder's other images have stopped. Even an image
 * that the registry does not know may be leased there under a new name. */
static int finish(const struct sync *sync)
{
    if (sync->args->is_dry_run || sync->started_ms == 0) {
        return CLI_OK;
    }
    return cli_fetch(sync->args->client,
                     &(struct cli_call){.method = "POST",
                                        .path = "/api/v1/lease-syncs",
                                        .body = json_pack("{s:s, s:I}", "holder", given.holder,
                                                          "started_ms", sync->started_ms)},
                     NULL);
}

/* --- the command ------------------------------------------------------------------------------ */

static int take_options(const struct cli_args *args)
{
    struct reason why;
    uint64_t ms;

    given.holder = given.holder != NULL ? given.holder : "kubernetes";
    given.lifetime = given.lifetime != NULL ? given.lifetime : "3d";
    if (!cli_is_plain(given.holder, "/:@", LEASE_HOLDER_MAX) ||
        lease_is_reserved(bytes_of_string(given.holder))) {
        return cli_fail(CLI_USAGE, "--holder accepts only letters, digits and '._-/:@', and must "
                                   "not begin with " LEASE_PROMOTION " or " LEASE_REVISION);
    }
    if (duration_parse(bytes_of_string(given.lifetime), &ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--for: %s", why.text);
    }
    for (size_t i = 0; i < given.registries.n; i++) {
        const char *text = url_without_scheme(given.registries.items[i]),
                   *rest = text + strcspn(text, "/=");

        if (rest == text || rest[0] == '/' ||
            (rest[0] == '=' && !repository_name_is_valid(bytes_of_string(rest + 1)))) {
            return cli_fail(CLI_USAGE, "--registry must be HOST or HOST=REMOTE, not '%.200s'",
                            given.registries.items[i]);
        }
    }
    if (given.registries.n == 0) {
        given.registries.items[given.registries.n++] = args->client->server;
    }
    return CLI_OK;
}

static int refuse_input(const struct pods *pods, enum error error, const struct reason *why)
{
    if (!given.is_in_cluster) {
        return cli_fail(CLI_USAGE, "the input, after %zu pod%s: %s", pods->n_pods,
                        cli_plural((int64_t)pods->n_pods), why->text);
    }
    return error == ERROR_DENIED
               ? cli_fail(CLI_BLOCKED,
                          "%s; the service account needs permission to list pods in all namespaces",
                          why->text)
               : cli_fail(CLI_FAILED, "cannot list %s pods: %s", pods->n_pods > 0 ? "all" : "the",
                          why->text);
}

/* file NULL: ask the API server. The pods before a fault get their leases all the same. */
static int sync_pods(const struct cli_args *args, FILE *file)
{
    struct sync sync = {.args = args,
                        .leases = json_array(),
                        .leased = json_object(),
                        .left_out = json_array(),
                        .failed = json_array(),
                        .other_registries = json_object()};
    struct reason why = {""};
    struct pods pods;
    enum error error = file != NULL ? pods_read(file, &pods, &why) : pods_list(&pods, &why);
    int code;

    for (size_t i = 0; i < json_array_size(pods.images) && !sync.is_stopped; i++) {
        sync_use(&sync, json_array_get(pods.images, i));
    }
    if (error == OK || pods.n_pods > 0) {
        print_result(&sync, &pods);
        (void)fflush(stdout);
    }
    code = error == OK ? judge(&sync, &pods) : refuse_input(&pods, error, &why);
    code = code != CLI_OK ? code : finish(&sync);
    json_decref(pods.images);
    json_decref(sync.leases);
    json_decref(sync.leased);
    json_decref(sync.left_out);
    json_decref(sync.failed);
    json_decref(sync.other_registries);
    return code;
}

static int run_sync(const struct cli_args *args)
{
    int code = take_options(args);
    FILE *file;

    if (code != CLI_OK) {
        return code;
    }
    if (given.is_in_cluster) {
        return given.file == NULL
                   ? sync_pods(args, NULL)
                   : cli_fail(CLI_USAGE, "specify either --in-cluster or --file, not both");
    }
    if (given.file == NULL || strcmp(given.file, "-") == 0) {
        return isatty(STDIN_FILENO)
                   ? cli_fail(CLI_USAGE, "this command reads a list of pods, for example: kubectl "
                                         "get pods -A -o json | caisson lease sync")
                   : sync_pods(args, stdin);
    }
    file = fopen(given.file, "re");
    if (file == NULL) {
        return cli_fail(CLI_USAGE, "cannot open %s: %m", given.file);
    }
    code = sync_pods(args, file);
    fclose(file);
    return code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--holder", given.holder),
    CLI_OPTION("--registry", given.registries),
    CLI_DURATION_OPTION("--for", given.lifetime),
    CLI_OPTION("-f", given.file),
    CLI_OPTION("--file", given.file),
    CLI_OPTION("--in-cluster", given.is_in_cluster),
    {},
};

const struct cli_command cli_lease_sync_commands[] = {
    {"lease sync", "lease the images that a Kubernetes cluster runs",
     "Usage: caisson lease sync [OPTIONS]\n"
     "\n"
     "  --holder NAME    where the pods run; default: kubernetes\n"
     "  --registry HOST  this registry's host in image names; may be repeated;\n"
     "                   default: the server's host. Use docker.io=hub if the\n"
     "                   Kubernetes nodes pull docker.io images through the remote hub\n"
     "  --for DURATION   the least time that a lease lasts; default: 3d\n"
     "  -f, --file FILE  the pods as JSON; default: standard input\n"
     "  --in-cluster     when running in a pod, get the pods of all namespaces from\n"
     "                   the Kubernetes API server\n"
     "\n"
     "Creates missing leases, and renews leases that have reached half of their\n"
     "lifetime. After its lifetime, a lease ends only when a successful sync no longer\n"
     "finds its image running. The command requires the lease permission.\n"
     "\n"
     "Exit codes: 1 a running image is not in the registry, or nothing could be\n"
     "leased; 2 a permission is missing.\n"
     "\n"
     "Example:\n"
     "  kubectl get pods -A -o json | caisson lease sync --holder cluster/prod-eu\n",
     CLI_ACTION(run_sync, CLI_NONE("lease sync"), options, .changes = true)},
    {},
};
