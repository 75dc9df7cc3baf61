/* A packed auth context is
 *   [user, ends_ms, revision, mark, key, session, issuer, issuer_revision, rights, names
 *    (, settings_seen (, owners, is_delegated))]
 * where mark, key and session are empty if they are zero, and rights is a binary with one
 * [repository, actions] after the other. */

#include "store/catalog/access/auth_context.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/sha256.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/sessions.h"
#include "store/catalog/access/users.h"
#include "store/catalog/command.h"
#include "store/catalog/name.h"

#include <string.h>

constexpr int AUTH_CONTEXT_FIELDS = 10;
constexpr int AUTH_CONTEXT_FIELDS_MAX = 13;

void user_mark(const struct user_record *user, uint8_t mark[USER_MARK_SIZE])
{
    uint8_t since[8], hash[SHA256_SIZE];
    const struct bytes parts[] = {bytes_of(since, sizeof since), user->salt, user->hash};

    for (size_t i = 0; i < sizeof since; i++) {
        since[i] = (uint8_t)(user->since_ms >> 8 * i);
    }
    sha256_of(parts, 3, hash);
    memcpy(mark, hash, USER_MARK_SIZE);
}

/* --- the packed form -------------------------------------------------------------------------- */

/* False at the end, and after an error. */
static bool take_right(struct unpacker *in, struct bytes *repository, unsigned *actions)
{
    if (in->rest.size == 0) {
        return false;
    }
    unpack_array_of(in, 2);
    *repository = unpack_string(in, NAME_MAX_SIZE);
    *actions = (unsigned)(unpack_uint(in) & ACTIONS_ALL);
    return unpack_status(in) == OK;
}

void auth_context_add_right(struct buffer *rights, unsigned actions, struct bytes repository)
{
    struct unpacker in;
    struct bytes name;
    unsigned known;

    /* No command has an effect on a repository with a longer name. */
    if (buffer_status(rights) != OK || repository.size > NAME_MAX_SIZE) {
        return;
    }
    unpack_start(&in, buffer_view(rights));
    while (take_right(&in, &name, &known)) {
        if (known == actions && bytes_equal(name, repository)) {
            return;
        }
    }
    pack_array(rights, 2);
    pack_string(rights, repository);
    pack_uint(rights, actions);
}

/* Empty if all bytes are zero. */
static struct bytes if_set(const uint8_t *field, size_t size)
{
    static const uint8_t zeros[KEY_HASH_SIZE];

    return bytes_of(field, memcmp(field, zeros, size) != 0 ? size : 0);
}

struct bytes auth_context_key(const struct auth_context *auth)
{
    return if_set(auth->credential.key, KEY_HASH_SIZE);
}

void auth_context_pack(struct buffer *out, const struct auth_context *auth)
{
    const struct credential *credential = &auth->credential;
    bool has_owners = auth->owners.size > 0 || auth->is_delegated;
    bool has_seen = auth->settings_seen != 0 || has_owners;

    pack_array(out, has_owners ? AUTH_CONTEXT_FIELDS_MAX : AUTH_CONTEXT_FIELDS + has_seen);
    pack_string(out, auth->user);
    pack_uint(out, credential->ends_ms);
    pack_uint(out, credential->revision);
    pack_bin(out, if_set(credential->mark, sizeof credential->mark));
    pack_bin(out, if_set(credential->key, sizeof credential->key));
    pack_bin(out, if_set(credential->session, sizeof credential->session));
    pack_text(out, credential->issuer);
    pack_uint(out, credential->issuer_revision);
    pack_bin(out, auth->rights);
    pack_bin(out, auth->names);
    if (has_seen) {
        pack_uint(out, auth->settings_seen);
    }
    if (has_owners) {
        pack_bin(out, auth->owners);
        pack_bool(out, auth->is_delegated);
    }
}

static void copy_field(void *field, struct bytes value)
{
    if (value.size > 0) {
        memcpy(field, value.data, value.size);
    }
}

enum error auth_context_unpack(struct bytes packed, struct auth_context *out)
{
    struct credential *credential = &out->credential;
    struct unpacker in, rights;
    struct bytes repository;
    unsigned actions;
    size_t n;

