#ifndef NODE_REGISTRY_ELSEWHERE_H
#define NODE_REGISTRY_ELSEWHERE_H

struct buffer;
struct catalog_txn;
struct digest;
struct exchange;

/* If a client requests content by digest through a virtual repository, any member can provide it,
 * since the bytes are the same. If the name's owner lacks the content, this looks for another
 * member that has it and from which the caller may pull. True: the route now names that repository,
 * so look up the content again. Does nothing for a HEAD by a caller who may push to the owner by
 * this name: clients do not push content that a HEAD finds. */
bool content_find_elsewhere(struct exchange *exchange);
/* The same search without a change of the route. The other repository's name is written to out,
 * which must be empty. */
bool content_is_elsewhere(struct exchange *exchange, struct catalog_txn *txn,
                          const struct digest *digest, struct buffer *out);

#endif
