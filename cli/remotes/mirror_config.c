
#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/remotes/remote.h"
#include "cli/report.h"
#include "store/catalog/remotes/remote_settings.h"

#include <stdio.h>
#include <string.h>

/* `caisson remote mirror-config`: configuration for container engines that pull images of other
 * registries through this cluster. */

struct mirror {
    const struct cli_client *client;
    char server[512]; /* Its URL, without a trailing slash. */
    const json_t *remotes;
    const char *host; /* The server's host and port. */
    bool is_plain;    /* HTTP without TLS. */
    int64_t port;     /* The port that serves docker.io at its root; 0: none. */
};

/* host: with a path if the remote stands for only that part of it, "ghcr.io/acme". */
typedef void (*visit_host)(const struct mirror *mirror, const char *remote, const char *host);

static void each_host(const struct mirror *mirror, visit_host visit)
{
    json_t *remote, *host;
    size_t i, k;

    json_array_foreach(mirror->remotes, i, remote)
    {
        json_array_foreach(json_object_get(remote, "serves"), k, host)
        {
            const char *name = json_is_string(host) ? json_string_value(host) : "";
            struct bytes path =
                remote_served_path(cli_text(remote, "upstream"), bytes_of_string(name));
            char place[2 * REMOTE_TEXT_MAX + 2];

            snprintf(place, sizeof place, "%s%s" BYTES_FMT, name, path.size > 0 ? "/" : "",
                     BYTES_ARG(path));
            visit(mirror, cli_text(remote, "name"), place);
        }
    }
}

/* One file for all registries: containerd tells the mirror which one it means. */
static void print_containerd(const struct mirror *mirror)
{
    cli_line(
        "# /etc/containerd/certs.d/_default/hosts.toml; containerd 1 also wants, in config.toml:");
    cli_line("# [plugins.\"io.containerd.grpc.v1.cri\".registry]");
    cli_line("#   config_path = \"/etc/containerd/certs.d\"");
    cli_line("[host.\"%s/mirror\"]", mirror->server);
    cli_line("  capabilities = [\"pull\", \"resolve\"]");
    if (mirror->client->ca_file != NULL) {
        cli_line("  ca = \"%s\"", mirror->client->ca_file);
    }
}

/* The length of the host name in "registry.example:5000/below". */
static int name_length(const char *host)
{
    size_t bracket = host[0] == '[' ? strcspn(host, "]") : 0;

    return (int)(bracket + strcspn(host + bracket, ":/"));
}

static void print_docker_host(const struct mirror *mirror, const char *remote, const char *host)
{
    if (strcmp(host, "docker.io") != 0) {
        return;
    }
    if (mirror->port > 0) {
        cli_line("{\"registry-mirrors\": [\"%s://%.*s:%lld\"]}",
                 mirror->is_plain ? "http" : "https", name_length(mirror->host), mirror->host,
                 (long long)mirror->port);
        return;
    }
    cli_line("{\"registry-mirrors\": [\"%s/mirror/%s\"]}", mirror->server, remote);
    fprintf(stderr, "caisson: only Docker with its containerd image store takes a path there; for "
                    "others, set mirror_listen in the nodes' configuration\n");
}

static void print_docker(const struct mirror *mirror)
{
    each_host(mirror, print_docker_host);
}

static void print_podman_host(const struct mirror *mirror, const char *remote, const char *host)
{
    cli_line("[[registry]]");
    cli_line("location = \"%s\"", host);
    cli_line("[[registry.mirror]]");
    cli_line("location = \"%s/%s\"", mirror->host, remote);
    if (mirror->is_plain) {
        cli_line("insecure = true");
    }
}

static void print_podman(const struct mirror *mirror)
{
    cli_line("# /etc/containers/registries.conf.d/caisson.conf");
    each_host(mirror, print_podman_host);
}

static void print_buildkit_host(const struct mirror *mirror, const char *remote, const char *host)
{
    if (strchr(host, '/') != NULL) {
        cli_line("# BuildKit has mirrors for whole hosts only, so none for %s.", host);
        return;
    }
    cli_line("[registry.\"%s\"]", host);
    cli_line("  mirrors = [\"%s/%s\"]", mirror->host, remote);
}

static void print_buildkit(const struct mirror *mirror)
{
    cli_line("# /etc/buildkit/buildkitd.toml");
    each_host(mirror, print_buildkit_host);
    if (mirror->is_plain) {
        cli_line("[registry.\"%s\"]", mirror->host);
        cli_line("  http = true");
    }
}

static const struct engine {
    const char *name;
    void (*print)(const struct mirror *mirror);
} engines[] = {{"containerd", print_containerd}, {"docker", print_docker},
               {"podman", print_podman},         {"cri-o", print_podman},
               {"buildkit", print_buildkit},     {0}};

static const struct engine *find_engine(const char *name)
{
    size_t i = 0;

    while (engines[i].name != NULL && strcmp(engines[i].name, name) != 0) {
        i++;
    }
    return engines[i].name != NULL ? &engines[i] : NULL;
}

static void warn(const json_t *remotes)
{
    json_t *remote;
    size_t i;

    json_array_foreach(remotes, i, remote)
    {
        if (json_array_size(json_object_get(remote, "serves")) > 0) {
            remote_warn_of_logins(cli_text(remote, "name"), json_object_get(remote, "state"));
        }
    }
}

static bool is_engine(const char *name)
{
    return find_engine(name) != NULL;
}

static int run(const struct cli_args *args)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/remotes"};
    const struct engine *engine = find_engine(args->items[0]);
    struct mirror mirror = {.client = args->client};
    struct cli_reply reply;
    int code = cli_send(args->client, &call, &reply);
    size_t size;

    PRE(engine != NULL);
    if (code == CLI_OK) {
        mirror.remotes = json_object_get(reply.body, "remotes");
        mirror.port = json_member_int(reply.body, "mirror_port", 0);
        mirror.is_plain = strncmp(args->client->server, "http://", 7) == 0;
        size = strlen(args->client->server);
        snprintf(mirror.server, sizeof mirror.server, "%.*s",
                 (int)(size - (args->client->server[size - 1] == '/')), args->client->server);
        mirror.host = mirror.server + (mirror.is_plain ? 7 : 8);
        engine->print(&mirror);
        warn(mirror.remotes);
    }
    cli_reply_release(&reply);
    return code;
}

static const char *const usage =
    "Usage: caisson remote mirror-config ENGINE [CLIENT OPTIONS]\n"
    "\n"
    "ENGINE is containerd, docker, podman, cri-o or buildkit. The server must be a URL that\n"
    "the engines reach. People then use the usual names of images, such as nginx or\n"
    "ghcr.io/org/app, and the engine asks the registry itself only if the cluster has no\n"
    "answer.\n"
    "\n"
    "Example:\n"
    "  caisson remote mirror-config containerd --server https://registry.example.com\n";

const struct cli_command cli_mirror_config_commands[] = {
    {"remote mirror-config", CLI_KEPT, "print the mirror settings for a container engine", usage,
     CLI_ACTION(run,
                {1, 1, "name one of containerd, docker, podman, cri-o and buildkit", is_engine})},
    {0},
};
