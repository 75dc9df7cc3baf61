#ifndef STORE_CATALOG_ACCESS_AUTHORITIES_H
#define STORE_CATALOG_ACCESS_AUTHORITIES_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/sha256.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Certificates between members, from LEVEL_6 on: the former CAs, and each member's report
 * about its certificates. The present CA is in struct cluster_record.
 *
 * A former CA signs nothing, but members trust it until it is forgotten, so that a member that was
 * away during the change, or has an older join token, can still connect. From LEVEL_9 on,
 * the keys for sessions, tokens and sealed texts are replaced and forgotten with the CA
 * (store/catalog/access/seal_secrets.h). */

struct command_context;
struct command_id;

/* A further one pushes out the oldest. The change is refused while a member needs that one. */
constexpr unsigned FORMER_CAS_MAX = 4;

struct former_ca {
    uint64_t index;           /* The index of the log entry that replaced this CA. */
    struct bytes certificate; /* PEM. */
    struct bytes bridge;      /* PEM: the key of the next CA, signed by this one. */
    uint64_t replaced_ms;
};

/* The newest first. Borrowed from the transaction. */
#define FORMER_CA_FOR_EACH_BACK(ca, txn)                                                           \
    RECORD_FOR_EACH (ca, former_ca_cursor_back(txn), former_ca_next)
struct table_cursor former_ca_cursor_back(struct catalog_txn *txn);
bool former_ca_next(struct table_cursor *cursor, struct former_ca *out);

/* The id of a CA in commands and reports: the SHA-256 of its certificate's PEM text. */
void ca_identify(struct bytes certificate, uint8_t id[SHA256_SIZE]);

/* In seconds since 1970; both 0: there is no such certificate. */
struct certificate_times {
    uint64_t begins_s, ends_s;
};

struct member_certificates {
    struct certificate_times peers;   /* The one for other members. */
    struct certificate_times clients; /* The one for clients. */
    uint8_t ca[SHA256_SIZE];          /* The id of the CA that signed the first. */
};

/* ERROR_NOT_FOUND: the member has not reported yet. */
enum error catalog_member_certificates(struct catalog_txn *txn, uint64_t member,
                                       struct member_certificates *out);

/* Replace the present CA. before: the id of the present one. */
void command_ca_replace(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const uint8_t before[SHA256_SIZE], struct bytes certificate,
                        struct bytes key, struct bytes bridge);
/* Stop trusting all former CAs. Refused while a member has a certificate of one, unless forced;
 * that member must then join again. */
void command_ca_forget(struct buffer *out, const struct command_id *id, struct bytes actor,
                       bool is_forced);
void command_member_certificates(struct buffer *out, const struct command_id *id,
                                 struct bytes actor, uint64_t member,
                                 const struct member_certificates *certificates);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* The catalog becomes that of another cluster, with its own CA: forget the former CAs, the keys
 * that were replaced with them, and the members' reports about their certificates. The result of
 * catalog_seal_secret() stays. */
void certificates_clear(struct catalog_txn *txn);
/* Read a record of TABLE_FORMER_CAS, except the index, which is its key. */
void former_ca_unpack(struct bytes value, struct former_ca *out);
void member_certificates_left(const struct command_context *context, uint64_t member);

#endif
