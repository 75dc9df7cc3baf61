#ifndef STORE_CATALOG_MEMBERS_H
#define STORE_CATALOG_MEMBERS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/member_labels.h"

/* The cluster and its members; store/catalog/access/joining.h has the commands. */

struct catalog_txn;
struct command_context;
struct unpacker;

struct member_record {
    uint64_t id;
    struct bytes name; /* "node-1". */
    /* "host:port" each. From LEVEL_6 on the host may be a name: proposers must check the
     * level, apply accepts any text. */
    struct bytes raft_address, data_address, client_address;
    uint64_t joined_index; /* Order of joining. */
    /* It votes, and has content only while others cannot: store/catalog/placement.h. From
     * LEVEL_7 on; a member keeps what it joined as. */
    bool is_witness;
    struct member_labels labels; /* Commands carry a struct label_change instead. */
};

constexpr int MEMBERS_MAX = 16;
constexpr int CLUSTER_ID_DIGITS = 32;

struct cluster_record {
    struct bytes id; /* Hex digits. */
    struct bytes ca_certificate, ca_key;
};

/* Members, in the order of joining. The loop walks a copy, so its body may change the table; after
 * that, the strings of all members are invalid. */
#define MEMBER_FOR_EACH(member, txn)                                                               \
    for (struct member_walk walk_of_##member = member_walk(txn);                                   \
         member_walk_next(&walk_of_##member, &(member));)
struct member_walk {
    struct member_record members[MEMBERS_MAX];
    size_t n;
    size_t next; /* Private. */
};
struct member_walk member_walk(struct catalog_txn *txn);
bool member_walk_next(struct member_walk *walk, struct member_record *out);

/* ERROR_NOT_FOUND: it is not a member. */
enum error catalog_member(struct catalog_txn *txn, uint64_t id, struct member_record *out);

/* Has the member left the cluster? Its id is never reused. */
bool catalog_member_is_retired(struct catalog_txn *txn, uint64_t id);
/* The number of members that have left. */
uint64_t catalog_members_left(struct catalog_txn *txn);

/* ERROR_NOT_FOUND before cluster.create was applied. */
enum error catalog_cluster(struct catalog_txn *txn, struct cluster_record *out);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* The key of the cluster's record in TABLE_META. */
#define CLUSTER_RECORD_KEY BYTES_LITERAL("cluster")

/* The form in commands. */
void cluster_pack(struct buffer *out, const struct cluster_record *cluster);
void cluster_unpack(struct unpacker *in, struct cluster_record *out);
void member_pack(struct buffer *out, const struct member_record *member);
void member_unpack(struct unpacker *in, struct member_record *out);
void cluster_store(struct catalog_txn *txn, const struct cluster_record *cluster);
void member_store(struct catalog_txn *txn, const struct member_record *member);
/* Move a member, which must exist, to those that have left. */
void member_leave(const struct command_context *context, uint64_t id);

/* Read a record of TABLE_MEMBERS. */
void member_record_unpack(struct bytes value, struct member_record *out);

#endif
