#ifndef NODE_ACCESS_DIRECTORY_DIRECTORIES_H
#define NODE_ACCESS_DIRECTORY_DIRECTORIES_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "node/access/directory/groups.h"
#include "node/access/directory/person.h"
#include "store/catalog/access/providers.h"

#include <stdint.h>

/* Lookups in the company's directories, which are identity providers in the catalog. They run in
 * threads of their own: libldap blocks, and libuv's pool also serves the disk. A lookup has one
 * time limit for all servers of its directory. The server that worked last is asked first, and one
 * that does not answer is avoided for a while. A refused certificate or password ends the lookup,
 * since asking another server would only hide the problem. */

struct catalog;
struct directories; /* One per node. */
struct errand_turn;
struct outbound_rules;
struct survey;

constexpr unsigned LOOKUP_MS = 8000; /* docker gives up a login after 15 s. */
constexpr unsigned LOOKUPS_MAX =
    256; /* Waiting lookups of one client; further ones get ERROR_BUSY. */
constexpr unsigned LOOKUP_STEPS = 8;
constexpr unsigned RECHECK_PEOPLE = PEOPLE_MAX;

enum lookup_kind {
    LOOKUP_PERSON,   /* Find a person by name, with their groups. */
    LOOKUP_PASSWORD, /* Check the password of this entry. */
    LOOKUP_PEOPLE,   /* Find many people by their ids, with their groups. */
    LOOKUP_SURVEY    /* Look for mistakes in the settings and mappings. */
};

/* The steps of a lookup, timed for tests of a directory and for metrics. */
enum lookup_step { STEP_CONNECT, STEP_SEARCH, STEP_GROUPS, STEP_PASSWORD, LOOKUP_STEP_KINDS };
/* "connect". */
const char *lookup_step_name(enum lookup_step step);

struct step_record {
    enum lookup_step step;
    uint64_t ns;
    char text[160]; /* The result. */
};

/* A person in LOOKUP_PEOPLE. */
struct known_person {
    uint8_t id[EXTERNAL_ID_MAX];
    size_t id_size;
    bool is_there; /* If true, the rest is set. */
    enum person_state state;
    struct memberships groups;
};

struct directory_lookup;
typedef void (*lookup_cb)(struct directory_lookup *lookup);

/* A lookup; its owner keeps it until the callback. */
struct directory_lookup {
    void *data; /* The owner's. */
    enum lookup_kind kind;
    char provider[PROVIDER_NAME_MAX + 1];
    uint64_t client;   /* Whose share of the queue it uses (base/shares.h); 0: the nodes'. */
    bool is_test;      /* Connect again, even to a server that was silent a moment ago. */
    uint64_t until_ms; /* Deadline, monotonic; 0: LOOKUP_MS from the start. */
    /* LOOKUP_PERSON: the name that was typed. LOOKUP_PASSWORD: borrowed until the callback. */
    struct bytes typed, password;
    /* Found by LOOKUP_PERSON; LOOKUP_PASSWORD needs its dn. */
    struct person person;
    struct memberships groups;
    /* LOOKUP_PEOPLE: borrowed until the callback, at most RECHECK_PEOPLE. */
    struct known_person *people;
    size_t n_people;
    struct survey *survey; /* LOOKUP_SURVEY: borrowed until the callback. */
    struct reason hidden;  /* Unless "": why a person that was found is PERSON_HIDDEN. */
    /* The result. ERROR_NOT_FOUND: no person has this name. ERROR_UNAUTHORIZED: the password is
     * wrong, or the account may not log in. Other errors: the directory could not be asked, and why
     * has the reason, worded for the client. */
    enum error error;
    struct reason why;
    bool is_unclear;     /* A password was sent but not answered: the directory may have counted the
                          * attempt. */
    bool cannot_connect; /* The last server that was tried got no request from this node. */
    bool is_account_refused; /* ERROR_UNAUTHORIZED is for the account, not for the password. */
    struct step_record steps[LOOKUP_STEPS];
    size_t n_steps;
    uint64_t names_ms; /* The wait for name servers, which has extended the deadline. */
    /* Private. */
    struct mailbox *mailbox;
    struct task task;
    struct directory_lookup *next;
    lookup_cb cb;
};

/* Sees the result of each lookup before its owner does, in any thread. */
typedef void (*lookup_watch)(void *data, const struct directory_lookup *lookup);
/* rules is copied; its pointers are borrowed. Threads start with the first lookup. */
struct directories *directories_open(struct catalog *catalog, const struct outbound_rules *rules,
                                     lookup_watch watch, void *data);
/* Lookups in progress end soon, with ERROR_CANCELED; their callbacks still run. */
void directories_stop(struct directories *directories);
/* Call it after all callbacks. Waits for the threads. */
void directories_close(struct directories *directories);

/* cb runs on the loop of the mailbox, never inside this call. */
void directory_ask(struct directories *directories, struct mailbox *mailbox,
                   struct directory_lookup *lookup, lookup_cb cb);

/* Which member asks this directory first (node/access/directory/request.h). Any thread. */
struct errand_turn directories_turn(struct directories *directories, const char *provider);
void directories_set_turn(struct directories *directories, const char *provider,
                          const struct errand_turn *turn);

/* Visit the numbers and times of steps by provider, since the node started. */
typedef void (*step_visit)(void *data, const char *provider, enum lookup_step step, uint64_t n,
                           uint64_t ns);
void directories_times(struct directories *directories, step_visit visit, void *data);

#endif
