#ifndef PROMOTION_EVIDENCE_VEX_H
#define PROMOTION_EVIDENCE_VEX_H

#include "base/bytes.h"

#include <jansson.h>

/* OpenVEX documents, reduced to their claims about the subject of the in-toto statement:
 *
 *   "vex": {"id": "https://openvex.dev/docs/web", "version": 2, "statements": [
 *       {"ids": ["CVE-2026-1111"], "time": "...Z", "status": "not_affected",
 *        "packages": {"debian/openssl": ["3.0.1"], "wolfi/git?armv7": []}}]}
 *
 * Without packages, a statement is about the whole image; an empty list of versions means any.
 * "arch": "arm64" narrows the claim to the images of an index with that architecture. A document
 * that does not count has {"why": "a sentence"} instead.
 *
 * "inModules" is a second list, of statements that exempt packages only as parts of one "module", a
 * package URL (see scan_modules.h). It is separate because gates below LEVEL_11 would ignore that
 * limit. */

/* True if this is the type of a statement with such a document. */
bool vex_is_type(struct bytes predicate_type);

/* subject: the entry of the in-toto statement that names the image. */
void vex_read(const json_t *document, const json_t *subject, json_t *details);

#endif
