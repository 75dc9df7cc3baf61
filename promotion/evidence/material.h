#ifndef PROMOTION_EVIDENCE_MATERIAL_H
#define PROMOTION_EVIDENCE_MATERIAL_H

#include "base/error.h"

#include <jansson.h>

/* Reading the certificates and timestamps that came with a signature into struct
 * verification_material. */

struct verification_material;
struct refusal;

/* Decode one certificate or timestamp in base64, or all that cosign keeps in annotations and a
 * bundle in its verificationMaterial. ERROR_DENIED: unreadable, or too many. */
enum error material_add_certificate(struct verification_material *verification, const json_t *text,
                                    struct refusal *refusal);
enum error material_add_timestamp(struct verification_material *verification, const json_t *text,
                                  struct refusal *refusal);
enum error material_of_annotations(const json_t *annotations, struct verification_material *out,
                                   struct refusal *refusal);
enum error material_of_bundle(const json_t *material, struct verification_material *out,
                              struct refusal *refusal);

#endif
