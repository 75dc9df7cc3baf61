#include "promotion/evidence/source_url.h"

#include "base/bytes.h"

#include <string.h>

struct source_url source_url_read(const char *url)
{
    size_t size = strcspn(url, ":/");
    bool has_scheme = strncmp(url + size, "://", strlen("://")) == 0;
    const char *host = has_scheme ? url + size + strlen("://") : url, *path;
    struct source_url out;

    size = strcspn(host, "/@");
    host += host[size] == '@' ? size + 1 : 0;
    size = strcspn(host, has_scheme ? "/" : "/:");
    path = host + size + (host[size] != '\0');
    size = strcspn(path, "@");
    out = (struct source_url){.has_scheme = has_scheme,
                              .host = bytes_of(host, strcspn(host, "/:")),
                              .path = bytes_of(path, size),
                              .ref = path[size] != '\0' ? path + size + 1 : NULL};
    out.path.size -= bytes_ends_with(out.path, BYTES_LITERAL("/"));
    out.path.size -= bytes_ends_with(out.path, BYTES_LITERAL(".git")) ? strlen(".git") : 0;
    return out;
}

const char *source_url_workflow_file(const char *url)
{
    struct source_url address = source_url_read(url);
    const char *path = (const char *)address.path.data;
    const char *of_github = strstr(path, "/.github/workflows/"), *of_gitlab = strstr(path, "//");

    if (!address.has_scheme) {
        return NULL;
    }
    /* The file of a GitLab job may be in any folder, even in GitHub's. */
    return of_gitlab != NULL && (of_github == NULL || of_gitlab < of_github) ? of_gitlab
                                                                             : of_github;
}

const char *source_url_workflow_ref(const char *url)
{
    /* The names of files and of branches may both contain an '@'. */
    const char *at = strstr(url, "@refs/");

    at = at != NULL ? at : strrchr(url, '@');
    return at != NULL ? at + 1 : NULL;
}
