#include "store/catalog/access/joining.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/pack.h"
#include "base/password.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/members.h"
#include "store/catalog/newcomers.h"
#include "store/catalog/replay.h"
#include "store/catalog/sites.h"
#include "store/catalog/table.h"

constexpr int TOKENS_MAX = 100;

/* --- adding and removing members ------------------------------------------------------------- */

bool member_check(const struct member_record *member, struct outcome *outcome)
{
    if (member->id == 0 || member->name.size == 0 || member->raft_address.size == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a node requires an id, a name and a Raft address");
        return false;
    }
    return true;
}

void member_retire(const struct command_context *context, uint64_t id)
{
    member_leave(context, id);
    newcomer_remove(context->txn, id);
    member_certificates_left(context, id);
    level_member_left(context, id);
}

/* Call it after a change of the members. A failure undoes that change. */
static void votes_check(struct catalog_txn *txn, struct outcome *outcome)
{
    struct member_record member;
    bool has_voter = false;

    MEMBER_FOR_EACH (member, txn) {
        if (member.is_witness && member.labels.is_nonvoting) {
            (void)outcome_fail(outcome, ERROR_DENIED,
                               BYTES_FMT " is a witness, and a witness must vote",
                               BYTES_ARG(member.name));
            return;
        }
        has_voter |= member_should_vote(&member.labels);
    }
    if (!has_voter) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "the active site needs a node that votes: first give another node a "
                           "vote with `caisson node update NAME --votes yes`");
    }
}

/* Another member with this one's name; 0: none. */
static uint64_t find_namesake(struct catalog_txn *txn, const struct member_record *member)
{
    struct member_record other;

    MEMBER_FOR_EACH (other, txn) {
        if (other.id != member->id && bytes_equal(other.name, member->name)) {
            return other.id;
        }
    }
    return 0;
}

/* Add or update a member. Retires another member with its name: that was the same machine before
 * its disk was emptied. */
void member_join(const struct command_context *context, struct member_record *member,
                 struct outcome *outcome)
{
    uint64_t namesake = find_namesake(context->txn, member);
    struct member_record old;
    /* Retire the other one last: otherwise the level could rise while neither of the two counts,
     * and shut out a program that was compatible until then. Earlier versions, below this level,
     * did it first. */
    bool is_retired_last = !replays_below(context->txn, LEVEL_6);

    if (namesake != 0 && !is_retired_last) {
        member_retire(context, namesake);
        namesake = 0;
    }
    if (catalog_member(context->txn, member->id, &old) == OK) {
        member->joined_index = old.joined_index;
    } else if (table_count(context->txn, TABLE_MEMBERS) - (namesake != 0) == MEMBERS_MAX) {
        (void)outcome_fail(outcome, ERROR_TOO_LARGE, "a cluster can have at most %d nodes",
                           MEMBERS_MAX);
        return;
    } else {
        member->joined_index = context->index;
    }
    member_store(context->txn, member);
    if (namesake != 0) {
        member_retire(context, namesake);
    }
    votes_check(context->txn, outcome);
}

/* --- cluster.create: [[id, certificate, key], member, user or nil (, level)] ----------------- */

void command_cluster_create(struct buffer *out, const struct command_id *id,
                            const struct cluster_record *cluster, const struct member_record *first,
                            const struct user_record *admin, unsigned level)
{
    command_begin(out, COMMAND_CLUSTER_CREATE, id, BYTES_LITERAL("cluster"));
    pack_array(out, 4);
    cluster_pack(out, cluster);
    member_pack(out, first);
    if (admin == NULL || admin->name.size == 0) {
        pack_nil(out);
    } else {
        const struct user_fields user = {admin->name, admin->salt, admin->hash, admin->bindings,
                                         admin->person};

        user_fields_pack(out, &user);
    }
    pack_uint(out, level);
}

