
#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/remotes/remote.h"
#include "cli/report.h"
#include "store/catalog/remotes/remote_settings.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* `caisson remote client-config`: configuration for container engines that pull images of other
 * registries through this cluster. */

struct mirror {
    const struct cli_client *client;
    char server[512]; /* Its URL, without a trailing slash. */
    const json_t *remotes;
    json_t *lines;    /* The result. */
    const char *host; /* The server's host and port. */
    bool is_plain;    /* HTTP without TLS. */
    int64_t port;     /* The port that serves docker.io at its root; 0: none. */
};

[[gnu::format(printf, 2, 3)]]
static void add_line(const struct mirror *mirror, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    json_array_append_new(mirror->lines, json_vsprintf(format, arguments));
    va_end(arguments);
}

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
    add_line(mirror, "# /etc/containerd/certs.d/_default/hosts.toml; containerd 1 also needs this "
                     "in config.toml:");
    add_line(mirror, "# [plugins.\"io.containerd.grpc.v1.cri\".registry]");
    add_line(mirror, "#   config_path = \"/etc/containerd/certs.d\"");
    add_line(mirror, "[host.\"%s/mirror\"]", mirror->server);
    add_line(mirror, "  capabilities = [\"pull\", \"resolve\"]");
    if (mirror->client->ca_file != NULL) {
        add_line(mirror, "  ca = \"%s\"", mirror->client->ca_file);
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
        add_line(mirror, "{\"registry-mirrors\": [\"%s://%.*s:%lld\"]}",
                 mirror->is_plain ? "http" : "https", name_length(mirror->host), mirror->host,
                 (long long)mirror->port);
        return;
    }
    add_line(mirror, "{\"registry-mirrors\": [\"%s/mirror/%s\"]}", mirror->server, remote);
    fprintf(stderr, "caisson: Docker accepts a path in a mirror URL only with the containerd image "
                    "store; otherwise, set mirror_listen in the nodes' configuration\n");
}

static void print_docker(const struct mirror *mirror)
{
    each_host(mirror, print_docker_host);
}

static void print_podman_host(const struct mirror *mirror, const char *remote, const char *host)
{
    add_line(mirror, "[[registry]]");
    add_line(mirror, "location = \"%s\"", host);
    add_line(mirror, "[[registry.mirror]]");
    add_line(mirror, "location = \"%s/%s\"", mirror->host, remote);
    if (mirror->is_plain) {
        add_line(mirror, "insecure = true");
    }
}

static void print_podman(const struct mirror *mirror)
{
    add_line(mirror, "# /etc/containers/registries.conf.d/caisson.conf");
    each_host(mirror, print_podman_host);
}

static void print_buildkit_host(const struct mirror *mirror, const char *remote, const char *host)
{
    if (strchr(host, '/') != NULL) {
        add_line(mirror,
                 "# BuildKit supports mirrors only for whole hosts, so there is none for %s.",
                 host);
        return;
    }
    add_line(mirror, "[registry.\"%s\"]", host);
    add_line(mirror, "  mirrors = [\"%s/%s\"]", mirror->host, remote);
}

static void print_buildkit(const struct mirror *mirror)
{
    add_line(mirror, "# /etc/buildkit/buildkitd.toml");
    each_host(mirror, print_buildkit_host);
    if (mirror->is_plain) {
        add_line(mirror, "[registry.\"%s\"]", mirror->host);
        add_line(mirror, "  http = true");
    }
}

static const struct engine {
    const char *name;
    void (*print)(const struct mirror *mirror);
} engines[] = {{"containerd", print_containerd}, {"docker", print_docker},
               {"podman", print_podman},         {"cri-o", print_podman},
               {"buildkit", print_buildkit},     {}};

static const struct engine *find_engine(const char *name)
{
    size_t i = 0;

    while (engines[i].name != NULL && strcmp(engines[i].name, name) != 0) {
        i++;
    }
    return engines[i].name != NULL ? &engines[i] : NULL;
}

static bool is_engine(const char *name)
{
    return find_engine(name) != NULL;
}

static void print_lines(const struct cli_args *args, json_t *lines)
{
    if (cli_wants_data()) {
        json_t *document = json_pack("{s:s, s:O}", "engine", args->items[0], "lines", lines);

        cli_print_data(document);
        json_decref(document);
        return;
    }
    for (size_t i = 0; i < json_array_size(lines); i++) {
        cli_line("%s", json_string_value(json_array_get(lines, i)));
    }
}

static int run(const struct cli_args *args)
{
    const struct cli_call call = {.method = "GET", .path = REMOTES_PATH};
    const struct engine *engine = find_engine(args->items[0]);
    struct mirror mirror = {.client = args->client, .lines = json_array()};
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
        print_lines(args, mirror.lines);
        for (size_t i = 0; i < json_array_size(mirror.remotes); i++) {
            remote_warn_of_logins(json_array_get(mirror.remotes, i));
        }
    }
    json_decref(mirror.lines);
    cli_reply_release(&reply);
    return code;
}

const struct cli_command cli_mirror_config_commands[] = {
    {"remote client-config", "print the mirror settings for a container engine",
     "Usage: caisson remote client-config ENGINE\n"
     "\n"
     "ENGINE is containerd, docker, podman, cri-o or buildkit. Set --server to a\n"
     "URL that the engines can reach. Users can then keep the usual image names, such\n"
     "as nginx or ghcr.io/org/app. The engine contacts the upstream registry only if\n"
     "the cluster cannot serve the image.\n"
     "\n"
     "Example:\n"
     "  caisson remote client-config containerd --server https://registry.example.com\n",
     CLI_ACTION(run, {1, 1, "specify containerd, docker, podman, cri-o or buildkit", is_engine})},
    {},
};
