#include "promotion/policy/listed_accounts.h"

#include "base/assert.h"
#include "base/json.h"
#include "promotion/policy/policy.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/places.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/level.h"

/* Only these members lead to names. Others, such as annotations, may have keys of any spelling. */
static const char *const ways[] = {"changes",  "stages", "override", "gates",    "rules",
                                   "contexts", "users",  "reporter", "reporters"};

static bool is_wanted(struct bytes subject, bool takes_groups)
{
    struct bytes name;

    return (owned_subject(subject, &name) != OWNED_GROUP || takes_groups) &&
           account_name_is_valid(name);
}

static void add_names(const json_t *value, bool takes_groups, json_t *names)
{
    if (json_is_string(value) && is_wanted(json_bytes(value), takes_groups)) {
        json_object_set_new(names, json_string_value(value), json_true());
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        add_names(json_array_get(value, i), takes_groups, names);
    }
    for (size_t i = 0; json_is_object(value) && i < sizeof ways / sizeof ways[0]; i++) {
        add_names(json_object_get(value, ways[i]), takes_groups, names);
    }
}

static json_t *list_names(json_t *document, bool takes_groups)
{
    json_t *names = json_object(), *groups = json_object_get(document, "groups"), *members;
    const char *group;

    json_object_foreach(groups, group, members)
    {
        add_names(members, takes_groups, names);
    }
    add_names(document, takes_groups, names);
    return names;
}

json_t *listed_accounts(json_t *document)
{
    return list_names(document, false);
}

json_t *listed_subjects(json_t *document)
{
    return list_names(document, true);
}

void listed_accounts_replace(struct catalog_txn *txn, struct bytes pipeline, json_t *document)
{
    json_t *former = NULL, *before, *after;
    struct policy_record policy;

    if (catalog_level(txn) < LEVEL_12) {
        return;
    }
    if (policy_find(txn, pipeline, &policy) == OK) {
        CHECK(json_parse(policy.document, policy.document.size, &former, NULL) == OK);
    }
    before = listed_subjects(former);
    after = listed_subjects(document);
    places_replace(txn, pipeline, before, after);
    json_decref(before);
    json_decref(after);
    json_decref(former);
}
