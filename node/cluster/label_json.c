#include "node/cluster/label_json.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/document.h"
#include "store/catalog/member_labels.h"

#define PLACE "the node"

json_t *label_change_json(const struct label_change *change)
{
    return json_pack("{s:s*, s:o*, s:o*}", "zone", change->has_zone ? change->zone : NULL, "weight",
                     change->weight > 0 ? json_integer(change->weight) : NULL, "votes",
                     change->votes != VOTES_KEEP ? json_boolean(change->votes == VOTES_YES) : NULL);
}

enum error label_change_read(const json_t *object, struct label_change *out, struct reason *why)
{
    static const char *const allowed[] = {"zone", "weight", "votes", NULL};
    struct bytes zone = BYTES_NONE;
    uint64_t weight = 0;
    bool votes = true;
    enum error error;

    *out = (struct label_change){.votes = VOTES_KEEP};
    if (!json_is_object(object)) {
        return fail(why, ERROR_INVALID, "expected an object with zone, weight or votes");
    }
    error = document_check_members(object, PLACE, allowed, NULL, why);
    error = error != OK ? error : document_text(object, PLACE, "zone", &zone, why);
    error = error != OK
                ? error
                : document_number(object, PLACE, "weight", 1, MEMBER_WEIGHT_MAX, &weight, why);
    error = error != OK ? error : document_bool(object, PLACE, "votes", &votes, why);
    if (error != OK) {
        return error;
    }
    out->weight = (unsigned)weight;
    if (json_object_get(object, "votes") != NULL) {
        out->votes = votes ? VOTES_YES : VOTES_NO;
    }
    /* null removes the zone as well, as in a JSON merge patch. */
    return json_object_get(object, "zone") != NULL ? label_change_set_zone(out, zone, why) : OK;
}