void apply_cluster_create(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct cluster_record cluster, present;
    struct member_record first;
    struct user_fields admin = {.name = BYTES_NONE};
    size_t n_fields = unpack_array(body);
    uint64_t level;

    cluster_unpack(body, &cluster);
    member_unpack(body, &first);
    if (!unpack_nil(body)) {
        user_fields_unpack(body, &admin);
    }
    level = n_fields > 3 ? unpack_uint(body) : LEVEL_FIRST; /* Logs up to version 0.11 lack it. */
    if (!body_check(body, outcome) || !member_check(&first, outcome) ||
        (admin.name.size > 0 && !user_fields_check(&admin, LEVEL_FIRST, outcome))) {
        return;
    }
    if (cluster.id.size != CLUSTER_ID_DIGITS) {
        (void)outcome_fail(outcome, ERROR_INVALID, "a cluster id must have %d hexadecimal digits",
                           CLUSTER_ID_DIGITS);
        return;
    }
    if (catalog_cluster(context->txn, &present) == OK) {
        (void)outcome_fail(outcome, ERROR_EXISTS, "the cluster is already initialized");
        return;
    }
    if (level > LEVEL_FIRST) {
        level_begin(context, level < LEVEL_MAX ? (unsigned)level : LEVEL_MAX);
    }
    cluster_store(context->txn, &cluster);
    member_join(context, &first, outcome);
    if (admin.name.size > 0) {
        user_store(context, &admin);
    }
}

/* --- join-token.put: [sha256 of the token, expires_ms, uses (, nodes)] ----------------------- */

void command_join_token_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes token_sha256, uint64_t expires_ms, uint64_t uses)
{
    command_begin(out, COMMAND_JOIN_TOKEN_PUT, id, actor);
    pack_array(out, 3);
    pack_bin(out, token_sha256);
    pack_uint(out, expires_ms);
    pack_uint(out, uses);
}

void command_join_token_put_for(struct buffer *out, const struct command_id *id, struct bytes actor,
                                struct bytes token_sha256, uint64_t expires_ms, uint64_t uses,
                                struct bytes nodes, unsigned level)
{
    if (level < LEVEL_12) {
        command_join_token_put(out, id, actor, token_sha256, expires_ms, uses);
        return;
    }
    command_begin(out, COMMAND_JOIN_TOKEN_PUT, id, actor);
    pack_array(out, 4);
    pack_bin(out, token_sha256);
    pack_uint(out, expires_ms);
    pack_uint(out, uses);
    pack_string(out, nodes);
}

/* TABLE_JOIN_TOKENS: sha256 -> [expires_ms, uses left (, created_ms, creator (, nodes))]; used up
 * ones are removed. */
void join_token_record_unpack(struct bytes value, struct join_token_record *out)
{
    struct unpacker in;
    size_t n_fields;
    bool has_origin;

    unpack_start(&in, value);
    n_fields = unpack_array(&in);
    has_origin = n_fields > 2;
    out->expires_ms = unpack_uint(&in);
    out->uses = unpack_uint(&in);
    out->created_ms = has_origin ? unpack_uint(&in) : 0;
    out->creator = has_origin ? unpack_string(&in, ACTOR_MAX) : BYTES_NONE;
    out->is_limited = n_fields > 4;
    out->nodes = out->is_limited ? unpack_string(&in, JOIN_TOKEN_NODES_MAX) : BYTES_NONE;
    record_check(&in, TABLE_JOIN_TOKENS);
}

/* Is the account that had this name at the stamp an administrator of the cluster now? */
static bool administers(struct catalog_txn *txn, struct bytes name, uint64_t stamp_ms)
{
    struct rights rights;

    if (!catalog_account_persists(txn, name, stamp_ms)) {
        return false;
    }
    rights = subject_rights(txn, name, BYTES_NONE);
    return (rights_settle(&rights) & ACTION_ADMIN) != 0;
}

bool join_token_counts(struct catalog_txn *txn, const struct join_token_record *token,
                       uint64_t now_ms)
{
    return token->uses > 0 && token->expires_ms > now_ms &&
           (token->creator.size == 0 || administers(txn, token->creator, token->created_ms));
}

