#ifndef PROMOTION_GATES_SBOM_H
#define PROMOTION_GATES_SBOM_H

#include "promotion/gates/denied_package.h"
#include "promotion/gates/evidence.h"

#include <jansson.h>

/* The settings of the gate "sbom". Private to promotion/. */

constexpr int DENIED_PACKAGES_MAX = 64;

struct sbom_settings {
    struct evidence_rule rule;
    const json_t *formats, *licenses; /* NULL: any; none denied. */
    bool states_per_platform;
    size_t n_packages;
    struct denied_package packages[];
};

/* True if the gate has denyLicenses or denyPackages. */
bool sbom_denies(const struct sbom_settings *settings);

#endif
