#ifndef NODE_API_CONFIG_PROPOSALS_H
#define NODE_API_CONFIG_PROPOSALS_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>
#include <stdint.h>

/* The changes of pipelines, exceptions and retention rules that wait for a vote, as a plan needs
 * them: a vote could still make a change that the files no longer have. */

struct config_rights;
struct setting_handler;

/* It is valid during the visit. */
struct setting_proposal {
    const struct setting_handler *handler;
    struct bytes name, owner; /* The setting need not exist yet. */
    struct bytes author;
    struct bytes pipeline; /* One that votes on it. */
    struct digest revision;
};

/* Visit those that the caller may read. */
void proposals_walk(const struct config_rights *rights, uint64_t now_ms,
                    void (*visit)(void *data, const struct setting_proposal *proposal), void *data);
/* {"kind", "name", "author", "pipeline", "revision"}. The caller owns it. */
json_t *proposal_json(const struct setting_proposal *proposal);

#endif