void join_token_id(struct bytes sha256, char id[JOIN_TOKEN_ID_SIZE + 1])
{
    hex_format(bytes_slice(sha256, 0, JOIN_TOKEN_ID_SIZE / 2), id);
}

/* Compares all tokens, even after a match, so that the time does not depend on the result. */
bool catalog_join_token_is_good(struct catalog_txn *txn, const uint8_t sha256[32], uint64_t now_ms)
{
    struct join_token_record token;
    bool is_good = false;

    TABLE_FOR_EACH (row, txn, TABLE_JOIN_TOKENS) {
        CHECK(row.key.size == JOIN_TOKEN_SHA256_SIZE);
        join_token_record_unpack(row.value, &token);
        is_good |= password_hash_equal(row.key.data, sha256) &&
                   join_token_counts(txn, &token, now_ms);
    }
    return is_good;
}

void join_token_store(struct catalog_txn *txn, struct bytes sha256,
                      const struct join_token_record *token)
{
    struct buffer value;
    enum error error;

    if (token->uses == 0) {
        error = table_delete(txn, TABLE_JOIN_TOKENS, sha256);
        CHECK(error == OK);
        return;
    }
    buffer_init(&value, 256 + ACTOR_MAX + JOIN_TOKEN_NODES_MAX);
    pack_array(&value, token->is_limited ? 5 : token->created_ms != 0 ? 4 : 2);
    pack_uint(&value, token->expires_ms);
    pack_uint(&value, token->uses);
    if (token->is_limited || token->created_ms != 0) {
        pack_uint(&value, token->created_ms);
        pack_string(&value, token->creator);
    }
    if (token->is_limited) {
        pack_string(&value, token->nodes);
    }
    table_put(txn, TABLE_JOIN_TOKENS, sha256, buffer_view(&value));
    buffer_release(&value);
}

void join_token_store_first(struct catalog_txn *txn, struct bytes sha256, uint64_t expires_ms,
                            size_t n_left)
{
    struct join_token_record token = {.expires_ms = expires_ms, .uses = UINT32_MAX};

    if (catalog_level(txn) >= LEVEL_12) {
        token.is_limited = true;
        token.uses = n_left > JOIN_TOKEN_FIRST_USES ? n_left : JOIN_TOKEN_FIRST_USES;
    }
    join_token_store(txn, sha256, &token);
}

/* Finds a token that does not count at now_ms, or was created before the stamp. */
static bool find_ended(struct catalog_txn *txn, uint64_t now_ms, uint64_t stamp_ms,
                       struct table_key *out)
{
    struct join_token_record token;

    TABLE_FOR_EACH (row, txn, TABLE_JOIN_TOKENS) {
        join_token_record_unpack(row.value, &token);
        if (!join_token_counts(txn, &token, now_ms) || token.created_ms < stamp_ms) {
            *out = key_of_name(row.key);
            return true;
        }
    }
    return false;
}

static void remove_ended(struct catalog_txn *txn, uint64_t now_ms, uint64_t stamp_ms)
{
    struct table_key key;

    while (find_ended(txn, now_ms, stamp_ms, &key)) {
        CHECK(table_delete(txn, TABLE_JOIN_TOKENS, table_key_view(&key)) == OK);
    }
}

void join_tokens_forget(struct catalog_txn *txn, uint64_t stamp_ms)
{
    remove_ended(txn, 0, stamp_ms);
}

/* No client asked for the token of a new cluster, whose actor is "admin" before 0.12. In open mode,
 * a client needs no rights, and may have no account. */
static struct bytes creator_of(const struct command_context *context)
{
    bool has_client = context->rights.size > 0 || context->from.size > 0;

    return has_client && administers(context->txn, context->actor, context->stamp_ms)
               ? context->actor
               : BYTES_NONE;
}

