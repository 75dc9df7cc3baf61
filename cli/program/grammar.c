#include "cli/program/grammar.h"

#include "base/memory.h"
#include "cli/cli.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

const struct cli_word cli_single_words[] = {
    {"Start", "serve", NULL},
    {"Start", "login", NULL},
    {"Start", "logout", NULL},
    {"Start", "whoami", NULL},
    {"Start", "search", NULL},
    {"Start", "apply", NULL},
    {"Release", "promote", "promotion create"},
    {"Release", "approve", "promotion approve"},
    {"Release", "reject", "promotion reject"},
    {"Release", "why", "promotion why"},
    {"Release", "rollback", "stage rollback"},
    {"Watch", "status", "cluster status"},
    {"Watch", "doctor", NULL},
    {"Watch", "health", NULL},
    {},
};

const struct cli_word cli_nouns[] = {
    {"Images", "repository", "a collection of images with the same name", true},
    {"Images", "tag", "a name for an image in a repository", true},
    {"Images", "image", "a manifest with its layers and attachments", true},
    {"Images", "scan", "the vulnerabilities that a scanner found in an image"},
    {"Images", "lease", "protects a running image from deletion"},
    {"Images", "alias", "a former name of a repository that still works"},
    {"Images", "upload", "an unfinished upload of a blob"},
    {"Releases", "pipeline", "a sequence of stages, with the gates between them", true},
    {"Releases", "stage", "one step of a pipeline, such as test or prod", true},
    {"Releases", "promotion", "a request to move images to a stage", true},
    {"Releases", "check", "a test result for an image, which gates can require"},
    {"Releases", "hold", "a freeze of promotions, or a quarantine of an image"},
    {"Releases", "exception", "a vulnerability that is accepted for a limited time"},
    {"Releases", "candidate", "images that are moving through a pipeline"},
    {"Registries", "remote", "a pull-through cache of another registry", true},
    {"Registries", "mirror", "copies images from a remote on a schedule"},
    {"Registries", "virtual", "serves several sources of images under one name"},
    {"Registries", "signing-key", "a key that proves who signed a receipt or an export"},
    {"Access", "user", "the account of a person", true},
    {"Access", "group", "a set of users who share permissions"},
    {"Access", "robot", "the account of a program", true},
    {"Access", "key", "an expiring credential that replaces a user's password"},
    {"Access", "access", "the permissions of users, groups and anonymous clients"},
    {"Access", "directory", "an LDAP server whose users can log in"},
    {"Access", "issuer", "a service whose tokens or certificates are accepted"},
    {"Access", "trust", "a rule that lets CI jobs log in with their own tokens"},
    {"Storage", "retention", "a rule that decides which tags are kept"},
    {"Storage", "scanner", "an account that scans images for vulnerabilities"},
    {"Storage", "quota", "a limit on the storage and the tags of repositories"},
    {"Storage", "cache", "repositories that evict their least recently used images"},
    {"Storage", "replication", "how many nodes store each blob"},
    {"Storage", "bucket", "an S3-compatible store for content"},
    {"Storage", "gc", "garbage collection, which deletes unreferenced content"},
    {"Storage", "scrub", "an integrity check of all blobs on a node"},
    {"Cluster", "cluster", "the nodes that form one registry", true},
    {"Cluster", "node", "one server in the cluster"},
    {"Cluster", "site", "a group of nodes in one place, active or on standby"},
    {"Cluster", "join-token", "a token that lets a node join the cluster"},
    {"Cluster", "ca", "the certificate authority for TLS between nodes"},
    {"Cluster", "config", "all settings of the cluster, as files"},
    {"Cluster", "read-only", "a mode that temporarily rejects changes to repositories"},
    {"Cluster", "drill", "a deliberate failure that measures how the cluster recovers", true},
    {"Records", "backup", "a copy of the cluster's data, stored elsewhere", true},
    {"Records", "audit", "the audit trail, which records who changed what"},
    {"Records", "event", "an ordered record of changes that programs can follow"},
    {"Records", "webhook", "an HTTP endpoint that receives events"},
    {"Records", "statistics", "storage, pushes, pulls and releases over time"},
    {"Records", "request", "an HTTP request that a node has handled"},
    {},
};

const struct cli_word *cli_word_find(const struct cli_word *table, const char *text)
{
    size_t size = strcspn(text, " ");

    for (; table->name != NULL; table++) {
        if (strlen(table->name) == size && strncmp(table->name, text, size) == 0) {
            return table;
        }
    }
    return NULL;
}

