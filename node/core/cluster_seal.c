#include "node/core/cluster_seal.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/tls/seal.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

enum error cluster_seal_key(struct catalog_txn *txn, const char *purpose, uint8_t *key)
{
    struct bytes secret;

    if (catalog_seal_secret(txn, &secret) != OK) {
        return ERROR_UNAVAILABLE;
    }
    seal_key_make(secret, purpose, key);
    return OK;
}

enum error cluster_seal_in(struct catalog_txn *txn, const char *purpose, struct bytes plain,
                           struct buffer *out)
{
    uint8_t key[SEAL_KEY_SIZE];
    enum error error = cluster_seal_key(txn, purpose, key);

    if (error == OK) {
        seal_close(key, plain, out);
    }
    memory_wipe(key, sizeof key);
    return error;
}

enum error cluster_seal(struct catalog *catalog, const char *purpose, struct bytes plain,
                        struct buffer *out)
{
    struct catalog_txn txn;
    enum error error;

    catalog_read(catalog, &txn);
    error = cluster_seal_in(&txn, purpose, plain, out);
    catalog_read_end(&txn);
    return error;
}

/* Tries the secrets that next() yields. *secret begins zeroed, and ends as the one that fits. */
static enum error unseal(struct catalog_txn *txn,
                         bool (*next)(struct catalog_txn *txn, struct seal_secret *secret),
                         const char *purpose, struct bytes sealed, struct buffer *out,
                         struct seal_secret *secret)
{
    enum error error = ERROR_UNAVAILABLE;
    uint8_t key[SEAL_KEY_SIZE];

    while (error != OK && next(txn, secret)) {
        seal_key_make(secret->text, purpose, key);
        error = seal_open(key, sealed, out);
    }
    memory_wipe(key, sizeof key);
    return error;
}

enum error cluster_unseal_in(struct catalog_txn *txn, const char *purpose, struct bytes sealed,
                             struct buffer *out)
{
    struct seal_secret secret = {.replaced_ms = 0};

    return unseal(txn, seal_secret_next, purpose, sealed, out, &secret);
}

enum error cluster_unseal_presented(struct catalog_txn *txn, const char *purpose,
                                    struct bytes sealed, struct buffer *out, uint64_t *replaced_ms)
{
    struct seal_secret secret = {.replaced_ms = 0};
    enum error error = unseal(txn, seal_secret_next_trusted, purpose, sealed, out, &secret);

    if (replaced_ms != NULL) {
        *replaced_ms = secret.replaced_ms;
    }
    return error;
}

enum error cluster_unseal(struct catalog *catalog, const char *purpose, struct bytes sealed,
                          struct buffer *out)
{
    struct catalog_txn txn;
    enum error error;

    catalog_read(catalog, &txn);
    error = cluster_unseal_in(&txn, purpose, sealed, out);
    catalog_read_end(&txn);
    return error;
}
