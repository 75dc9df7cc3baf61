#ifndef NODE_CORE_CONFIG_KEY_H
#define NODE_CORE_CONFIG_KEY_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* The keys of the configuration file, as config_keys.def lists them. */

struct config;

/* What a key's value may be. config.h has the C type of each. */
enum config_type {
    KEY_TEXT,
    KEY_NAME,        /* Letters, digits, '-', '.' and '_'. */
    KEY_ADDRESS,     /* An IP address and a port. */
    KEY_PLACE,       /* A name or an IP address, and a port. */
    KEY_HOST,        /* A name or an IP address. */
    KEY_DIRECTORY,   /* The path of an existing one. */
    KEY_FILE,        /* The path of an existing one. */
    KEY_SECRET_FILE, /* A file whose first line is the value of another key's field. */
    KEY_BOOL,
    KEY_OPEN, /* enum open_access */
    KEY_UINT,
    KEY_SIZE,   /* A number of bytes, such as 20GiB. */
    KEY_LEVEL,  /* enum log_level */
    KEY_FORMAT, /* enum log_format */
    KEY_PREFIX, /* A prefix of URL paths, such as "/registry/". */
    KEY_PROXY,  /* The URL of an HTTP proxy. */
    /* Lists. */
    KEY_PLACES,
    KEY_NETWORKS, /* "10.1.0.0/16" */
    KEY_ORIGINS,  /* Web sites; the field is one text with spaces in between. */
    KEY_HOSTS,    /* The same for names of hosts. */
};

struct config_key {
    const char *name; /* "tls.certificate" */
    enum config_type type;
    size_t offset, size; /* The offset and size of the key's field in struct config. */
    const char *initial; /* The default; NULL: 0 or "". */
    uint64_t least, most;
    /* The unit of a number that counts time. A duration may be written instead of that number. */
    uint64_t unit_ms;
    bool is_live; /* SIGHUP changes it in a running node. */
};

/* Ends with a row without a name. */
extern const struct config_key config_keys[];
/* For arrays with room for all rows. */
constexpr int CONFIG_KEYS_MAX = 100;

/* NULL: there is none. */
const struct config_key *config_key_find(const char *name);
/* The field holds one string. */
bool config_key_is_text(const struct config_key *key);
bool config_key_is_list(const struct config_key *key);
/* Set the field, or add to a list. ERROR_INVALID says what would be right, without the key. */
enum error config_key_set(const struct config_key *key, struct config *config, const char *value,
                          struct reason *why);

#endif
