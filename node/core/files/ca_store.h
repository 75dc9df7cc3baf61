#ifndef NODE_CORE_FILES_CA_STORE_H
#define NODE_CORE_FILES_CA_STORE_H

#include "base/bytes.h"
#include "base/error.h"

#include <openssl/types.h>
#include <stdint.h>

/* The parsed CAs of all outgoing connections of this process. Parsing Debian's list takes about
 * 100 ms, and reading it takes a thousandth of that. So a CA file is read for each use, and parsed
 * only if its content has changed. Serving loops use node/core/files/operator_file.h. */

struct ca_source {
    const char *file; /* PEM; NULL: none. */
    /* Has certificates under hashed names such as 5ad8a5d6.0; NULL: none. An added or removed name
     * counts at once. New content under an old name may take ten seconds. */
    const char *directory;
    /* OpenSSL searches the directory during handshakes. That saves a command the parsing of all its
     * files, but would block a loop. The directory may then be a list with colons. */
    bool is_lazy;
};

struct ca_store {
    X509_STORE *x509; /* One reference, or NULL. It is shared by threads, so do not change it. */
    uint64_t version; /* Differs between stores whose CAs may differ. */
};

/* Gets the CAs that the source has now. Any thread but a serving loop may call it. The caller
 * releases out, which is empty after an error: that of the file system, ERROR_TOO_LARGE, or
 * ERROR_INVALID if the file is damaged or has no certificate. */
enum error ca_store_load(const struct ca_source *source, struct ca_store *out, struct reason *why);
/* The same for a PEM text from the catalog, which must not be empty. It uses no disk, so a loop may
 * call it. ERROR_INVALID: the text has no certificate. */
enum error ca_store_of_text(struct bytes pem, struct ca_store *out, struct reason *why);
/* Checks such a text before it is stored. An empty one passes. */
enum error ca_store_check_text(struct bytes pem, struct reason *why);
/* Returns another reference, which the caller releases. Both functions accept an empty store. */
struct ca_store ca_store_share(const struct ca_store *store);
void ca_store_release(struct ca_store *store);

#endif
