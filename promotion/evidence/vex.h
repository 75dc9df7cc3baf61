#ifndef PROMOTION_EVIDENCE_VEX_H
#define PROMOTION_EVIDENCE_VEX_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* OpenVEX documents, reduced to their claims about the subject of the in-toto statement:
 *
 *   "vex": {"id": "https://openvex.dev/docs/web", "version": 2,
 *           "purls": ["pkg:deb/debian/openssl@3.0.1", "pkg:apk/wolfi/git?arch=armv7"],
 *           "statements": [{"ids": ["CVE-2026-1111"], "time": "...Z", "status": "not_affected",
 *                           "packages": [0], "products": [1]}]}
 *
 * "packages" and "products" have indexes into "purls". A product is a package with all that it
 * contains, if it is the main module of a program. Without either, a statement is about the whole
 * image. "module", a package URL, narrows it to the packages in that program, and "arch": "arm64"
 * to the images of an index with that architecture. A document that does not count has
 * {"why": "a sentence"} instead. */

/* The most bytes of that form. A longer document has "cut": true beside its "why". */
constexpr size_t VEX_SIZE_MAX = 250 * 1024;

/* True if this is the type of a statement with such a document. */
bool vex_is_type(struct bytes predicate_type);

/* Does one of these statements exempt what it is about? */
bool vex_statement_exempts(const json_t *statement);

/* subject: the entry of the in-toto statement that names the image. revision: the verifier's; below
 * EVIDENCE_LEVEL_12_VERIFIER, packages have the form that the last release reads. */
void vex_read(const json_t *document, const json_t *subject, uint64_t revision, json_t *details);

#endif
