#ifndef NODE_ACCESS_DIRECTORY_GROUPS_H
#define NODE_ACCESS_DIRECTORY_GROUPS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/access/directory/person.h"
#include "node/access/directory/server.h"
#include "store/catalog/access/external_identities.h"

#include <stddef.h>
#include <stdint.h>

/* Finds the mapped groups (store/catalog/access/external_identities.h) of a person, including
 * membership through other groups. Each kind of server has its quick way: Active Directory lists
 * the security ids of all groups of a person, 389ds their names; others need one search for each
 * level. */

struct ldap_link;

constexpr unsigned SID_MAX = 68;
constexpr unsigned GROUPS_DEPTH_MAX = 10;
constexpr unsigned GROUPS_SEEN_MAX = 1000;
constexpr unsigned GROUPS_RESOLVED_MS = 600 * 1000; /* After this, ids are resolved again. */
constexpr unsigned GROUPS_MISSING_MS =
    5 * 1000; /* The same while the server lacks one of the groups. */

struct mapped_group {
    uint8_t id[EXTERNAL_GROUP_SIZE]; /* The mapping's id. */
    char *name;                      /* The group's name in the directory, normalized (name.h). */
    char *given;                     /* The same as written in the mapping. */
    uint8_t sid[SID_MAX];            /* For Active Directory. */
    size_t sid_size;                 /* 0: the server has no such group. */
};

struct mapped_groups {
    struct mapped_group *list;
    size_t n;
    uint64_t resolved_ms; /* The time when the ids were resolved; 0: not yet. */
    bool has_missing;     /* Some were not found then. */
};

void mapped_groups_add(struct mapped_groups *groups, const uint8_t id[EXTERNAL_GROUP_SIZE],
                       struct bytes name);
void mapped_groups_clear(struct mapped_groups *groups);

/* The groups of a person. */
struct memberships {
    uint8_t mapped[EXTERNAL_GROUPS_MAX * EXTERNAL_GROUP_SIZE]; /* Ascending, each once. */
    size_t n_mapped;
    size_t n_found; /* Including groups that are not mapped. */
    bool is_cut;    /* There are more levels or groups than the limits allow. */
    bool is_full;   /* Mapped groups were left out: there are over EXTERNAL_GROUPS_MAX. */
    bool is_hidden; /* The search account may not read them, so the list says nothing. */
    bool is_listed; /* The person's entry lists groups, wherever they are. */
};

/* Makes the person PERSON_HIDDEN if their groups are known to be hidden. Errors: those of
 * ldap_link_search(). */
enum error person_groups(struct ldap_link *link, const struct directory_traits *traits,
                         struct person *person, struct mapped_groups *groups,
                         struct memberships *out, struct reason *why);

#endif
