#include "node/remotes/upstream/presets.h"

#include "node/remotes/upstream/location.h"

#include <string.h>

static const struct preset presets[] = {
    {.name = "docker-hub",
     .upstream = "https://registry-1.docker.io",
     .hosts = "docker.io index.docker.io registry-1.docker.io registry.hub.docker.com",
     .serves = "docker.io",
     .auth_hosts = "auth.docker.io",
     .content_hosts = ".docker.com .r2.cloudflarestorage.com .amazonaws.com"},
    {.name = "ghcr",
     .upstream = "https://ghcr.io",
     .hosts = "ghcr.io",
     .serves = "ghcr.io",
     .auth_hosts = "",
     .content_hosts = ".githubusercontent.com"},
    {.name = "quay",
     .upstream = "https://quay.io",
     .hosts = "quay.io",
     .serves = "quay.io",
     .auth_hosts = "",
     .content_hosts = ".quay.io .amazonaws.com .cloudfront.net"},
    {.name = "mcr",
     .upstream = "https://mcr.microsoft.com",
     .hosts = "mcr.microsoft.com",
     .serves = "mcr.microsoft.com",
     .auth_hosts = "",
     .content_hosts = ".data.mcr.microsoft.com"},
    {.name = "ecr-public",
     .upstream = "https://public.ecr.aws",
     .hosts = "public.ecr.aws",
     .serves = "public.ecr.aws",
     .auth_hosts = "",
     .content_hosts = ".cloudfront.net .amazonaws.com"},
    {.name = "k8s",
     .upstream = "https://registry.k8s.io",
     .hosts = "registry.k8s.io",
     .serves = "registry.k8s.io",
     .auth_hosts = "",
     .content_hosts =
         ".registry.k8s.io .pkg.dev .amazonaws.com .cloudfront.net storage.googleapis.com"},
    {.name = "gitlab",
     .upstream = "https://registry.gitlab.com",
     .hosts = "registry.gitlab.com",
     .serves = "registry.gitlab.com",
     .auth_hosts = "gitlab.com",
     .content_hosts = ".gitlab-static.net storage.googleapis.com"},
    {.name = "ecr",
     .hosts = ".amazonaws.com .amazonaws.com.cn",
     .serves = "",
     .auth_hosts = "",
     .content_hosts = ".amazonaws.com .amazonaws.com.cn",
     .admits_unknown = true},
    {.name = "acr",
     .hosts = ".azurecr.io",
     .serves = "",
     .auth_hosts = "",
     .content_hosts = ".data.azurecr.io .blob.core.windows.net",
     .admits_unknown = true},
    {.name = "gar",
     .hosts = ".pkg.dev gcr.io .gcr.io",
     .serves = "",
     .auth_hosts = "",
     .content_hosts = ".pkg.dev .gcr.io storage.googleapis.com",
     .admits_unknown = true},
    {.name = "caisson",
     .hosts = "",
     .serves = "",
     .auth_hosts = "",
     .content_hosts = "",
     .admits_unknown = true},
    {.name = "generic", .hosts = "", .serves = "", .auth_hosts = "", .content_hosts = ""},
};
constexpr size_t N_PRESETS = sizeof presets / sizeof presets[0];

const struct preset *preset_at(size_t i)
{
    return i < N_PRESETS ? &presets[i] : NULL;
}

const struct preset *preset_find(const char *name)
{
    for (size_t i = 0; i < N_PRESETS; i++) {
        if (strcmp(presets[i].name, name) == 0) {
            return &presets[i];
        }
    }
    return NULL;
}

const struct preset *preset_of_url(const char *url)
{
    for (size_t i = 0; i < N_PRESETS; i++) {
        if (location_is_listed(url, presets[i].hosts)) {
            return &presets[i];
        }
    }
    return &presets[N_PRESETS - 1];
}
