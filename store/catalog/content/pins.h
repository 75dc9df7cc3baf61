#ifndef STORE_CATALOG_CONTENT_PINS_H
#define STORE_CATALOG_CONTENT_PINS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

/* Pins keep a manifest in its repository even without a tag (struct pin:
 * store/catalog/untagged_lifetime.h). */

struct command_context;
struct command_id;
struct digest;
struct outcome;

/* The pins that are live at now_ms: of one manifest, of a repository (digest NULL), or all
 * (repository empty). */
#define PIN_FOR_EACH(pin, txn, repository, digest, now_ms)                                         \
    WALK_FOR_EACH (pin, pin_walk, pin_walk(txn, repository, digest, now_ms))
/* Those of a repository, or all, after this pin; its repository empty: from the start. */
#define PIN_FOR_EACH_AFTER(pin, txn, repository, after, now_ms)                                    \
    WALK_FOR_EACH (pin, pin_walk, pin_walk_after(txn, repository, after, now_ms))
struct pin_walk {
    /* Private. */
    struct table_cursor cursor;
    uint64_t now_ms;
};
struct pin_walk pin_walk(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest, uint64_t now_ms);
struct pin_walk pin_walk_after(struct catalog_txn *txn, struct bytes repository,
                               const struct pin *after, uint64_t now_ms);
bool pin_walk_next(struct pin_walk *walk, struct pin *out);
void pin_walk_close(struct pin_walk *walk);
/* The end of the pin with this repository, digest and holder, which may be past. UINT64_MAX: it has
 * none; 0: there is no such pin. */
uint64_t catalog_pin_end(struct catalog_txn *txn, const struct pin *pin);
/* Does only the registry itself set pins with this holder? Others are leases. */
bool pin_is_reserved(struct bytes holder);
/* Read a record of TABLE_PINS; out borrows from it. */
void pin_record_unpack(struct bytes key, struct bytes value, struct pin *out);

/* For promotion/, inside its own apply: add a pin, even on a manifest that does not exist. */
void catalog_pin(struct catalog_txn *txn, const struct pin *pin);
/* Remove a pin. ERROR_NOT_FOUND: there was none. */
enum error catalog_unpin(struct catalog_txn *txn, const struct pin *pin);
/* A tag moves away from a manifest: pin it as one of the tag's last `keep` revisions, so that a
 * rollback is possible. */
void catalog_keep_revision(const struct command_context *context, struct bytes repository,
                           struct bytes tag, const struct digest *digest, size_t keep);
/* Remove all those pins of a repository. */
void catalog_forget_revisions(struct catalog_txn *txn, struct bytes repository);

void command_pin_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                     const struct pin *pin);
/* The same, but a lease that ends later stays as it is. Needs LEVEL_GUARANTEES. */
void command_pin_extend(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct pin *pin);
void command_pin_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct pin *pin);

/* Fails the outcome if a live pin protects the manifest (digest NULL: any of the repository) from
 * deletion; pins of promotions and revisions do not. */
bool pins_check(const struct command_context *context, struct bytes repository,
                const struct digest *digest, struct outcome *outcome);
/* The manifest is gone: remove its pins. */
void pins_end(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);

#endif
