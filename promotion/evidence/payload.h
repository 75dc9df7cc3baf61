#ifndef PROMOTION_EVIDENCE_PAYLOAD_H
#define PROMOTION_EVIDENCE_PAYLOAD_H

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Reading untrusted JSON and base64 inside evidence. what: a noun for it, used in refusals. */

struct evidence_claim;
struct refusal;

/* json_parse_foreign() with the limits of evidence; refuses with PAYLOAD_INVALID. */
enum error evidence_json(struct bytes text, const char *what, json_t **out,
                         struct refusal *refusal);
/* The same with JSON_TOKENS_MAX values, for the parts of a signature. They have a few dozen, and
 * their trees are in memory together. */
enum error evidence_small_json(struct bytes text, const char *what, json_t **out,
                               struct refusal *refusal);
/* The same for an envelope or a bundle. If it has the size that only a report may have, there is
 * memory for only JSON_TOKENS_MAX values. */
enum error evidence_envelope_json(struct bytes text, const char *what, json_t **out,
                                  struct refusal *refusal);
/* base64_decode() of a JSON text member into out; refuses with PAYLOAD_INVALID. */
enum error evidence_base64(const json_t *text, const char *what, enum base64_form form,
                           struct buffer *out, struct refusal *refusal);
/* The same for the text itself. */
enum error payload_decode(struct bytes text, const char *what, enum base64_form form,
                          struct buffer *out, struct refusal *refusal);

/* Empty the lists of files and relationships in the text of an SBOM, in place, before it is parsed:
 * they make up most of a large SBOM and are never read. If it still has too many values,
 * also remove CycloneDX's components that are files without a version, package URL or licence. A
 * file without a name stays in their place. The text must be writable, and its digest already
 * computed. */
void payload_skip_lists(struct bytes text);
/* The predicateType in the text of a statement, as it is written there. Borrowed; empty: none. */
struct bytes payload_predicate_type(struct bytes statement);
/* Set the claim to this type, or to unknown if the type is not a short, plain text. */
void payload_set_claim(struct bytes type, struct evidence_claim *out);
/* True for an in-toto statement with an SBOM. */
bool payload_is_sbom(struct bytes statement);

#endif
