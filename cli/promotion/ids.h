#ifndef CLI_PROMOTION_IDS_H
#define CLI_PROMOTION_IDS_H

#include "base/error.h"
#include "promotion/record/promotion.h"

#include <jansson.h>

/* The ids of promotions and holds, as tables print them and as arguments. An id has 10 digits of
 * time and 16 random ones. Any prefix will do that fits only one of those that the caller may see.
 */

struct cli_client;

constexpr int CLI_ID_MAX = PROMOTION_ID_SIZE + 1;
/* In tables: the millisecond and 20 random bits, so that a row differs from those that a filter has
 * left out, too. */
constexpr int CLI_ID_SHORT = 14;

/* Is text an id, or the start of one? Mere decimal digits are the start of a digest instead. */
bool cli_is_id(const char *text);
/* At a terminal, cut this member of each object to size characters, unless two would then look
 * alike. Pipes and -q get them whole. */
void cli_ids_shorten(const json_t *list, const char *key, size_t size);

/* Which promotion an image stands for. */
enum cli_pick {
    CLI_PICK_NONE,   /* Only ids are taken. */
    CLI_PICK_OPEN,   /* Its one open promotion. */
    CLI_PICK_LATEST, /* The same, or if none is open, its latest. */
};

/* The id of the promotion that an argument names. A whole id needs no request. An image is named as
 * in the stage that it leaves, or as in the one that it enters. A waiting rollback that withdraws
 * or restores it there comes before all other promotions. CLI_OK, or an exit code after a
 * message: CLI_USAGE if several fit, which it lists. */
[[nodiscard]] int cli_promotion_find(const struct cli_client *client, const char *text,
                                     enum cli_pick pick, char id[CLI_ID_MAX]);
/* The same for a decision, whose verb is "approve", "reject" or "cancel". Unless is_alone, an image
 * may have several open promotions if all are linked; the result is then the first one that the
 * caller may decide. The result may have ended, if the decision would only be a repetition. */
[[nodiscard]] int cli_promotion_find_decided(const struct cli_client *client, const char *text,
                                             const char *verb, bool is_alone, char id[CLI_ID_MAX]);

#endif
