#ifndef PROMOTION_RECORD_ATTACHMENT_H
#define PROMOTION_RECORD_ATTACHMENT_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/content/attachment_tag.h"

/* Attachments under tags of the tag schemes (sha256-<hex>.sig and the like). The manifests under
 * these tags grow: each signature adds a layer, each referrer an entry of an index. When the target
 * already has such a tag, the manifest with more entries wins, and no attachment is ever lost. If
 * the source is a remote and neither has all, the target keeps its own. */

struct catalog_txn;
struct manifest_record;

constexpr int ATTACHMENT_TAGS = 4;
constexpr int ATTACHMENT_TAG_ATT = 1; /* The number of ".att". */
constexpr int ATTACHMENT_TAG_SIG = 3; /* The number of ".sig". */
constexpr int ATTACHMENT_TAG_SIZE = DIGEST_HEX_MAX + 16;
/* The tags for a digest, by number: "sha256-<hex>" (an index of referrers), then with ".att",
 * ".sbom" and ".sig". */
void attachment_tag(const struct digest *subject, size_t number, char name[ATTACHMENT_TAG_SIZE]);
/* False if the repository has none of these tags, as for most images. It takes one lookup. */
bool attachment_has_tags(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *subject);

/* The artifact type of the receipts of a stage, by which other sites know them. */
#define ATTACHMENT_RECEIPT_TYPE "application/vnd.caisson.stage-receipt.v1"
/* Does the tag name a manifest of that type? */
bool attachment_is_receipt(struct catalog_txn *txn, struct bytes repository, struct bytes tag);

enum attachment_step {
    ATTACHMENT_SET,      /* Absent in the target, or the source has all of it and more. */
    ATTACHMENT_KEEP,     /* Equal, or the target has all of the source's and more. */
    ATTACHMENT_CONFLICT, /* Each has some that the other lacks: promotion/evaluation/merge.h. */
};

/* manifest: the digest that the tag names in source. */
enum attachment_step attachment_decide(struct catalog_txn *txn, struct bytes source,
                                       struct bytes target, struct bytes tag,
                                       const struct digest *manifest);
/* True if a manifest with these facts holds exactly the union of ours (in source) and theirs (in
 * target). */
bool attachment_is_union(struct catalog_txn *txn, struct bytes source, const struct digest *ours,
                         struct bytes target, const struct digest *theirs,
                         const struct manifest_record *facts);

#endif
