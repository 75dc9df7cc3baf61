#ifndef NODE_API_SCANS_EXCEPTION_REACH_H
#define NODE_API_SCANS_EXCEPTION_REACH_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* Warnings about the stages that exceptions apply to. An exception is easily written for the
 * repository that an image comes from, but a gate compares it with the target. */

struct api_call;
struct catalog_txn;
struct pipeline;

/* The repository patterns of all stages with a vulnerabilities gate, as a new list. files: settings
 * that are being applied, whose pipelines are included; may be NULL. */
json_t *exception_gated_patterns(struct catalog_txn *txn, const json_t *files);
/* Removes the stages of other teams from that list, because a warning may name one. */
void exception_gated_keep_own(const struct api_call *call, json_t *gated);
/* If the glob can match none of these patterns, appends a warning to notes, in the form of
 * pattern_note() (node/api/pattern_matches.h). */
void exception_note_reach(const json_t *gated, struct bytes glob, json_t *notes);

/* For the approvers of a new document, who have never voted on exceptions that only its new
 * patterns reach: appends a sentence about each of them to the list "warnings" of the object. */
void exception_warn_of_document(struct catalog_txn *txn, const struct pipeline *in_force,
                                struct bytes document, uint64_t now_ms, json_t *object);

#endif
