#ifndef NODE_REGISTRY_MANIFEST_ANSWER_H
#define NODE_REGISTRY_MANIFEST_ANSWER_H

/* Common parts of the answers to GET and HEAD of a manifest. */

struct digest;
struct exchange;

/* Set the headers for the digest. lasting: the request named the digest, so clients may cache the
 * answer. False: a condition of the request was answered with 304 or 412. */
bool manifest_answer_open(struct exchange *exchange, const struct digest *digest, bool lasting);

#endif