/* Commands of one word, then noun by noun with the five common verbs first, then all others. */
static size_t rank_of(const struct cli_command *command)
{
    static const char *const verbs[] = {"", " list", " show", " create", " update", " delete"};
    const size_t n_verbs = sizeof verbs / sizeof verbs[0];
    const size_t n_single = sizeof cli_single_words / sizeof cli_single_words[0];
    const struct cli_word *single = cli_word_find(cli_single_words, command->name);
    const struct cli_word *noun = cli_word_find(cli_nouns, command->name);
    size_t verb = 0;

    if (noun == NULL) {
        return single != NULL ? (size_t)(single - cli_single_words) : SIZE_MAX;
    }
    while (verb < n_verbs && strcmp(command->name + strlen(noun->name), verbs[verb]) != 0) {
        verb++;
    }
    return n_single + (size_t)(noun - cli_nouns) * (n_verbs + 1) + verb;
}

struct cli_command *cli_commands_join(const struct cli_command *const *tables)
{
    struct cli_command *commands;
    size_t *ranks, n = 0;

    for (size_t i = 0; tables[i] != NULL; i++) {
        for (const struct cli_command *row = tables[i]; row->name != NULL; row++) {
            n++;
        }
    }
    commands = memory_zero_array(n + 1, sizeof *commands);
    ranks = memory_zero_array(n + 1, sizeof *ranks);
    n = 0;
    for (size_t i = 0; tables[i] != NULL; i++) {
        /* By insertion, so that rows of one rank keep their order. */
        for (const struct cli_command *row = tables[i]; row->name != NULL; row++) {
            size_t rank = rank_of(row), at = n++;

            for (; at > 0 && ranks[at - 1] > rank; at--) {
                commands[at] = commands[at - 1];
                ranks[at] = ranks[at - 1];
            }
            commands[at] = *row;
            ranks[at] = rank;
        }
    }
    free(ranks);
    return commands;
}

bool cli_command_is_offered(const struct cli_command *command)
{
    return !command->action->is_hidden;
}

const char *cli_command_verb(const struct cli_command *command, const char *first)
{
    size_t size = strlen(first);

    return strncmp(command->name, first, size) == 0 && command->name[size] == ' '
               ? command->name + size + 1
               : NULL;
}

const struct cli_command *cli_command_named(const struct cli_command *commands, const char *first,
                                            const char *second)
{
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        const char *verb = cli_command_verb(command, first);

        if (second != NULL ? verb != NULL && strcmp(verb, second) == 0
                           : strchr(first, ' ') == NULL && strcmp(command->name, first) == 0) {
            return command;
        }
    }
    return NULL;
}

/* Is the word this noun, or its plural: users, aliases, directories? */
static bool is_form_of(const char *word, const char *noun)
{
    size_t stem = strlen(noun) - 1;

    if (strncmp(word, noun, stem) != 0) {
        return false;
    }
    if (word[stem] != noun[stem]) {
        return noun[stem] == 'y' && strcmp(word + stem, "ies") == 0;
    }
    return word[stem + 1] == '\0' || strcmp(word + stem + 1, noun[stem] == 's' ? "es" : "s") == 0;
}

const struct cli_word *cli_noun_meant(const struct cli_command *commands, const char *word)
{
    word = is_form_of(word, "repo") ? "repository" : word;
    for (const struct cli_word *noun = cli_nouns; noun->name != NULL; noun++) {
        if (!is_form_of(word, noun->name)) {
            continue;
        }
        for (const struct cli_command *command = commands; command->name != NULL; command++) {
            if (cli_command_is_offered(command) && cli_command_verb(command, noun->name) != NULL) {
                return noun;
            }
        }
    }
    return NULL;
}

const char *cli_verb_meant(const char *word)
{
    return strcmp(word, "ls") == 0 ? "list" : strcmp(word, "rm") == 0 ? "delete" : word;
}

const struct cli_command *cli_command_meant(const struct cli_command *commands, const char *first,
                                            const char *second)
{
    const struct cli_command *exact = cli_command_named(commands, first, second);
    const struct cli_command *bare = cli_command_named(commands, first, NULL), *aliased;
    const struct cli_word *noun = cli_noun_meant(commands, first);

    if (exact != NULL || second == NULL) {
        return exact;
    }
    if (noun == NULL) {
        return bare;
    }
    aliased = cli_command_named(commands, noun->name, cli_verb_meant(second));
    return aliased != NULL && cli_command_is_offered(aliased) ? aliased : NULL;
}
