#ifndef STORE_CATALOG_MEMBER_LABELS_H
#define STORE_CATALOG_MEMBER_LABELS_H

#include "base/bytes.h"
#include "base/error.h"

/* What an operator has said about a member: its site and zone, the size of its disk, and whether it
 * votes (docs/decisions/0074-zones.md). Members have labels from LEVEL_8 on. A struct of
 * zeros has the defaults. */

struct unpacker;

constexpr int ZONE_NAME_MAX = 63; /* As for the value of a label in Kubernetes. */
constexpr int SITE_NAME_MAX = ZONE_NAME_MAX;
#define SITE_DEFAULT "main"
constexpr unsigned MEMBER_WEIGHT_MAX = 100;

struct member_labels {
    struct bytes zone; /* Borrowed. If it is empty, the member is a zone of its own. */
    unsigned weight;   /* Read it with member_weight(), because 0 stands for 1. */
    bool is_nonvoting; /* It stores content and applies the log, but is no part of the quorum. */
    struct bytes site; /* Borrowed. Read it with member_site(), because it may be empty. */
    bool is_standby;   /* The role of its site, which store/catalog/sites.h keeps up to date. */
};

enum votes_change { VOTES_KEEP, VOTES_YES, VOTES_NO };

/* The labels that a join or an update sets. A struct of zeros changes nothing. */
struct label_change {
    bool has_zone;
    char zone[ZONE_NAME_MAX + 1]; /* With has_zone, "" removes the zone. */
    unsigned weight;              /* 0 keeps the weight. */
    enum votes_change votes;
    char site[SITE_NAME_MAX + 1]; /* Only for a new member; "": the default. */
};

/* Returns the weight, from 1 to MEMBER_WEIGHT_MAX. */
unsigned member_weight(const struct member_labels *labels);
/* Returns the name of its site, which is borrowed like the labels. */
struct bytes member_site(const struct member_labels *labels);
/* Returns true if the member should have a vote now: it is a voter of the active site. */
bool member_should_vote(const struct member_labels *labels);
bool member_labels_are_default(const struct member_labels *labels);

/* Returns ERROR_INVALID with a reason that states the rule. */
enum error site_name_check(struct bytes name, struct reason *why);
/* These three set a field from a user's input. They return ERROR_INVALID with a reason that states
 * the rule, and then leave the change as it was. An empty name removes the zone. */
enum error label_change_set_zone(struct label_change *change, struct bytes name,
                                 struct reason *why);
enum error label_change_set_weight(struct label_change *change, uint64_t weight,
                                   struct reason *why);
enum error label_change_set_site(struct label_change *change, struct bytes name,
                                 struct reason *why);
/* Returns true if change is NULL or sets nothing. */
bool label_change_is_empty(const struct label_change *change);
/* Applies all but the site. Afterwards, labels may borrow the zone from change. */
void label_change_apply(const struct label_change *change, struct member_labels *labels);

/* The form in commands. Values that the setters would refuse are an error of the unpacker. */
void label_change_pack(struct buffer *out, const struct label_change *change);
void label_change_unpack(struct unpacker *in, struct label_change *out);

/* The form in a member's record. The names are borrowed from the unpacker's input. */
void member_labels_pack(struct buffer *out, const struct member_labels *labels);
void member_labels_unpack(struct unpacker *in, struct member_labels *out);

#endif
