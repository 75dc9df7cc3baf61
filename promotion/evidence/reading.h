#ifndef PROMOTION_EVIDENCE_READING_H
#define PROMOTION_EVIDENCE_READING_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Attachments as people read them. Nothing is verified here, and no gate uses it. Any thread. */

struct digest;
struct scan_report;

constexpr int READING_TEXT_MAX = 500; /* Bytes; longer texts end in an ellipsis. */

/* Besides its content, a reading needs as much again for the payload of an envelope, the items that
 * it keeps, and trees of this many JSON values. */
constexpr int READING_VALUES_MAX = 200000;

/* Sees every item in turn, and chooses those that the reading keeps. NULL keeps all. */
struct reading_filter {
    bool (*keeps)(void *data, json_t *item);
    void *data;
};

/* The kind of attachment that a media type or predicate type announces: "sbom", "provenance",
 * "signature", "scan" or "other". NULL for envelopes, of which only the content tells. */
const char *reading_kind(const char *type);

/* Read an SPDX 2 or CycloneDX document, or an in-toto statement about the subject: bare, in a DSSE
 * envelope or in a Sigstore bundle. The content is overwritten. *out is the caller's, and has the
 * members "kind", "type" (of statements), "facts", "items" and "is_cut" of Attachment in
 * docs/openapi.yaml. ERROR_INVALID with a sentence, and *out is NULL. */
enum error reading_make(struct bytes content, const struct digest *subject,
                        const struct reading_filter *filter, json_t **out, struct reason *why);
/* Append to out what an attachment says, without its wrapping: the predicate of a statement about
 * the subject, or else the JSON document itself. It has at most the size of the content, which is
 * overwritten. ERROR_INVALID with a sentence. */
enum error reading_unwrap(struct bytes content, const struct digest *subject, struct buffer *out,
                          struct reason *why);
/* Like reading_make(), for the packages in a scanner's report. */
json_t *reading_of_packages(const struct scan_report *report, const struct reading_filter *filter);

#endif
