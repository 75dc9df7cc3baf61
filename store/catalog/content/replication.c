#include "store/catalog/content/replication.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/changes.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/keys.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

uint64_t catalog_replication_stamp(struct catalog *catalog)
{
    return 1 + catalog_last_change(catalog, TABLE_HOLDER_SETS) +
           catalog_last_change(catalog, TABLE_MEMBERS) + catalog_last_change(catalog, TABLE_SITES);
}

unsigned blob_copies(const struct blob_record *blob, unsigned copies)
{
    if (blob_is_cold(blob)) {
        return 0;
    }
    return blob->copies > 0 ? blob->copies : copies;
}

static unsigned group_copies(const struct holder_group *group, unsigned copies)
{
    if (holder_group_is_cold(group)) {
        return 0;
    }
    return group->copies > 0 ? group->copies : copies;
}

/* placement_duty(), for content that may have an object to be repaired from. */
static enum placement_duty duty_of(const struct placement *placement, unsigned slot,
                                   unsigned copies, const uint64_t *holders, size_t n_holders,
                                   bool has_object, uint64_t member)
{
    struct placement_state state;

    if (has_object && placement_wants(placement, slot, copies, member)) {
        placement_evaluate(placement, slot, copies, holders, n_holders, &state);
        if (state.live == 0) {
            return DUTY_REPAIR;
        }
    }
    return placement_duty(placement, slot, copies, holders, n_holders, member);
}

enum placement_duty blob_duty(const struct placement *placement, const struct blob_record *blob,
                              unsigned copies, uint64_t member)
{
    if (blob->is_unfiled) {
        return DUTY_NONE;
    }
    return duty_of(placement, blob->slot, blob_copies(blob, copies), blob->holders, blob->n_holders,
                   blob->has_object, member);
}

static enum placement_duty group_duty(const struct placement *placement,
                                      const struct holder_group *group, unsigned copies,
                                      uint64_t member)
{
    if (group->is_unfiled) {
        return DUTY_NONE;
    }
    return duty_of(placement, group->slot, group_copies(group, copies), group->holders,
                   group->n_holders, group->has_object, member);
}

static bool needs_holders(const struct holder_group *group)
{
    return !group->is_replaceable && !group->has_object && !group->is_unfiled;
}

/* --- unfiled content -------------------------------------------------------------------------- */

/* How often UNFILED_WAIT_MS has passed since the push. */
static uint64_t waits_over(const struct blob_record *blob, uint64_t now_ms)
{
    return now_ms > blob->created_ms ? (now_ms - blob->created_ms) / UNFILED_WAIT_MS : 0;
}

/* Do files keep the promise that the log has kept so far? */
static bool has_safe_files(const struct placement *placement, const struct placement_state *state)
{
    return (state->live >= UNFILED_COPIES &&
            state->zones >= placement_zones_needed(placement, UNFILED_COPIES)) ||
           (state->live == 1 && placement->n == 1);
}

/* When all members that should have a copy have reported their files, the bytes are deleted from
 * the catalog. If some members have not reported after three seconds (UNFILED_WAIT_MS), the
 * bytes are deleted as soon as two members have the file, in two zones if pushes need that. */
static bool is_filed(const struct placement *placement, const struct placement_state *state,
                     uint64_t n_waits)
{
    return has_safe_files(placement, state) && (state->live >= state->wanted || n_waits > 0);
}

/* While too few members have the file (see above), one more member is chosen to write it every
 * three seconds, in the order of the slot. */
bool blob_is_due_for_filing(const struct placement *placement, const struct blob_record *blob,
                            unsigned copies, uint64_t member, uint64_t now_ms)
{
    uint64_t rank[MEMBERS_MAX], n_waits = waits_over(blob, now_ms), n_asked;
    size_t n = placement_rank(placement, blob->slot, rank);
    struct placement_state state;

    placement_evaluate(placement, blob->slot, blob_copies(blob, copies), blob->holders,
                       blob->n_holders, &state);
    /* The files of the active site alone decide when the catalog drops the bytes. */
    if (members_contain(blob->holders, blob->n_holders, member)) {
        return !placement->is_standby && is_filed(placement, &state, n_waits);
    }
    n_asked = state.wanted;
    if (!placement->is_standby && !has_safe_files(placement, &state)) {
        n_asked = (n_asked > UNFILED_COPIES ? n_asked : UNFILED_COPIES) + n_waits;
    }
    return members_contain(rank, n_asked < n ? (size_t)n_asked : n, member);
}

bool catalog_blob_is_filed(struct catalog_txn *txn, const struct blob_record *blob, uint64_t now_ms)
{
    struct replication_setting setting;
    struct placement_state state;
    struct placement placement;

    if (blob->n_holders < UNFILED_COPIES && table_count(txn, TABLE_MEMBERS) > 1 &&
        table_count(txn, TABLE_SITES) == 0) {
        return false; /* Most calls end here, before the dearer part. */
    }
    catalog_placement(txn, &placement);
    catalog_setting(txn, BYTES_NONE, &setting);
    placement_evaluate(&placement, blob->slot, blob_copies(blob, setting.copies), blob->holders,
                       blob->n_holders, &state);
    return is_filed(&placement, &state, waits_over(blob, now_ms));
}

