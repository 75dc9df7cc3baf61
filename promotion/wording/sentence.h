#ifndef PROMOTION_WORDING_SENTENCE_H
#define PROMOTION_WORDING_SENTENCE_H

#include "base/bytes.h"

#include <jansson.h>

/* Messages (promotion/wording/message.h) in English. apply must never store these sentences,
 * because their wording may differ between the members of a cluster. */

/* Has room for the sentence of any message, with its NUL. */
constexpr size_t SENTENCE_SIZE = 8192;

/* Writes the sentence for a written message, or for a plain sentence that apply has stored. Returns
 * out, which is cut to size bytes with the NUL. */
const char *sentence_write(struct bytes written, char *out, size_t size);
/* The same as a JSON string, which the caller owns. */
json_t *sentence_json(struct bytes written);

/* Replaces the messages in "detail" and "fix" of a gate's stored result by their sentences. */
void sentence_restore_gate(json_t *gate);
/* Does the same for the messages in the details of an audit record, which may be NULL. Texts that
 * are no messages stay as they are, because users may have written them. */
void sentence_restore_details(json_t *details);

#endif
