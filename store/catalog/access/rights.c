#include "store/catalog/access/rights.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"

constexpr unsigned GRANT_MAX = ACTIONS_ALL | GRANT_DENIES | GRANT_LOCAL;

/* Read the next grant if it has the most common encoding, which takes a fifth of the time: a
 * decision may read hundreds of grants. False: nothing was read. */
static inline bool take_common(struct unpacker *in, struct bytes *glob, uint64_t *grant)
{
    const uint8_t *at = in->rest.data;
    size_t size, used;

    if (in->rest.size < 6 || at[0] != 0x92) {
        return false;
    }
    if (at[1] >= 0xa0 && at[1] <= 0xbf) {
        size = at[1] & 0x1fu;
        used = 2;
    } else if (at[1] == 0xd9) {
        size = at[2];
        used = 3;
    } else {
        return false;
    }
    if (size > NAME_MAX_SIZE || in->rest.size < used + size + 3) {
        return false;
    }
    *glob = bytes_of(at + used, size);
    at += used + size;
    if (at[0] <= 0x7f) {
        *grant = at[0];
        used += size + 1;
    } else if (at[0] == 0xcc) {
        *grant = at[1];
        used += size + 2;
    } else if (at[0] == 0xcd) {
        *grant = (uint64_t)at[1] << 8 | at[2];
        used += size + 3;
    } else {
        return false;
    }
    in->rest = bytes_of(in->rest.data + used, in->rest.size - used);
    return true;
}

/* False: it does not decode, or has unknown bits. */
static inline bool take_grant(struct unpacker *in, struct bytes *glob, uint64_t *grant)
{
    if (!take_common(in, glob, grant)) {
        unpack_array_of(in, 2);
        *glob = unpack_string(in, NAME_MAX_SIZE);
        *grant = unpack_uint(in);
    }
    if (*grant > GRANT_MAX) {
        in->error = ERROR_INVALID;
    }
    return in->error == OK;
}

bool grant_next(struct unpacker *in, struct grant *out)
{
    uint64_t bits;
    bool is_read = take_grant(in, &out->glob, &bits);

    out->bits = (unsigned)bits;
    return is_read;
}

bool rights_are_valid(struct bytes grants)
{
    struct unpacker in;
    struct grant grant;

    unpack_start(&in, grants);
    for (size_t n = unpack_array(&in); n > 0; n--) {
        if (!grant_next(&in, &grant)) {
            return false;
        }
    }
    return unpack_end(&in) == OK;
}

/* --- matching and settling -------------------------------------------------------------------- */

/* Quickly skips most grants, which are for other repositories: a name has no '*', so the first byte
 * that differs from the pattern decides. */
static inline bool may_match(struct bytes glob, struct bytes repository)
{
    size_t size = glob.size < repository.size ? glob.size : repository.size, i = 0;
    uint64_t a, b;

    while (i + sizeof a <= size) {
        memcpy(&a, glob.data + i, sizeof a);
        memcpy(&b, repository.data + i, sizeof b);
        if (a != b) {
            break;
        }
        i += sizeof a;
    }
    while (i < size && glob.data[i] == repository.data[i]) {
        i++;
    }
    return i == glob.size ? i == repository.size : glob.data[i] == '*';
}

bool rights_match(struct bytes glob, unsigned grant, struct bytes repository)
{
    /* Permission checks treat the cluster as a repository with an empty name. To keep "*" from
     * matching that name, grants created from feature level 3 on have a "repositories only"
     * flag. */
    if (repository.size == 0 && (grant & GRANT_LOCAL) != 0) {
        return false;
    }
    return may_match(glob, repository) && repository_glob_match(glob, repository);
}

static void add_grant(struct rights *rights, struct bytes glob, unsigned grant,
                      struct bytes repository)
{
    if ((grant & (ACTION_ADMIN | GRANT_DENIES)) == ACTION_ADMIN) {
        rights->is_administrator |= rights_match(glob, grant, BYTES_NONE);
    }
    if (!rights_match(glob, grant, repository)) {
        return;
    }
    if ((grant & GRANT_DENIES) != 0) {
        rights->denied |= grant & ACTIONS_ALL;
    } else {
        rights->allowed |= grant & ACTIONS_ALL;
    }
}

