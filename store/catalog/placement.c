#include "store/catalog/placement.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/members.h"
#include "store/catalog/newcomers.h"
#include "store/catalog/sites.h"

#include <string.h>

/* Every bit of the result depends on every bit of number (the finalizer of SplitMix64). It must
 * never change: another function would move all content. */
static uint64_t mix(uint64_t number)
{
    number = (number ^ (number >> 30)) * 0xbf58476d1ce4e5b9u;
    number = (number ^ (number >> 27)) * 0x94d049bb133111ebu;
    return number ^ (number >> 31);
}

/* FNV-1a, then mixed, because names often differ only in their last digit. */
static uint64_t hash_of(struct bytes text)
{
    uint64_t hash = 0xcbf29ce484222325u;

    for (size_t i = 0; i < text.size; i++) {
        hash = (hash ^ text.data[i]) * 0x100000001b3u;
    }
    return mix(hash);
}

unsigned placement_slot(struct bytes upload)
{
    return (unsigned)(hash_of(upload) % PLACEMENT_SLOTS);
}

unsigned placement_slot_of_digest(const struct digest *digest)
{
    return placement_slot(bytes_of(digest->raw, digest->size));
}

/* --- the members ------------------------------------------------------------------------------ */

static size_t count_bits(unsigned set)
{
    return (size_t)__builtin_popcount(set);
}

static uint8_t first_in_zone(const struct member_record *members, size_t index)
{
    struct bytes zone = members[index].labels.zone;
    size_t first = zone.size > 0 ? 0 : index;

    while (!bytes_equal(members[first].labels.zone, zone)) {
        first++;
    }
    return (uint8_t)first;
}

void placement_make(const struct member_record *members, size_t n, const uint64_t *newcomers,
                    size_t n_newcomers, struct placement *out)
{
    unsigned zones = 0, storing_zones = 0; /* Sets of bits, without the newcomers. */

    PRE(n <= MEMBERS_MAX);
    *out = (struct placement){.n = n};
    for (size_t i = 0; i < n; i++) {
        out->ids[i] = members[i].id;
        out->keys[i] = hash_of(members[i].name);
        out->is_witness[i] = members[i].is_witness;
        out->weights[i] = (uint8_t)member_weight(&members[i].labels);
        out->zones[i] = first_in_zone(members, i);
        out->n_witnesses += members[i].is_witness;
        out->has_shared_zone |= out->zones[i] != i;
        if (!members_contain(newcomers, n_newcomers, members[i].id)) {
            zones |= 1u << out->zones[i];
            storing_zones |= members[i].is_witness ? 0 : 1u << out->zones[i];
        }
    }
    /* Without a shared zone, any two copies are in two zones. With one zone that stores content,
     * each copy in a second zone would be released again. */
    out->needs_two_zones = out->has_shared_zone && count_bits(zones) >= ZONES_FOR_PROMISE &&
                           count_bits(storing_zones) >= 2;
}

void catalog_placement_with(struct catalog_txn *txn, const struct member_walk *members,
                            bool is_standby, struct placement *out)
{
    struct member_record here[MEMBERS_MAX];
    uint64_t newcomers[MEMBERS_MAX], far[MEMBERS_MAX];
    size_t n = 0, n_newcomers = 0, n_far = 0;
    struct site_record site;
    bool has_zones = false;

    for (size_t i = 0; i < members->n; i++) {
        const struct member_record *member = &members->members[i];

        if (member->labels.is_standby != is_standby) {
            far[n_far++] = member->id;
        } else {
            has_zones |= member->labels.zone.size > 0;
            here[n++] = *member;
        }
    }
    if (has_zones) {
        n_newcomers = catalog_newcomers(txn, newcomers);
    }
    placement_make(here, n, newcomers, n_newcomers, out);
    memcpy(out->far, far, n_far * sizeof far[0]);
    out->n_far = n_far;
    out->is_standby = is_standby;
    if (is_standby && catalog_standby_site(txn, &site)) {
        out->copies_max = site.copies;
    }
}

void catalog_site_placement(struct catalog_txn *txn, bool is_standby, struct placement *out)
{
    const struct member_walk members = member_walk(txn);

    catalog_placement_with(txn, &members, is_standby, out);
}

void catalog_placement(struct catalog_txn *txn, struct placement *out)
{
    catalog_site_placement(txn, false, out);
}

