#ifndef PROMOTION_EVIDENCE_PEM_H
#define PROMOTION_EVIDENCE_PEM_H

#include "base/bytes.h"
#include "base/error.h"

/* PEM texts, and struct verification_material filled from them. */

struct verification_material;
struct refusal;

typedef enum error (*pem_visit)(void *data, struct bytes der, struct reason *why);

/* Call visit with each block of a PEM text, until it returns an error. name: "CERTIFICATE", "X509
 * CRL". ERROR_INVALID: there is no block, or one with another name. */
enum error pem_each(struct bytes text, const char *name, pem_visit visit, void *data,
                    struct reason *why);

void material_init(struct verification_material *verification);
void material_release(struct verification_material *verification);
/* Add the certificates of a PEM text. ERROR_DENIED with the refusal: it has other blocks, or too
 * many. */
enum error material_add_pem(struct verification_material *verification, struct bytes pem,
                            struct refusal *refusal);

#endif