void rights_add(struct rights *rights, struct bytes grants, struct bytes repository)
{
    struct rights found = *rights;
    struct unpacker in;
    struct bytes glob;
    uint64_t grant;
    size_t n;

    unpack_start(&in, grants);
    for (n = unpack_array(&in); n > 0 && take_grant(&in, &glob, &grant); n--) {
        if ((grant & ACTION_ADMIN) != 0 || may_match(glob, repository)) {
            add_grant(&found, glob, (unsigned)grant, repository);
        }
    }
    if (unpack_end(&in) == OK) {
        *rights = found;
    }
}

static unsigned with_parts(unsigned actions)
{
    if ((actions & ACTION_ADMIN) != 0) {
        return ACTIONS_ALL;
    }
    return (actions & ACTION_PUSH) != 0 ? actions | ACTIONS_PUSH : actions;
}

unsigned rights_refused(const struct rights *rights)
{
    unsigned refused = rights->is_administrator ? 0 : with_parts(rights->denied);

    /* Refusing any part also refuses push and admin. */
    refused |= (refused & ACTIONS_PUSH) != 0 ? ACTION_PUSH : 0;
    return refused | (refused != 0 ? ACTION_ADMIN : 0);
}

unsigned rights_settle(const struct rights *rights)
{
    unsigned allowed = with_parts(rights->allowed), refused = rights_refused(rights);

    allowed |= (allowed & ACTIONS_PUSH) == ACTIONS_PUSH ? ACTION_PUSH : 0;
    allowed |= (allowed & ~refused & (ACTION_PUSH | ACTION_APPROVE)) != 0 ? ACTION_LEASE : 0;
    return allowed & ~refused;
}

/* --- grants of "*" ---------------------------------------------------------------------------- */

/* Does the grant allow administering the cluster although its pattern is not "**"? */
static bool rights_is_old_admin(struct bytes glob, unsigned grant)
{
    return bytes_equal_string(glob, "*") && (grant & ACTION_ADMIN) != 0 &&
           (grant & (GRANT_LOCAL | GRANT_DENIES)) == 0;
}

bool rights_are_new(struct bytes grants)
{
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if (grant.bits > ACTIONS_FIRST) {
            return true;
        }
    }
    return !rights_are_valid(grants);
}

bool rights_fit_level(struct bytes grants, unsigned level, struct outcome *outcome)
{
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & ACTION_LEASE) != 0 && level < LEVEL_7) {
            (void)outcome_fail(outcome, ERROR_INVALID,
                               "a node runs an older version that does not support the action "
                               "lease: upgrade that node first");
            return false;
        }
    }
    return true;
}

static bool has_old_admin(struct bytes grants)
{
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if (rights_is_old_admin(grant.glob, grant.bits)) {
            return rights_are_valid(grants);
        }
    }
    return false;
}

bool rights_take(struct bytes *grants, struct bytes before, const char *noun, struct buffer *out,
                 struct outcome *outcome)
{
    bool keeps_old_admin = has_old_admin(before);
    struct unpacker in;
    struct grant grant;

    PRE(rights_are_valid(*grants));
    unpack_start(&in, *grants);
    pack_array(out, unpack_array(&in));
    GRANT_FOR_EACH (grant, *grants) {
        if (bytes_equal_string(grant.glob, "*") && (grant.bits & GRANT_DENIES) == 0 &&
            !keeps_old_admin && (grant.bits & (ACTION_ADMIN | ACTION_AUDIT)) != 0) {
            grant.bits |= GRANT_LOCAL;
        }
        pack_array(out, 2);
        pack_string(out, grant.glob);
        pack_uint(out, grant.bits);
    }
    *grants = buffer_view(out);
    if (out->size > GRANTS_SIZE_MAX) {
        (void)outcome_fail(outcome, ERROR_INVALID, "there are too many %s", noun);
        return false;
    }
    return true;
}