/* --- counting -------------------------------------------------------------------------------- */

void catalog_count_replication(struct catalog_txn *txn, unsigned copies,
                               struct replication_count *out)
{
    struct placement placement;
    struct holder_group group;

    *out = (struct replication_count){};
    catalog_placement(txn, &placement);
    HOLDER_GROUP_FOR_EACH (group, txn) {
        uint64_t at_stake = group.is_replaceable ? 0 : group.blobs;
        struct placement_state state;

        placement_evaluate(&placement, group.slot, group_copies(&group, copies), group.holders,
                           group.n_holders, &state);
        out->blobs += group.blobs;
        out->bytes += group.bytes;
        if (holder_group_is_cold(&group)) {
            continue;
        }
        if (state.live < state.wanted) {
            out->under_replicated += at_stake;
        } else if (state.right < state.wanted || state.live > state.wanted) {
            out->misplaced += group.blobs;
        }
        if (needs_holders(&group)) {
            out->lost += state.live + state.far == 0 ? group.blobs : 0;
            out->single += state.live == 1 && placement.n > 1 ? group.blobs : 0;
            out->in_one_zone += state.zones == 1 ? group.blobs : 0;
        }
    }
}

static void count_add(struct blobs_count *count, const struct holder_group *group)
{
    count->blobs += group->blobs;
    count->bytes += group->bytes;
}

void catalog_count_share(struct catalog_txn *txn, uint64_t member, unsigned copies,
                         struct member_share *out)
{
    struct placement placement;
    struct holder_group group;

    *out = (struct member_share){.held = {}};
    catalog_placement_of(txn, member, &placement);
    HOLDER_GROUP_FOR_EACH (group, txn) {
        if (members_contain(group.holders, group.n_holders, member)) {
            count_add(&out->held, &group);
        }
        switch (group_duty(&placement, &group, copies, member)) {
        case DUTY_NONE:
            break;
        case DUTY_REPAIR:
            count_add(&out->missing, &group);
            break;
        case DUTY_MOVE:
            count_add(&out->moving, &group);
            break;
        case DUTY_RELEASE:
            count_add(&out->surplus, &group);
            break;
        }
    }
}

unsigned other_copies_wanted(unsigned copies, unsigned others_min)
{
    if (copies == 0 || copies > others_min) {
        return others_min;
    }
    return copies > 1 ? copies - 1 : 1;
}

size_t copies_without(const struct placement *placement, const uint64_t *holders, size_t n,
                      uint64_t member)
{
    size_t count = placement_count_members(placement, holders, n);

    if (placement->is_standby) {
        count += placement_count_far(placement, holders, n);
    }
    return count - (members_contain(holders, n, member) &&
                    placement_count_members(placement, &member, 1) == 1);
}

static bool depends_on(const struct placement *placement, const struct holder_group *group,
                       uint64_t member, unsigned others_min)
{
    return needs_holders(group) && members_contain(group->holders, group->n_holders, member) &&
           copies_without(placement, group->holders, group->n_holders, member) <
               other_copies_wanted(group->copies, others_min);
}

uint64_t catalog_count_depending(struct catalog_txn *txn, uint64_t member, unsigned others_min)
{
    struct placement placement;
    struct holder_group group;
    uint64_t count = 0;

    catalog_placement_of(txn, member, &placement);
    HOLDER_GROUP_FOR_EACH (group, txn) {
        if (depends_on(&placement, &group, member, others_min)) {
            count += group.blobs;
        }
    }
    return count;
}

/* --- the blobs of some groups ----------------------------------------------------------------- */

static bool is_lacking(const struct group_walk *walk, const struct holder_group *group)
{
    struct placement_state state;

    placement_evaluate(&walk->placement, group->slot, group_copies(group, walk->copies),
                       group->holders, group->n_holders, &state);
    return walk->copies > 0 ? !group->is_replaceable && state.live < state.wanted
                            : needs_holders(group) && state.live + state.far == 0;
}

static bool is_due(const struct group_walk *walk, const struct holder_group *group)
{
    return group_duty(&walk->placement, group, walk->copies, walk->member) == walk->duty;
}

static bool is_owed(const struct group_walk *walk, const struct holder_group *group)
{
    bool has_source = false;

    for (size_t i = 0; i < group->n_holders; i++) {
        has_source |= members_contain(walk->placement.ids, walk->placement.n, group->holders[i]) &&
                      !members_contain(walk->away, walk->n_away, group->holders[i]);
    }
    return has_source && needs_holders(group) && is_due(walk, group);
}

