#ifndef NODE_ACCESS_DIRECTORY_PERSON_H
#define NODE_ACCESS_DIRECTORY_PERSON_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/access/directory/server.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/command.h"

#include <stddef.h>
#include <stdint.h>

/* A person in a directory. */

struct ldap_link;

enum person_state {
    PERSON_ACTIVE,
    PERSON_DISABLED,
    PERSON_ENDED,   /* The account has expired. */
    PERSON_LOCKED,  /* Locked for a while after wrong passwords. */
    PERSON_RENEWAL, /* Must choose a new password first. */
    PERSON_HIDDEN,  /* The search account may not read whether the person is any of these. */
    PERSON_STATES
};
/* "disabled". */
const char *person_state_text(enum person_state state);
/* True if the person has no rights while in this state. A locked account keeps them: that is
 * temporary, and anyone can cause it. PERSON_HIDDEN is no evidence either way. */
bool person_is_gone(enum person_state state);

/* The stamp of a password that was never changed. OpenLDAP has no time for it, and the entry's own
 * changes with each wrong password. */
#define STAMP_FIRST "first"

struct person {
    char dn[DN_MAX];
    char name[ACCOUNT_TYPED_MAX + 1];      /* What they log in with. */
    char user[ACCOUNT_NAME_PLAIN_MAX + 1]; /* The same as a plain name, for logs. */
    uint8_t id[EXTERNAL_ID_MAX];
    size_t id_size;
    char stamp[40];      /* Differs after each change of the password; "": hidden from the search
                            account. */
    bool is_stamp_vague; /* It is the whole entry's, until the server counts a wrong password. */
    enum person_state state;
    const char *hidden; /* For PERSON_HIDDEN: the attribute. Static. */
    bool is_ipa;        /* A person of FreeIPA. */
    /* For person_groups(). */
    char login[ACCOUNT_TYPED_MAX + 1]; /* The person's name in Unix groups. */
    char unix_group[24];
};

/* Make the state PERSON_HIDDEN, unless the person is known to be gone. */
void person_hide(struct person *person, const char *attribute);
/* For PERSON_HIDDEN, write the attribute and what helps; for other states, nothing. */
void person_explain_hidden(const struct person *person, enum directory_kind kind,
                           struct reason *out);

/* Append a filter that finds a person by the name they typed. A name may be read in several ways:
 * the first that finds somebody counts. way: from 0. Returns false if there is no such way. */
bool person_filter(const struct directory_traits *traits, struct bytes typed, unsigned way,
                   struct buffer *out);

/* ERROR_NOT_FOUND: no one, or more than one. Other errors: those of ldap_link_search(). */
enum error person_find(struct ldap_link *link, const struct directory_traits *traits,
                       struct bytes typed, struct person *out, struct reason *why);
/* Find up to 50 people by their ids: found[i] is a copy of the person, or has no id if there is
 * none. */
constexpr unsigned PEOPLE_MAX = 50;
enum error people_find(struct ldap_link *link, const struct directory_traits *traits,
                       const struct bytes *ids, size_t n, struct person *found, struct reason *why);
/* Find any few people, *n of them. ERROR_DENIED: there are none, so the settings are wrong, or the
 * search account lacks rights. */
constexpr unsigned PEOPLE_SAMPLE = 5;
enum error people_sample(struct ldap_link *link, const struct directory_traits *traits,
                         struct person found[PEOPLE_SAMPLE], size_t *n, struct reason *why);
/* Check that an empty answer about a person can be believed: the search account, whose name is
 * reader, must see somebody besides itself, and find that person again by id. ERROR_DENIED: it does
 * not, as during an import or after it has lost a permission. Other errors: as for people_find().
 */
enum error people_are_visible(struct ldap_link *link, const struct directory_traits *traits,
                              const char *reader, struct reason *why);

#endif