void apply_join_token_put(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct bytes sha256;
    struct unpacker ahead = *body;
    struct join_token_record token = {.is_limited = unpack_array(&ahead) == 4 &&
                                                    catalog_level(context->txn) >= LEVEL_12};

    unpack_array_of(body, token.is_limited ? 4 : 3);
    sha256 = unpack_bin(body, JOIN_TOKEN_SHA256_SIZE);
    token.expires_ms = unpack_uint(body);
    token.uses = unpack_uint(body);
    token.nodes = token.is_limited ? unpack_string(body, JOIN_TOKEN_NODES_MAX) : BYTES_NONE;
    if (!body_check(body, outcome)) {
        return;
    }
    if (sha256.size != JOIN_TOKEN_SHA256_SIZE || token.uses == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a join token requires a SHA-256 hash and at least one use");
        return;
    }
    if (!replays_below(context->txn, LEVEL_9)) {
        token.created_ms = context->stamp_ms;
        token.creator = creator_of(context);
    }
    remove_ended(context->txn, context->now_ms, 0);
    if (table_count(context->txn, TABLE_JOIN_TOKENS) >= TOKENS_MAX) {
        (void)outcome_fail(outcome, ERROR_TOO_LARGE,
                           "the limit of %d join tokens is reached: wait until some expire",
                           TOKENS_MAX);
        return;
    }
    join_token_store(context->txn, sha256, &token);
}

/* --- join-token.delete: [sha256 of the token] ------------------------------------------------ */

void command_join_token_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes token_sha256)
{
    command_begin(out, COMMAND_JOIN_TOKEN_DELETE, id, actor);
    pack_array(out, 1);
    pack_bin(out, token_sha256);
}

void apply_join_token_delete(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome)
{
    struct bytes sha256;

    unpack_array_of(body, 1);
    sha256 = unpack_bin(body, JOIN_TOKEN_SHA256_SIZE);
    if (body_check(body, outcome) &&
        (sha256.size != JOIN_TOKEN_SHA256_SIZE ||
         table_delete(context->txn, TABLE_JOIN_TOKENS, sha256) != OK)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "the join token is used up or deleted");
    }
}

/* --- member.put: [member, sha256 of the join token], and then any is_witness and labels ------- */

void command_member_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct member_record *member, struct bytes join_token_sha256,
                        const struct label_change *labels)
{
    bool has_labels = !label_change_is_empty(labels);

    command_begin(out, COMMAND_MEMBER_PUT, id, actor);
    pack_array(out, has_labels ? 4 : member->is_witness ? 3 : 2);
    member_pack(out, member);
    pack_bin(out, join_token_sha256);
    if (member->is_witness || has_labels) {
        pack_bool(out, member->is_witness);
    }
    if (has_labels) {
        label_change_pack(out, labels);
    }
}

static bool names_node(const struct join_token_record *token, struct bytes name)
{
    for (struct bytes rest = token->nodes; rest.size > 0;) {
        ptrdiff_t space = bytes_find(rest, ' ');
        size_t size = space < 0 ? rest.size : (size_t)space;

        if (bytes_equal(bytes_slice(rest, 0, size), name)) {
            return true;
        }
        rest = bytes_slice(rest, size + 1, rest.size);
    }
    return false;
}

/* ERROR_EXISTS unless the token was made for a node with this name. */
static enum error token_check_name(struct catalog_txn *txn, const struct join_token_record *token,
                                   const struct member_record *member, struct reason *why)
{
    bool replaces = find_namesake(txn, member) != 0;
    struct bytes name = member->name;

    if (!token->is_limited || names_node(token, name) || (token->nodes.size == 0 && !replaces)) {
        return OK;
    }
    return fail(why, ERROR_EXISTS,
                "the join token was not made for %s" BYTES_FMT
                ": %screate a token with `caisson join-token create --node " BYTES_FMT "`",
                replaces ? "replacing the node " : "a node named ", BYTES_ARG(name),
                replaces ? "give this node another name, or " : "", BYTES_ARG(name));
}

