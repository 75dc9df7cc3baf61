#ifndef NODE_ACCESS_DIRECTORY_SURVEY_H
#define NODE_ACCESS_DIRECTORY_SURVEY_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Finds the mistakes that make no search fail, and only leave people without their rights: mapped
 * groups that nobody can be found in, and attributes that the search account may not read. */

struct directory_traits;
struct ldap_link;
struct mapped_groups;

constexpr unsigned SURVEY_WARNINGS = 20;

struct survey {
    struct reason warnings[SURVEY_WARNINGS];
    size_t n_warnings; /* Also counts those that there was no room for. */
    size_t n_skipped;  /* Groups that there was no time for. */
};

/* Starts no search for a group after until_ms (monotonic). Errors: ERROR_TIMEOUT and
 * ERROR_UNAVAILABLE of ldap_link_search(); others become warnings. */
enum error survey_take(struct ldap_link *link, const struct directory_traits *traits,
                       struct mapped_groups *groups, uint64_t until_ms, struct survey *out,
                       struct reason *why);

/* Check that an empty list of a person's groups can be believed; not for Active Directory.
 * ERROR_DENIED: the search account may read the members of no group at all. Other errors: those of
 * ldap_link_search(). */
enum error groups_are_visible(struct ldap_link *link, const struct directory_traits *traits,
                              struct reason *why);

#endif