    *out = (struct auth_context){.user = BYTES_NONE};
    unpack_start(&in, packed);
    n = unpack_array(&in);
    if (n != AUTH_CONTEXT_FIELDS && n != AUTH_CONTEXT_FIELDS + 1 && n != AUTH_CONTEXT_FIELDS_MAX) {
        return ERROR_INVALID;
    }
    out->user = unpack_string(&in, ACTOR_MAX);
    credential->ends_ms = unpack_uint(&in);
    credential->revision = unpack_uint(&in);
    copy_field(credential->mark, unpack_bin(&in, sizeof credential->mark));
    copy_field(credential->key, unpack_bin(&in, sizeof credential->key));
    copy_field(credential->session, unpack_bin(&in, sizeof credential->session));
    copy_field(credential->issuer, unpack_string(&in, sizeof credential->issuer - 1));
    credential->issuer_revision = unpack_uint(&in);
    out->rights = unpack_bin(&in, AUTH_CONTEXT_RIGHTS_MAX);
    out->names = unpack_bin(&in, AUTH_CONTEXT_NAMES_MAX);
    out->settings_seen = n > AUTH_CONTEXT_FIELDS ? unpack_uint(&in) : 0;
    if (n == AUTH_CONTEXT_FIELDS_MAX) {
        out->owners = unpack_bin(&in, AUTH_CONTEXT_OWNERS_MAX);
        out->is_delegated = unpack_bool(&in);
    }
    unpack_start(&rights, out->rights);
    while (take_right(&rights, &repository, &actions)) {
    }
    return unpack_end(&in) == OK ? unpack_end(&rights) : ERROR_INVALID;
}

/* --- checking --------------------------------------------------------------------------------- */

static bool key_counts(struct catalog_txn *txn, const struct auth_context *auth, uint64_t now_ms)
{
    struct bytes hash = auth_context_key(auth);
    struct login_key key;

    return hash.size == 0 || (catalog_login_key(txn, hash, &key) == OK &&
                              bytes_equal(key.owner, auth->user) && key.ends_ms > now_ms);
}

static bool mark_counts(const struct credential *credential, const struct user_record *user)
{
    uint8_t mark[USER_MARK_SIZE];

    if (if_set(credential->mark, sizeof mark).size == 0) {
        return true;
    }
    user_mark(user, mark);
    return memcmp(mark, credential->mark, sizeof mark) == 0;
}

static bool issuer_counts(struct catalog_txn *txn, const struct credential *credential)
{
    struct identity_provider provider;

    return credential->issuer[0] == '\0' ||
           (catalog_provider(txn, bytes_of_string(credential->issuer), &provider) == OK &&
            provider.revision == credential->issuer_revision);
}

/* Why the login no longer counts; NULL: it does. */
static const char *login_refusal(struct catalog_txn *txn, const struct auth_context *auth,
                                 uint64_t now_ms)
{
    const struct credential *credential = &auth->credential;
    struct bytes session = if_set(credential->session, sizeof credential->session);
    struct user_record user;

    if (catalog_user(txn, auth->user, &user) != OK || user.is_blocked) {
        return "the account was removed or disabled";
    }
    if (credential->ends_ms != 0 && credential->ends_ms <= now_ms) {
        return "the login expired";
    }
    if (credential->revision != 0 && credential->revision != user.revision) {
        return "the account was changed";
    }
    if (!mark_counts(credential, &user)) {
        return "the password was changed";
    }
    if (!key_counts(txn, auth, now_ms)) {
        return "the key was revoked or expired";
    }
    if (session.size > 0 && catalog_session_has_ended(txn, session)) {
        return "the session ended";
    }
    return issuer_counts(txn, credential) ? NULL : "the certificate's issuer was changed";
}

static bool rights_remain(struct catalog_txn *txn, struct bytes user, struct bytes needed)
{
    struct bytes subject = user.size > 0 ? user : BYTES_LITERAL(SUBJECT_ANONYMOUS);
    struct bytes repository, last = BYTES_NONE;
    unsigned actions, allowed = 0;
    struct unpacker in;

    unpack_start(&in, needed);
    while (take_right(&in, &repository, &actions)) {
        /* A push has several rights on one repository: walk the groups once. */
        if (allowed == 0 || !bytes_equal(repository, last)) {
            struct rights rights = subject_rights(txn, subject, repository);

            allowed = rights_settle(&rights);
            last = repository;
        }
        if ((allowed & actions) == 0) {
            return false;
        }
    }
    return true;
}

/* The texts name no repository: the caller may know it by another name only. */
enum error auth_context_check(struct catalog_txn *txn, const struct auth_context *auth,
                              uint64_t now_ms, struct reason *why)
{
    const char *refusal = auth->user.size > 0 ? login_refusal(txn, auth, now_ms) : NULL;

    if (refusal != NULL) {
        return fail(why, ERROR_UNAUTHORIZED, "%s before this request was completed: log in again",
                    refusal);
    }
    if (rights_remain(txn, auth->user, auth->rights)) {
        return OK;
    }
    return fail(
        why, auth->user.size > 0 ? ERROR_DENIED : ERROR_UNAUTHORIZED,
        "a permission that this request requires was revoked before the request was completed");
}

bool auth_context_rights_last(struct catalog_txn *txn, struct bytes actor, uint64_t then_ms,
                              struct bytes rights)
{
    return rights.size == 0 || ((bytes_equal_string(actor, SUBJECT_ANONYMOUS) ||
                                 catalog_account_persists(txn, actor, then_ms)) &&
                                rights_remain(txn, actor, rights));
}