enum error catalog_join_token_check_name(struct catalog_txn *txn, const uint8_t sha256[32],
                                         const struct member_record *member, struct reason *why)
{
    struct join_token_record token;
    struct bytes value;

    if (table_get(txn, TABLE_JOIN_TOKENS, bytes_of(sha256, JOIN_TOKEN_SHA256_SIZE), &value) != OK) {
        return OK;
    }
    join_token_record_unpack(value, &token);
    return token_check_name(txn, &token, member, why);
}

/* Use a join token for a new member. All refusals of tokens that are not valid have the same text,
 * so that guessing reveals nothing. */
static bool token_spend(const struct command_context *context, struct bytes sha256,
                        const struct member_record *member, struct outcome *outcome)
{
    struct join_token_record token;
    struct bytes value;
    struct reason why;

    if (sha256.size == JOIN_TOKEN_SHA256_SIZE &&
        table_get(context->txn, TABLE_JOIN_TOKENS, sha256, &value) == OK) {
        join_token_record_unpack(value, &token);
        if (join_token_counts(context->txn, &token, context->now_ms)) {
            if (token_check_name(context->txn, &token, member, &why) != OK) {
                (void)outcome_fail(outcome, ERROR_EXISTS, "%s", why.text);
                return false;
            }
            token.uses--;
            join_token_store(context->txn, sha256, &token);
            return true;
        }
    }
    (void)outcome_fail(
        outcome, ERROR_DENIED,
        "the join token is unknown, used up or expired%s: create a new one with '%s'",
        !replays_below(context->txn, LEVEL_9) ? ", or its creator is no longer an administrator"
                                              : "",
        !replays_below(context->txn, LEVEL_7) ? "caisson join-token create"
                                              : "caisson cluster token create");
    return false;
}

/* A member stays what it joined as. The successor of a witness is one, too: a small machine that
 * joins again by itself, after damage, must not be sent all content. */
static bool will_be_witness(struct catalog_txn *txn, const struct member_record *member)
{
    struct member_record old;

    if (catalog_member(txn, member->id, &old) == OK) {
        return old.is_witness;
    }
    return member->is_witness ||
           (catalog_member(txn, find_namesake(txn, member), &old) == OK && old.is_witness);
}

/* Sets the member's labels, whose names are borrowed, or fails the outcome. A machine that joins
 * again with an empty disk is still where it was. */
static bool settle_labels(struct catalog_txn *txn, struct member_record *member,
                          const struct label_change *change, struct outcome *outcome)
{
    struct bytes site = bytes_of_string(change->site);
    struct member_record old;

    if (catalog_member(txn, member->id, &old) == OK) {
        member->labels = old.labels;
        return true;
    }
    if (catalog_member(txn, find_namesake(txn, member), &old) == OK) {
        member->labels = old.labels;
        site = site.size > 0 ? site : member_site(&old.labels);
    }
    label_change_apply(change, &member->labels);
    return site_admit(txn, site, &member->labels, outcome);
}

/* The successor of an established member is established at once: a wiped node must not lower the
 * copies that a push needs. */
static bool will_be_newcomer(struct catalog_txn *txn, const struct member_record *member)
{
    uint64_t namesake = find_namesake(txn, member);
    struct member_record old;

    return catalog_member(txn, member->id, &old) != OK &&
           (namesake == 0 || newcomer_is(txn, namesake));
}