static bool is_depending(const struct group_walk *walk, const struct holder_group *group)
{
    return depends_on(&walk->placement, group, walk->member, walk->copies);
}

static bool is_unwritten(const struct group_walk *walk, const struct holder_group *group)
{
    uint64_t rank[MEMBERS_MAX];
    size_t n;

    if (group->store == STORE_DISK || group->has_object) {
        return false;
    }
    n = placement_rank(&walk->placement, group->slot, rank);
    for (size_t i = 0; i < n; i++) {
        if (members_contain(group->holders, group->n_holders, rank[i]) &&
            (rank[i] == walk->member || !members_contain(walk->away, walk->n_away, rank[i]))) {
            return rank[i] == walk->member;
        }
    }
    return false;
}

static bool is_cached(const struct group_walk *walk, const struct holder_group *group)
{
    return holder_group_is_cold(group) &&
           members_contain(group->holders, group->n_holders, walk->member);
}

/* copies 0: only content without any copy. */
struct group_walk group_walk_lacking(struct catalog_txn *txn, unsigned copies)
{
    struct group_walk walk = {.groups = table_cursor_under(txn, TABLE_HOLDER_SETS, BYTES_NONE),
                              .blobs = table_cursor_none(),
                              .copies = copies,
                              .selects = is_lacking};

    catalog_placement(txn, &walk.placement);
    return walk;
}

struct group_walk group_walk_lost(struct catalog_txn *txn, struct table_key *place)
{
    struct group_walk walk = group_walk_lacking(txn, 0);

    walk.place = place;
    return walk;
}

struct group_walk group_walk_due(struct catalog_txn *txn, uint64_t member, enum placement_duty duty,
                                 unsigned copies, struct table_key *place)
{
    struct group_walk walk = group_walk_lacking(txn, copies);

    PRE(place != NULL);
    catalog_placement_of(txn, member, &walk.placement);
    walk.member = member;
    walk.duty = duty;
    walk.place = place;
    walk.selects = is_due;
    return walk;
}

struct group_walk group_walk_owed(struct catalog_txn *txn, uint64_t member, unsigned copies,
                                  const uint64_t *away, size_t n_away)
{
    struct group_walk walk = group_walk_lacking(txn, copies);

    catalog_placement_of(txn, member, &walk.placement);
    walk.member = member;
    walk.duty = DUTY_REPAIR;
    walk.away = away;
    walk.n_away = n_away;
    walk.selects = is_owed;
    return walk;
}

static struct group_walk group_walk_depending(struct catalog_txn *txn, uint64_t member,
                                              unsigned others_min)
{
    struct group_walk walk = group_walk_lacking(txn, others_min);

    catalog_placement_of(txn, member, &walk.placement);
    walk.member = member;
    walk.selects = is_depending;
    return walk;
}

uint64_t catalog_count_depending_since(struct catalog_txn *txn, uint64_t member,
                                       unsigned others_min, uint64_t after_ms)
{
    struct blob_record blob;
    struct digest digest;
    uint64_t count = 0;

    WALK_FOR_EACH (digest, group_walk, group_walk_depending(txn, member, others_min)) {
        count += catalog_blob(txn, &digest, &blob) == OK && blob.created_ms > after_ms;
    }
    return count;
}

struct group_walk group_walk_unwritten(struct catalog_txn *txn, uint64_t member,
                                       const uint64_t *away, size_t n_away, struct table_key *place)
{
    struct group_walk walk = group_walk_lacking(txn, 0);

    walk.member = member;
    walk.away = away;
    walk.n_away = n_away;
    walk.place = place;
    walk.selects = is_unwritten;
    return walk;
}

struct group_walk group_walk_cached(struct catalog_txn *txn, uint64_t member,
                                    struct table_key *place)
{
    static const uint8_t first_slot[2] = {0, 0};

    return (struct group_walk){.groups = table_cursor_under(
                                   txn, TABLE_HOLDER_SETS, bytes_of(first_slot, sizeof first_slot)),
                               .blobs = table_cursor_none(),
                               .member = member,
                               .place = place,
                               .selects = is_cached};
}

bool group_walk_next(struct group_walk *walk, struct digest *out)
{
    while (!table_cursor_next(&walk->blobs)) {
        struct holder_group group;

        if (!holder_group_next(&walk->groups, &group)) {
            return false;
        }
        if (walk->selects(walk, &group)) {
            table_cursor_close(&walk->blobs);
            walk->blobs =
                table_cursor_page(walk->groups.txn, TABLE_BLOBS_BY_HOLDERS, group.key,
                                  walk->place != NULL ? table_key_view(walk->place) : BYTES_NONE);
        }
    }
    key_last_digest(walk->blobs.key, walk->blobs.prefix_size, out);
    if (walk->place != NULL) {
        *walk->place = key_of_name(walk->blobs.key);
    }
    return true;
}

void group_walk_close(struct group_walk *walk)
{
    table_cursor_close(&walk->blobs);
    table_cursor_close(&walk->groups);
}
