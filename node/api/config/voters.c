#include "node/api/config/voters.h"

#include "base/json.h"
#include "node/api/forms/form.h"
#include "node/api/setting.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

/* A walk from a pipeline's voters through their groups, as the files leave them. Members from a
 * directory are not counted, which errs on the side of keeping. */
struct walk {
    struct catalog_txn *txn;
    const json_t *settings;
    const json_t *going; /* These subjects are passed over. May be NULL. */
    json_t *subjects;    /* As keys: all that were reached. */
    json_t *people;      /* As keys: the persons behind the accounts among them. */
};

static void visit(struct walk *walk, struct bytes subject, unsigned depth);

static const json_t *find_document(const struct walk *walk, enum kind_id id, struct bytes name)
{
    return setting_find(&form_kinds[id], json_object_get(walk->settings, form_kinds[id].list), name,
                        NULL);
}

static void visit_list(struct walk *walk, const json_t *subjects, unsigned depth)
{
    for (size_t i = 0; i < json_array_size(subjects); i++) {
        visit(walk, json_bytes(json_array_get(subjects, i)), depth);
    }
}

static void visit_members(struct walk *walk, struct bytes name, unsigned depth)
{
    const json_t *document = find_document(walk, KIND_GROUP, name);
    struct group_record group;
    struct bytes member;

    if (document != NULL) {
        visit_list(walk, json_object_get(document, "members"), depth);
    } else if (catalog_group(walk->txn, name, &group) == OK) {
        NAME_FOR_EACH (member, group.members) {
            visit(walk, member, depth);
        }
    }
}

static void visit(struct walk *walk, struct bytes subject, unsigned depth)
{
    const char *key = (const char *)subject.data;
    struct bytes name;

    if (subject.size == 0 || subject.size > SUBJECT_MAX || depth > GROUP_DEPTH_MAX + 1 ||
        json_object_getn(walk->going, key, subject.size) != NULL ||
        json_object_getn(walk->subjects, key, subject.size) != NULL ||
        catalog_is_robot(walk->txn, subject)) {
        return;
    }
    json_object_setn_new(walk->subjects, key, subject.size, json_true());
    if (owned_subject(subject, &name) == OWNED_GROUP) {
        visit_members(walk, name, depth + 1);
    } else if (catalog_user(walk->txn, name, &(struct user_record){}) == OK ||
               find_document(walk, KIND_USER, name) != NULL) {
        struct bytes person = catalog_person(walk->txn, name);

        json_object_setn_new(walk->people, (const char *)person.data, person.size, json_true());
    }
}

/* Returns the number of people. */
static size_t walk_voters(struct walk *walk, const struct pipeline *pipeline, const json_t *going)
{
    json_object_clear(walk->subjects);
    json_object_clear(walk->people);
    walk->going = going;
    visit_list(walk, pipeline->changes.users, 0);
    return json_object_size(walk->people);
}

static void add_needed(struct walk *walk, const struct pipeline *pipeline, const json_t *going,
                       json_t *needed)
{
    const char *subject;
    json_t *unused;

    if (walk_voters(walk, pipeline, going) >= policy_change_quorum(walk->txn, pipeline)) {
        return;
    }
    (void)walk_voters(walk, pipeline, NULL);
    json_object_foreach(walk->subjects, subject, unused)
    {
        if (json_object_get(going, subject) != NULL) {
            json_object_set_new(needed, subject, json_string(pipeline->name));
        }
    }
}

json_t *voters_find_needed(struct catalog_txn *txn, const json_t *settings, const json_t *going)
{
    json_t *needed = json_object();
    struct policy_record policy;
    struct walk walk;

    if (json_object_size(going) == 0) {
        return needed;
    }
    walk = (struct walk){txn, settings, .subjects = json_object(), .people = json_object()};
    POLICY_FOR_EACH (policy, txn) {
        struct pipeline *pipeline;
        struct reason unused;

        if (policy_parse(&policy, &pipeline, &unused) == OK) {
            add_needed(&walk, pipeline, going, needed);
            pipeline_release(pipeline);
        }
    }
    json_decref(walk.subjects);
    json_decref(walk.people);
    return needed;
}
