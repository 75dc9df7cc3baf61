#ifndef TESTS_LIB_SITE_FIXTURE_H
#define TESTS_LIB_SITE_FIXTURE_H

#include "store/catalog/member_labels.h"
#include "store/catalog/sites.h"
#include "tests/lib/catalog_fixture.h"

/* Members with labels, sites, and the holders of content, for a catalog at LEVEL_8 or later.
 */

/* A list of member ids, as the two arguments that functions take. */
#define IDS(...)                                                                                   \
    (const uint64_t[]){__VA_ARGS__}, sizeof((uint64_t[]){__VA_ARGS__}) / sizeof(uint64_t)

/* A member joins as a newcomer. Its name is node-N, where N is id modulo 100, so the member 102
 * replaces the member 2. */
enum error site_join_only(struct catalog_fixture *fixture, uint64_t id, struct label_change labels);
/* The same, and it announces the cluster's level. */
void site_join(struct catalog_fixture *fixture, uint64_t id, struct label_change labels);
enum error site_update_member(struct catalog_fixture *fixture, uint64_t id,
                              struct label_change labels);
enum error site_remove_member(struct catalog_fixture *fixture, uint64_t id);

enum error site_create(struct catalog_fixture *fixture, const char *name, unsigned copies);
enum error site_switch_to(struct catalog_fixture *fixture, const char *name);

/* Pushes the blob with this content to dev/a, in the slot SITE_SLOT. */
constexpr unsigned SITE_SLOT = 7;
enum error site_push(struct catalog_fixture *fixture, const char *content, const uint64_t *holders,
                     size_t n);
/* The member reports that it has got, or lost, a copy. */
void site_hold(struct catalog_fixture *fixture, uint64_t member, const struct digest *digest,
               bool is_present);

#endif
