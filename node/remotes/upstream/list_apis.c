#include "node/remotes/upstream/list_apis.h"

#include "base/escape.h"
#include "node/remotes/upstream/location.h"

#include <string.h>

#define CATALOG                                                                                    \
    .name = "_catalog", .path = "/v2/_catalog?n=1000", .form = {.member = "repositories"}
#define GITLAB .name = "GitLab's API", .login = API_BEARER, .form = {.full = 100}

static const struct list_api gitlab_project = {
    GITLAB, .path = "{gitlab}/api/v4/projects/{each}/registry/repositories?per_page=100",
    .field = "path", .may_refuse = true};

static const struct list_api artifactory_repository = {
    .name = "Artifactory's API",
    .path = "/artifactory/api/docker/{each}/v2/_catalog?n=1000",
    .form = {.member = "repositories"},
    .prefix = "{each}"};

static const struct list_api apis[] = {
    /* GHCR's catalog has everybody's repositories, sorted. */
    {.name = "_catalog",
     .service = "ghcr.io",
     .path = "/v2/_catalog?n=1000&last={first}%2F",
     .login = API_CATALOG,
     .form = {.member = "repositories"},
     .is_sorted = true},
    /* distribution, zot, Nexus, ECR and ACR. */
    {CATALOG, .login = API_CATALOG},
    /* Quay refuses the scope of the catalog (endpoints/v2/v2auth.py). */
    {CATALOG, .login = API_PLAIN},
    /* Harbor takes no tokens here, and only administrators (server/middleware/v2auth). */
    {CATALOG, .login = API_BASIC},
    /* server/v2.0/handler/repository.go. The CLI secret of a person who signs on with OpenID
     * Connect is good for images, but not here (server/middleware/security/oidc_cli.go). */
    {.name = "Harbor's API",
     .path = "/api/v2.0/repositories?page_size=100",
     .form = {.full = 100},
     .field = "name",
     .witness = "/api/v2.0/users/current"},
    /* https://docs.gitlab.com/api/container_registry/ */
    {GITLAB, .path = "{gitlab}/api/v4/groups/{below}/registry/repositories?per_page=100",
     .field = "path"},
    {GITLAB, .path = "{gitlab}/api/v4/projects/{below}/registry/repositories?per_page=100",
     .field = "path"},
    {GITLAB, .path = "{gitlab}/api/v4/projects?membership=true&simple=true&per_page=100",
     .field = "path_with_namespace", .each = &gitlab_project},
    /* https://docs.projectquay.io/api_quay.html#listrepos */
    {.name = "Quay's API",
     .path = "/api/v1/repository?namespace={first}",
     .login = API_BEARER,
     .form = {.member = "repositories", .cursor = "next_page"},
     .field = "name",
     .prefix = "{first}"},
    /* https://jfrog.com/help/r/jfrog-rest-apis/list-docker-repositories */
    {.name = "Artifactory's API",
     .path = "/artifactory/api/repositories?type=local&packageType=docker",
     .field = "key",
     .each = &artifactory_repository},
};
constexpr size_t N_APIS = sizeof apis / sizeof apis[0];

const struct list_api *list_api_at(size_t i)
{
    return i < N_APIS ? &apis[i] : NULL;
}

/* GitLab's API is on the host that issues the tokens. */
static struct bytes gitlab_url(const char *realm)
{
    const char *end = strstr(realm, "/jwt/auth");

    return bytes_of(realm, end != NULL ? (size_t)(end - realm) : 0);
}

/* Slashes too: GitLab takes "group%2Fproject" as one part of a path. */
static void escape_whole(struct buffer *out, struct bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        if (name.data[i] == '/') {
            buffer_append_string(out, "%2F");
        } else {
            escape_append(out, bytes_slice(name, i, 1));
        }
    }
}

bool list_api_write(const char *text, const struct list_facts *facts, bool is_url,
                    struct buffer *out)
{
    const struct {
        const char *word;
        struct bytes value;
        bool is_escaped;
    } words[] = {{"{below}", bytes_of_string(facts->below), is_url},
                 {"{first}", bytes_of(facts->below, strcspn(facts->below, "/")), is_url},
                 {"{each}", bytes_of_string(facts->each), is_url},
                 {"{gitlab}", gitlab_url(facts->realm), false}};

    while (*text != '\0') {
        size_t i = 0, n = sizeof words / sizeof words[0];

        while (i < n && strncmp(text, words[i].word, strlen(words[i].word)) != 0) {
            i++;
        }
        if (i == n) {
            buffer_append_byte(out, (uint8_t)*text++);
            continue;
        }
        if (words[i].value.size == 0) {
            return false;
        }
        (words[i].is_escaped ? escape_whole : buffer_append)(out, words[i].value);
        text += strlen(words[i].word);
    }
    return buffer_status(out) == OK;
}

static bool is_for_service(const struct list_api *api, const char *service)
{
    if (api->service != NULL) {
        return strcmp(api->service, service) == 0;
    }
    for (size_t i = 0; i < N_APIS; i++) {
        if (apis[i].service != NULL && strcmp(apis[i].service, service) == 0) {
            return false;
        }
    }
    return true;
}

bool list_api_applies(const struct list_api *api, const struct list_facts *facts)
{
    struct buffer path;
    bool is_known;

    if (!is_for_service(api, facts->service) || (api->login == API_BEARER && !facts->has_login) ||
        (api->login == API_PLAIN && facts->realm[0] == '\0')) {
        return false;
    }
    buffer_init(&path, LOCATION_MAX);
    is_known = list_api_write(api->path, facts, true, &path);
    buffer_release(&path);
    return is_known;
}