void catalog_placement_of(struct catalog_txn *txn, uint64_t member, struct placement *out)
{
    catalog_site_placement(txn, catalog_member_is_standby(txn, member), out);
}

static size_t count_common(const uint64_t *a, size_t n_a, const uint64_t *b, size_t n_b)
{
    size_t n = 0;

    for (size_t i = 0; i < n_a; i++) {
        n += members_contain(b, n_b, a[i]);
    }
    return n;
}

size_t placement_count_members(const struct placement *placement, const uint64_t *ids, size_t n)
{
    return count_common(placement->ids, placement->n, ids, n);
}

size_t placement_count_far(const struct placement *placement, const uint64_t *ids, size_t n)
{
    return count_common(placement->far, placement->n_far, ids, n);
}

bool placement_is_witness(const struct placement *placement, uint64_t member)
{
    for (size_t i = 0; i < placement->n; i++) {
        if (placement->ids[i] == member) {
            return placement->is_witness[i];
        }
    }
    return false;
}

size_t placement_wanted(const struct placement *placement, unsigned copies)
{
    size_t n_others = placement->n - placement->n_witnesses;
    size_t n = n_others > 0 ? n_others : placement->n;

    if (placement->copies_max > 0 && placement->copies_max < n) {
        n = placement->copies_max;
    }
    return copies < n ? copies : n;
}

/* --- zones ------------------------------------------------------------------------------------ */

/* The zones of the listed members, as a set of bits. */
static unsigned zone_set(const struct placement *placement, const uint64_t *members, size_t n)
{
    unsigned zones = 0;

    for (size_t i = 0; i < placement->n; i++) {
        if (members_contain(members, n, placement->ids[i])) {
            zones |= 1u << placement->zones[i];
        }
    }
    return zones;
}

size_t placement_zones_of(const struct placement *placement, const uint64_t *members, size_t n)
{
    return count_bits(zone_set(placement, members, n));
}

bool placement_prefers(const struct placement *placement, const uint64_t *members, size_t n,
                       size_t zones_needed, uint64_t member)
{
    unsigned zones;

    if (!placement->has_shared_zone) {
        return false;
    }
    zones = zone_set(placement, members, n);
    return count_bits(zones) == 1 && (zone_set(placement, &member, 1) & ~zones) != 0 &&
           (zones_needed > 1 || !placement_is_witness(placement, member));
}

size_t placement_zones_needed(const struct placement *placement, unsigned write_quorum)
{
    return placement->needs_two_zones && write_quorum >= 2 ? 2 : 1;
}

bool placement_has_quorum(const struct placement *placement, const uint64_t *holders, size_t n,
                          unsigned write_quorum)
{
    return placement_count_members(placement, holders, n) >= write_quorum &&
           placement_zones_of(placement, holders, n) >=
               placement_zones_needed(placement, write_quorum);
}

bool placement_majorities_span_zones(const struct placement *placement, const uint64_t *voters,
                                     size_t n)
{
    size_t in_zone[MEMBERS_MAX] = {}, most = 0, n_known = 0;

    for (size_t i = 0; i < placement->n; i++) {
        if (members_contain(voters, n, placement->ids[i])) {
            size_t count = ++in_zone[placement->zones[i]];

            most = count > most ? count : most;
            n_known++;
        }
    }
    /* A voter that has left the catalog or the site may be in any zone. */
    return n > 0 && most + (n - n_known) <= n / 2;
}

/* --- the order of a slot ---------------------------------------------------------------------- */

/* The first draw is the whole score of a member without a weight, and must never change. */
static uint64_t score_of(const struct placement *placement, size_t index, unsigned slot)
{
    uint64_t best = 0;

    for (unsigned draw = 0; draw < placement->weights[index]; draw++) {
        uint64_t score = mix(placement->keys[index] ^ mix(slot + 1 + draw * PLACEMENT_SLOTS));

        best = score > best ? score : best;
    }
    return best;
}

/* Writes the indexes of the witnesses, or of the other members, by falling score. Returns their
 * number. */
