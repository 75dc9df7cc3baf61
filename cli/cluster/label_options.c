#include "cli/cluster/label_options.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/user_value.h"
#include "store/catalog/member_labels.h"

enum error cli_labels_read(const struct cli_labels *given, struct label_change *change,
                           struct reason *why)
{
    uint64_t weight;

    if (given->zone != NULL &&
        label_change_set_zone(change, bytes_of_string(given->zone), why) != OK) {
        reason_prefix(why, "--zone");
        return ERROR_INVALID;
    }
    if (given->site != NULL &&
        label_change_set_site(change, bytes_of_string(given->site), why) != OK) {
        reason_prefix(why, "--site");
        return ERROR_INVALID;
    }
    if (given->weight != NULL) {
        if (bytes_to_uint(bytes_of_string(given->weight), &weight) != OK) {
            weight = 0;
        }
        if (label_change_set_weight(change, weight, why) != OK) {
            reason_prefix(why, "--weight");
            return ERROR_INVALID;
        }
    }
    if (given->votes != NULL) {
        bool votes;

        if (user_bool_parse(bytes_of_string(given->votes), &votes, NULL) != OK) {
            return fail(why, ERROR_INVALID, "--votes must be yes or no");
        }
        change->votes = votes ? VOTES_YES : VOTES_NO;
    }
    return OK;
}
