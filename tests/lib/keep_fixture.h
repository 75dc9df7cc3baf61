#ifndef TESTS_LIB_KEEP_FIXTURE_H
#define TESTS_LIB_KEEP_FIXTURE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/retention/retention_rules.h"
#include "tests/lib/catalog_fixture.h"

/* Retention rules, expiring tags and undeletion in a catalog. */

constexpr uint64_t UNDO_MS = 24 * 3600 * 1000;

/* A rule with one pattern of each kind; stage NULL: none. Other settings as in *keep. */
enum error put_rule_of(struct catalog_fixture *fixture, const char *name, const char *repositories,
                       const char *tags, const char *stage, const struct retention_rule *keep);

/* As put_rule_of() without a stage; it must succeed. */
void put_rule(struct catalog_fixture *fixture, const char *name, const char *repositories,
              const char *tags, struct retention_rule keep);

/* Let a tag expire in_ms from now. */
enum error expire_tag(struct catalog_fixture *fixture, const char *repository, const char *tag,
                      const struct digest *digest, uint64_t in_ms);

/* When the tag expires, as catalog_tag_expiry() says. */
uint64_t end_of(struct catalog_fixture *fixture, const char *repository, const char *tag);

/* tag "": all former tags. */
enum error undelete(struct catalog_fixture *fixture, const char *repository, const char *tag,
                    const struct digest *digest);

/* Delete a tag, as the user "cleaner". */
enum error delete_tag(struct catalog_fixture *fixture, const char *repository, const char *tag);

/* Whether the tag exists. */
bool has_tag(struct catalog_fixture *fixture, const char *repository, const char *tag);

#endif
