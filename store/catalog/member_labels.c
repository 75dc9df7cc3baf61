#include "store/catalog/member_labels.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"

#include <string.h>

unsigned member_weight(const struct member_labels *labels)
{
    return labels->weight > 0 ? labels->weight : 1;
}

struct bytes member_site(const struct member_labels *labels)
{
    return labels->site.size > 0 ? labels->site : BYTES_LITERAL(SITE_DEFAULT);
}

bool member_should_vote(const struct member_labels *labels)
{
    return !labels->is_nonvoting && !labels->is_standby;
}

bool member_labels_are_default(const struct member_labels *labels)
{
    return labels->zone.size == 0 && member_weight(labels) == 1 && member_should_vote(labels) &&
           bytes_equal_string(member_site(labels), SITE_DEFAULT);
}

/* --- changes ---------------------------------------------------------------------------------- */

static bool is_place_name(struct bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');

        if (!is_plain && (i == 0 || (c != '-' && c != '_' && c != '.'))) {
            return false;
        }
    }
    return name.size <= ZONE_NAME_MAX;
}

enum error label_change_set_zone(struct label_change *change, struct bytes name, struct reason *why)
{
    if (!is_place_name(name)) {
        return fail(why, ERROR_INVALID,
                    "the name of a zone must have at most %d letters, digits, '-', '_' and '.', "
                    "and begin with a letter or a digit",
                    ZONE_NAME_MAX);
    }
    change->has_zone = true;
    if (name.size > 0) {
        memcpy(change->zone, name.data, name.size);
    }
    change->zone[name.size] = '\0';
    return OK;
}

enum error site_name_check(struct bytes name, struct reason *why)
{
    /* The replicated gate takes "all" for all sites. */
    if (name.size == 0 || !is_place_name(name) || bytes_equal_string(name, "all")) {
        return fail(why, ERROR_INVALID,
                    "the name of a site must have 1 to %d letters, digits, '-', '_' and '.', begin "
                    "with a letter or a digit, and not be 'all'",
                    SITE_NAME_MAX);
    }
    return OK;
}

enum error label_change_set_site(struct label_change *change, struct bytes name, struct reason *why)
{
    enum error error = site_name_check(name, why);

    if (error == OK) {
        memcpy(change->site, name.data, name.size);
        change->site[name.size] = '\0';
    }
    return error;
}

enum error label_change_set_weight(struct label_change *change, uint64_t weight, struct reason *why)
{
    if (weight < 1 || weight > MEMBER_WEIGHT_MAX) {
        return fail(why, ERROR_INVALID, "the weight of a node must be a whole number from 1 to %u",
                    MEMBER_WEIGHT_MAX);
    }
    change->weight = (unsigned)weight;
    return OK;
}

bool label_change_is_empty(const struct label_change *change)
{
    return change == NULL || (!change->has_zone && change->weight == 0 &&
                              change->votes == VOTES_KEEP && change->site[0] == '\0');
}

void label_change_apply(const struct label_change *change, struct member_labels *labels)
{
    if (change->has_zone) {
        labels->zone = bytes_of_string(change->zone);
    }
    if (change->weight > 0) {
        labels->weight = change->weight;
    }
    if (change->votes != VOTES_KEEP) {
        labels->is_nonvoting = change->votes == VOTES_NO;
    }
}

/* [zone, weight, votes, site], with nil for a label that is kept. */
void label_change_pack(struct buffer *out, const struct label_change *change)
{
    pack_array(out, 4);
    if (change->has_zone) {
        pack_text(out, change->zone);
    } else {
        pack_nil(out);
    }
    if (change->weight > 0) {
        pack_uint(out, change->weight);
    } else {
        pack_nil(out);
    }
    if (change->votes != VOTES_KEEP) {
        pack_bool(out, change->votes == VOTES_YES);
    } else {
        pack_nil(out);
    }
    if (change->site[0] != '\0') {
        pack_text(out, change->site);
    } else {
        pack_nil(out);
    }
}

void label_change_unpack(struct unpacker *in, struct label_change *out)
{
    struct reason why;

    *out = (struct label_change){.votes = VOTES_KEEP};
    unpack_array_of(in, 4);
    if (!unpack_nil(in) &&
        label_change_set_zone(out, unpack_string(in, ZONE_NAME_MAX), &why) != OK) {
        in->error = ERROR_INVALID;
    }
    if (!unpack_nil(in) && label_change_set_weight(out, unpack_uint(in), &why) != OK) {
        in->error = ERROR_INVALID;
    }
    if (!unpack_nil(in)) {
        out->votes = unpack_bool(in) ? VOTES_YES : VOTES_NO;
    }
    if (!unpack_nil(in) &&
        label_change_set_site(out, unpack_string(in, SITE_NAME_MAX), &why) != OK) {
        in->error = ERROR_INVALID;
    }
}

/* --- in a member's record: [zone, weight, votes, site, is_standby] ---------------------------- */

void member_labels_pack(struct buffer *out, const struct member_labels *labels)
{
    pack_array(out, 5);
    pack_string(out, labels->zone);
    pack_uint(out, member_weight(labels));
    pack_bool(out, !labels->is_nonvoting);
    pack_string(out, member_site(labels));
    pack_bool(out, labels->is_standby);
}

void member_labels_unpack(struct unpacker *in, struct member_labels *out)
{
    unpack_array_of(in, 5);
    out->zone = unpack_string(in, ZONE_NAME_MAX);
    out->weight = (unsigned)unpack_uint(in);
    out->is_nonvoting = !unpack_bool(in);
    out->site = unpack_string(in, SITE_NAME_MAX);
    out->is_standby = unpack_bool(in);
}
