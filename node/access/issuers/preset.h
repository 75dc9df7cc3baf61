#ifndef NODE_ACCESS_ISSUERS_PRESET_H
#define NODE_ACCESS_ISSUERS_PRESET_H

#include "base/bytes.h"
#include "store/catalog/origins.h"

#include <jansson.h>

/* Well-known issuers: their addresses, and the claims in their tokens. Pure. */

constexpr int CLAIM_TEXT_MAX = 512;

struct issuer_preset {
    const char *name;
    const char *url; /* NULL: each company has its own. */
    /* Claims that strangers cannot have: a trust rule must require at least one of them. Ends with
     * NULL; empty: the issuer serves a single company, and any claim will do. */
    const char *owners[4];
    /* The claims with the origin of a job and its source code; NULL: it has none. */
    const char *origins[ORIGIN_PARTS];
    /* The claim with the id of the user who started the job; NULL: it has none. With starter_after,
     * the id is only the part of the claim between that text and the next slash. */
    const char *starter, *starter_after;
    /* The claim with the event that started the job (promotion/evidence/ci_event.h); NULL: it has
     * none. */
    const char *event;
};

/* NULL if there is none with that name. */
const struct issuer_preset *issuer_preset(struct bytes name);
/* The shared issuer at this address; NULL if there is none. */
const struct issuer_preset *issuer_preset_at(const char *url);
/* "github, gitlab, ...", for messages. */
void issuer_preset_names(struct buffer *out);

/* The id at the issuer of the user who started the job. False if the token does not tell. */
bool issuer_preset_starter(const struct issuer_preset *preset, const json_t *claims,
                           char out[CLAIM_TEXT_MAX]);
/* True, with the event's name, if the token names an outsider's event, or an unknown one. */
bool issuer_preset_outside_event(const struct issuer_preset *preset, const json_t *claims,
                                 char out[CLAIM_TEXT_MAX]);

/* Find a claim by name, whose dots may lead into objects ("kubernetes.io.serviceaccount.uid"). NULL
 * if there is none. Borrowed. */
const json_t *claim_find(const json_t *claims, const char *name);
/* A claim as text, for comparison with rules: strings as they are, numbers and booleans as in JSON.
 * Returns false if it is missing, a list, an object, or too long. */
bool claim_text(const json_t *claims, const char *name, char out[CLAIM_TEXT_MAX]);

#endif
