#ifndef NODE_REMOTES_UPSTREAM_PRESETS_H
#define NODE_REMOTES_UPSTREAM_PRESETS_H

#include "base/bytes.h"

/* Facts about common registries: their URL, token services and content hosts. Pure. Lists are texts
 * separated by spaces; ".a.example" means all subdomains. */

struct preset {
    const char *name;          /* In the settings of a remote: "docker-hub". */
    const char *upstream;      /* URL; NULL: each customer has another one. */
    const char *hosts;         /* Hosts of upstreams that are this registry. */
    const char *serves;        /* Hosts in image names; "": the upstream's own. */
    const char *auth_hosts;    /* Token services that may get the remote's login. */
    const char *content_hosts; /* Redirect targets. Only used with a proxy. */
    /* It answers 404 for unknown names to a login, so its refusals are always about rights. */
    bool admits_unknown;
};

/* NULL: no preset has this name. */
const struct preset *preset_find(const char *name);
/* The preset for this URL; "generic" for unknown hosts. Never NULL. */
const struct preset *preset_of_url(const char *url);
/* The i-th preset, for documents and messages; NULL after the last. */
const struct preset *preset_at(size_t i);

#endif
