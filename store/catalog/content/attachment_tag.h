#ifndef STORE_CATALOG_CONTENT_ATTACHMENT_TAG_H
#define STORE_CATALOG_CONTENT_ATTACHMENT_TAG_H

#include "base/bytes.h"

struct digest;

/* True for the tags under which clients attach signatures and the like to an image:
 * "sha256-<hex>.sig". promotion/record/attachment.h has the rest about them. */
static inline bool attachment_tag_is(struct bytes tag)
{
    return bytes_starts_with(tag, BYTES_LITERAL("sha256-")) ||
           bytes_starts_with(tag, BYTES_LITERAL("sha512-"));
}

/* The digest that a tag of the tag schemes stands for. False for other tags, and for those of a
 * SHA-512, which hold only a part of it. */
bool attachment_subject(struct bytes tag, struct digest *subject);

#endif
