#ifndef STORE_CATALOG_ACCESS_ACME_H
#define STORE_CATALOG_ACCESS_ACME_H

#include "base/bytes.h"
#include "base/error.h"

/* The cluster's account at an ACME certificate authority (node/cluster/acme/), and the certificate
 * from there that all members show clients. From LEVEL_6 on. */

struct catalog_txn;
struct command_id;

enum acme_part : uint8_t { ACME_ACCOUNT, ACME_CERTIFICATE };

constexpr size_t ACME_TEXT_MAX = 64 * 1024;
constexpr unsigned ACME_KEY_MAX = 4096;
constexpr unsigned ACME_SOURCE_MAX = 256;

struct acme_record {
    struct bytes text;   /* Thumbprint of the account's key; the certificate and its chain, PEM. */
    struct bytes key;    /* The private key, sealed (node/core/cluster_seal.h). */
    struct bytes source; /* The URL of the authority's directory; of an account: empty. */
};

/* Borrowed from the transaction. ERROR_NOT_FOUND: there is none yet. */
enum error catalog_acme(struct catalog_txn *txn, enum acme_part part, struct acme_record *out);

/* A new certificate replaces the old one. ERROR_EXISTS: there is an account already, which stays,
 * because members answer challenges with it. */
void command_acme_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                      enum acme_part part, const struct acme_record *record);

#endif