static size_t sort_by_score(const struct placement *placement, unsigned slot, bool witnesses,
                            uint8_t order[MEMBERS_MAX])
{
    uint64_t scores[MEMBERS_MAX];
    size_t n = 0;

    for (size_t i = 0; i < placement->n; i++) {
        uint64_t score;
        size_t at = n;

        if (placement->is_witness[i] != witnesses) {
            continue;
        }
        score = score_of(placement, i, slot);
        for (; at > 0 &&
               (scores[at - 1] < score ||
                (scores[at - 1] == score && placement->ids[order[at - 1]] > placement->ids[i]));
             at--) {
            scores[at] = scores[at - 1];
            order[at] = order[at - 1];
        }
        scores[at] = score;
        order[at] = (uint8_t)i;
        n++;
    }
    return n;
}

/* Appends the witnesses, or the other members, in the slot's order. Returns their number. */
static size_t rank_some(const struct placement *placement, unsigned slot, bool witnesses,
                        uint64_t *out)
{
    uint8_t order[MEMBERS_MAX], turns[MEMBERS_MAX], in_zone[MEMBERS_MAX] = {};
    size_t n = sort_by_score(placement, slot, witnesses, order), n_out = 0;

    for (size_t i = 0; i < n; i++) {
        turns[i] = in_zone[placement->zones[order[i]]]++;
    }
    for (unsigned turn = 0; n_out < n; turn++) {
        for (size_t i = 0; i < n; i++) {
            if (turns[i] == turn) {
                out[n_out++] = placement->ids[order[i]];
            }
        }
    }
    return n;
}

size_t placement_rank(const struct placement *placement, unsigned slot, uint64_t out[MEMBERS_MAX])
{
    size_t n;

    PRE(slot < PLACEMENT_SLOTS);
    n = rank_some(placement, slot, false, out);
    return n == placement->n ? n : n + rank_some(placement, slot, true, out + n);
}

void placement_count_slots(const struct placement *placement, unsigned copies,
                           unsigned out[MEMBERS_MAX])
{
    size_t wanted = placement_wanted(placement, copies);
    uint64_t rank[MEMBERS_MAX];

    memset(out, 0, MEMBERS_MAX * sizeof out[0]);
    for (unsigned slot = 0; slot < PLACEMENT_SLOTS; slot++) {
        (void)placement_rank(placement, slot, rank);
        for (size_t i = 0; i < placement->n; i++) {
            out[i] += members_contain(rank, wanted, placement->ids[i]);
        }
    }
}

/* --- content and its holders ------------------------------------------------------------------ */

bool members_contain(const uint64_t *members, size_t n, uint64_t member)
{
    for (size_t i = 0; i < n; i++) {
        if (members[i] == member) {
            return true;
        }
    }
    return false;
}

bool placement_wants(const struct placement *placement, unsigned slot, unsigned copies,
                     uint64_t member)
{
    uint64_t rank[MEMBERS_MAX];
    size_t n = placement_rank(placement, slot, rank), wanted = placement_wanted(placement, copies);

    return members_contain(rank, wanted < n ? wanted : n, member);
}

void placement_evaluate(const struct placement *placement, unsigned slot, unsigned copies,
                        const uint64_t *holders, size_t n_holders, struct placement_state *out)
{
    uint64_t rank[MEMBERS_MAX];
    size_t n = placement_rank(placement, slot, rank);

    *out = (struct placement_state){.wanted = placement_wanted(placement, copies),
                                    .far = placement_count_far(placement, holders, n_holders)};
    for (size_t i = 0; i < n; i++) {
        bool is_held = members_contain(holders, n_holders, rank[i]);

        out->live += is_held;
        out->right += is_held && i < out->wanted;
    }
    out->zones = placement->has_shared_zone ? placement_zones_of(placement, holders, n_holders)
                                            : out->live;
}

enum placement_duty placement_duty(const struct placement *placement, unsigned slot,
                                   unsigned copies, const uint64_t *holders, size_t n_holders,
                                   uint64_t member)
{
    bool should = placement_wants(placement, slot, copies, member);
    struct placement_state state;

    placement_evaluate(placement, slot, copies, holders, n_holders, &state);
    if (members_contain(holders, n_holders, member)) {
        /* Beside a single other member, a witness keeps what it has: it is the second copy. */
        if (state.wanted == 1 && copies > 1 && placement_is_witness(placement, member)) {
            return DUTY_NONE;
        }
        /* Without members there is no other copy. */
        return !should && state.wanted > 0 && state.right == state.wanted ? DUTY_RELEASE
                                                                          : DUTY_NONE;
    }
    if (!should || state.live + state.far == 0) {
        return DUTY_NONE;
    }
    return state.live < state.wanted ? DUTY_REPAIR : DUTY_MOVE;
}