void apply_member_put(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct member_record member, old;
    bool is_newcomer;
    struct unpacker ahead = *body;
    size_t n_fields = unpack_array(&ahead);
    unsigned level = catalog_level(context->txn);
    bool has_labels = n_fields == 4 && level >= LEVEL_8;
    bool has_kind = has_labels || (n_fields == 3 && level >= LEVEL_7);
    struct label_change labels = {.votes = VOTES_KEEP};
    struct bytes sha256;

    unpack_array_of(body, has_kind ? n_fields : 2);
    member_unpack(body, &member);
    sha256 = unpack_bin(body, JOIN_TOKEN_SHA256_SIZE);
    member.is_witness = has_kind && unpack_bool(body);
    if (has_labels) {
        label_change_unpack(body, &labels);
    }
    if (!body_check(body, outcome) || !member_check(&member, outcome)) {
        return;
    }
    if (catalog_member_is_retired(context->txn, member.id)) {
        (void)outcome_fail(outcome, ERROR_EXISTS,
                           "the node with id %llu was removed from the cluster: join with a new id",
                           (unsigned long long)member.id);
        return;
    }
    /* A member may update its own record, because its certificate identifies it. A join that is
     * repeated after its result was forgotten needs no second token, because its id is a member's
     * already. */
    if (!bytes_starts_with(context->actor, BYTES_LITERAL("node/")) &&
        catalog_member(context->txn, member.id, &old) != OK &&
        !token_spend(context, sha256, &member, outcome)) {
        return;
    }
    member.is_witness = will_be_witness(context->txn, &member);
    if (!settle_labels(context->txn, &member, &labels, outcome)) {
        return;
    }
    is_newcomer = will_be_newcomer(context->txn, &member);
    member_join(context, &member, outcome);
    if (is_newcomer && catalog_member(context->txn, member.id, &old) == OK) {
        newcomer_add(context->txn, member.id);
    }
}

/* --- member.update: [id, labels] -------------------------------------------------------------- */

void command_member_update(struct buffer *out, const struct command_id *id, struct bytes actor,
                           uint64_t member, const struct label_change *labels)
{
    command_begin(out, COMMAND_MEMBER_UPDATE, id, actor);
    pack_array(out, 2);
    pack_uint(out, member);
    label_change_pack(out, labels);
}

void apply_member_update(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct member_record member;
    struct label_change labels;
    bool renames_site;
    uint64_t id;

    unpack_array_of(body, 2);
    id = unpack_uint(body);
    label_change_unpack(body, &labels);
    if (!body_check(body, outcome)) {
        return;
    }
    if (catalog_member(context->txn, id, &member) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no node %llu",
                           (unsigned long long)id);
        return;
    }
    renames_site = labels.site[0] != '\0' &&
                   !bytes_equal_string(member_site(&member.labels), labels.site);
    if (renames_site) {
        /* This is how the first member names its site. */
        if (!site_may_be_renamed(context->txn)) {
            (void)outcome_fail(outcome, ERROR_DENIED,
                               "a node cannot change its site: delete it, and let it join the "
                               "other site with an empty data directory");
            return;
        }
        member.labels.site = bytes_of_string(labels.site);
    }
    label_change_apply(&labels, &member.labels);
    member_store(context->txn, &member);
    if (renames_site) {
        /* The old name may have a record without settings. */
        table_delete_under(context->txn, TABLE_SITES, BYTES_NONE);
    }
    votes_check(context->txn, outcome);
}

/* --- member.remove: [id, n_left] ------------------------------------------------------------- */

void command_member_remove(struct buffer *out, const struct command_id *id, struct bytes actor,
                           uint64_t member, uint64_t n_left)
{
    command_begin(out, COMMAND_MEMBER_REMOVE, id, actor);
    pack_array(out, 2);
    pack_uint(out, member);
    pack_uint(out, n_left);
}

void apply_member_remove(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct member_record member;
    uint64_t id, n_left;

    unpack_array_of(body, 2);
    id = unpack_uint(body);
    n_left = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (catalog_member(context->txn, id, &member) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no node %llu",
                           (unsigned long long)id);
    } else if (table_count(context->txn, TABLE_MEMBERS) == 1) {
        (void)outcome_fail(outcome, ERROR_DENIED, "the last node cannot be removed");
    } else if (catalog_members_left(context->txn) > n_left) {
        (void)outcome_fail(outcome, ERROR_BUSY,
                           "another node has just left the cluster: check again whether it is safe "
                           "to remove " BYTES_FMT,
                           BYTES_ARG(member.name));
    } else {
        member_retire(context, id);
        votes_check(context->txn, outcome);
    }
}
