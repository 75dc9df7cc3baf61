#ifndef CLI_PROGRAM_COMPLETE_NAMES_H
#define CLI_PROGRAM_COMPLETE_NAMES_H

#include <jansson.h>

/* Asks the registry for the names that a shell can offer. */

struct cli_client;

/* What a word of a command line may name; the values are or-ed. */
enum cli_names {
    NAMES_REPOSITORIES = 1,
    NAMES_IMAGES = 2,
    NAMES_PIPELINES = 4,
    NAMES_STAGES = 8,
    NAMES_PROMOTIONS = 16,
    NAMES_OPEN_PROMOTIONS = 32,
    NAMES_ACCOUNTS = 64, /* Users, robots and trust rules. */
    NAMES_ROBOTS = 128,
    NAMES_GROUPS = 256,
    NAMES_GROUP_SUBJECTS = 512, /* "group:NAME". */
    NAMES_WEBHOOKS = 1024,
    NAMES_HOLDS = 2048,
};

struct name_search {
    const struct cli_client *client;
    const char *typed;    /* The start of the name. */
    const char *pipeline; /* Offer only its stages and promotions; NULL: those of all. */
    /* An object of the caller, which gets each name with a description, or "". A name that ends
     * with '/' or ':' is only the start of a word. No name has a character that a shell would
     * interpret, whatever the server sends. */
    json_t *found;
};

/* kinds: enum cli_names. A request that fails adds nothing, but may print a message. */
void cli_names_find(struct name_search *search, unsigned kinds);

#endif
