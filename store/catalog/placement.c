#include "store/catalog/placement.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/members.h"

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

void placement_add(struct placement *placement, uint64_t id, struct bytes name)
{
    PRE(placement->n < MEMBERS_MAX);
    placement->ids[placement->n] = id;
    placement->is_witness[placement->n] = false;
    placement->keys[placement->n++] = hash_of(name);
}

void placement_add_witness(struct placement *placement, uint64_t id, struct bytes name)
{
    placement_add(placement, id, name);
    placement->is_witness[placement->n - 1] = true;
    placement->n_witnesses++;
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

    return copies < n ? copies : n;
}

void catalog_placement(struct catalog_txn *txn, struct placement *out)
{
    struct member_record member;

    out->n = out->n_witnesses = 0;
    MEMBER_FOR_EACH (member, txn) {
        if (member.is_witness) {
            placement_add_witness(out, member.id, member.name);
        } else {
            placement_add(out, member.id, member.name);
        }
    }
}

/* Append the witnesses, or the other members, in the slot's order. Returns their number. */
static size_t rank_some(const struct placement *placement, unsigned slot, bool witnesses,
                        uint64_t *out)
{
    const uint64_t salt = mix(slot + 1);
    uint64_t scores[MEMBERS_MAX];
    size_t n = 0;

    for (size_t i = 0; i < placement->n; i++) {
        uint64_t score = mix(placement->keys[i] ^ salt);
        size_t at = n;

        if (placement->is_witness[i] != witnesses) {
            continue;
        }
        for (; at > 0 && (scores[at - 1] < score ||
                          (scores[at - 1] == score && out[at - 1] > placement->ids[i]));
             at--) {
            scores[at] = scores[at - 1];
            out[at] = out[at - 1];
        }
        scores[at] = score;
        out[at] = placement->ids[i];
        n++;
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

    *out = (struct placement_state){.wanted = placement_wanted(placement, copies)};
    for (size_t i = 0; i < n; i++) {
        bool is_held = members_contain(holders, n_holders, rank[i]);

        out->live += is_held;
        out->right += is_held && i < out->wanted;
    }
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
    if (!should || state.live == 0) {
        return DUTY_NONE;
    }
    return state.live < state.wanted ? DUTY_REPAIR : DUTY_MOVE;
}
