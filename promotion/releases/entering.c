#include "promotion/releases/entering.h"

#include "base/json.h"
#include "base/text/version.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/notes.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/release_list.h"
#include "promotion/releases/release_name.h"
#include "store/catalog/content/tags.h"

#include <string.h>

struct entry {
    struct ledger *ledger;
    const struct promotion *promotion;
    const struct promotion_item *item;
    struct ledger_release *release;
    const struct ledger_release *same_label; /* It is withdrawn, but the label is inherited. */
    struct entering *out;
};

/* --- the release ------------------------------------------------------------------------------ */

/* The tags that the request sets or refers to. The caller releases the set. */
static struct buffer naming_tags(const struct promotion_item *item)
{
    struct buffer tags;

    buffer_init(&tags, WORDS_SIZE_MAX);
    for (size_t i = 0; i < item->n_tags; i++) {
        words_add(&tags, 0, item->tags[i].name);
    }
    WORD_FOR_EACH (note, item->notes) {
        if (note.data[0] == NOTE_NAME) {
            words_add(&tags, 0, word_unmarked(note));
        }
    }
    return tags;
}

struct ledger_release *entering_read(struct ledger *ledger, const struct promotion_item *item,
                                     uint64_t requested_ms)
{
    struct buffer tags = naming_tags(item);
    struct ledger_release *new =
        identity_read(ledger, &item->root, buffer_view(&tags), item->source);

    new->requested_ms = requested_ms;
    /* A name that joins a waiting automatic promotion arrives after the request. */
    identity_set_arrival(ledger, new, buffer_view(&tags), UINT64_MAX);
    new->arrived_ms = new->arrived_ms != UINT64_MAX ? new->arrived_ms : requested_ms;
    buffer_release(&tags);
    return new;
}

/* Keeps the weightiest objection. other may be NULL. Returns true if this one was kept. */
static bool object(const struct entry *entry, enum objection_kind kind, struct bytes channel,
                   const struct ledger_release *other)
{
    struct objection *objection = &entry->out->objection;

    if (kind <= objection->kind) {
        return false;
    }
    objection->kind = kind;
    objection->earlier = entry->item->root;
    tag_copy(objection->tag, bytes_equal_string(channel, CHANNEL_UNTAGGED) ? BYTES_NONE : channel);
    if (other != NULL) {
        identity_describe(other, objection->other);
    }
    return true;
}

/* The refusal must name what is spent, which need not be the release's main name. */
static void note_spent(struct objection *objection, const struct ledger_release *release,
                       const struct ledger_release *spent)
{
    struct bytes commit = BYTES_NONE, version = BYTES_NONE;

    WORD_FOR_EACH (name, buffer_view(&release->names)) {
        if (name.data[0] == NAME_COMMIT && ledger_has_name(spent, name)) {
            commit = word_unmarked(name);
        } else if (name.data[0] == NAME_VERSION && ledger_has_name(spent, name)) {
            version = word_unmarked(name);
        }
    }
    objection->earlier = spent->digest;
    if (version.size > 0) {
        objection->renewal = commit.size > 0 ? RENEWAL_BOTH : RENEWAL_VERSION;
    }
    if (commit.size + version.size > 0 &&
        !identity_has_tag(spent, bytes_of_string(objection->name))) {
        tag_copy(objection->name, version.size > 0 ? version : commit);
    }
}

static bool says_label_is_inherited(const struct promotion *promotion)
{
    json_t *answers = NULL;
    bool says_so =
        promotion->answers.size > 0 &&
        json_parse(promotion->answers, ANSWERS_MAX, &answers, NULL) == OK &&
        bytes_equal_string(json_member_bytes(answers, ANSWER_LABEL), ANSWER_LABEL_INHERITED);

    json_decref(answers);
    return says_so;
}

static void object_withdrawn(const struct entry *entry, const struct ledger_release *withdrawn,
                             bool is_by_label)
{
    struct objection *objection = &entry->out->objection;

    (void)object(entry, OBJECTION_WITHDRAWN, BYTES_NONE, withdrawn);
    objection->is_by_label = is_by_label;
    objection->earlier = withdrawn->digest;
    memcpy(objection->promotion, withdrawn->withdrawn_by, sizeof objection->promotion);
}

static void check_withdrawn(struct entry *entry, const struct ledger_release *new,
                            const struct ledger_release *known)
{
    const struct ledger_release *withdrawn = known;
    bool is_by_label = false;

    if (known == NULL || known->withdrawn_ms == 0) {
        withdrawn = identity_find_withdrawn(entry->ledger, new, &is_by_label);
    }
    if (is_by_label && says_label_is_inherited(entry->promotion)) {
        entry->same_label = withdrawn;
    } else if (withdrawn != NULL) {
        object_withdrawn(entry, withdrawn, is_by_label);
        note_spent(&entry->out->objection, new, withdrawn);
    }
}

/* The release of the same commit, if that has a version. NULL: there is none. */
static const struct ledger_release *find_versioned(struct ledger *ledger,
                                                   const struct ledger_release *new)
{
    WORD_FOR_EACH (name, buffer_view(&new->names)) {
        if (name.data[0] != NAME_COMMIT) {
            continue;
        }
        LEDGER_FOR_EACH (other, ledger_named, ledger, name) {
            if (identity_has_kind(other, NAME_COMMIT) && identity_has_kind(other, NAME_VERSION) &&
                strcmp(other->variant, new->variant) == 0) {
                return other;
            }
        }
    }
    return NULL;
}

/* The tag rules protect the version's own tag. This keeps a rebuild from the channels, too, if it
 * comes without that tag. A version that several commits share says nothing about them. */
static void check_rebuilt(const struct entry *entry, const struct ledger_release *new)
{
    struct ledger *ledger = entry->ledger;
    const struct ledger_release *named = !identity_has_kind(new, NAME_COMMIT) ? new
                                         : !identity_has_kind(new, NAME_VERSION)
                                             ? find_versioned(ledger, new)
                                             : NULL;
    struct bytes version = named != NULL ? bytes_of_string(named->version) : BYTES_NONE;
    struct objection *objection = &entry->out->objection;
    struct tag_record record;

    if (stage_tag_is_fixed(ledger->stage, version) &&
        catalog_tag(ledger->txn, ledger->repository, version, &record) == OK &&
        !digest_equal(&record.digest, &new->digest) &&
        object(entry, OBJECTION_REBUILT, version, NULL)) {
        objection->earlier = record.digest;
        objection->renewal = RENEWAL_VERSION;
    }
}

/* Finds or adds the release, and readmits it. Sets entry->release unless the item sets no tag. */
static void admit(struct entry *entry, bool becomes_release)
{
    struct ledger *ledger = entry->ledger;
    struct objection *objection = &entry->out->objection;
    uint64_t created_ms = entry->promotion->created_ms;
    struct ledger_release *new =
        entering_read(ledger, entry->item, created_ms != 0 ? created_ms : ledger->now_ms);
    const struct ledger_release *named;
    struct ledger_release *known;

    (void)ledger_adopt_image(ledger, &new->digest);
    known = identity_find_known(ledger, new);
    entry->out->is_new = known == NULL;
    entry->out->has_name = !identity_has_kind(new, NAME_DIGEST);
    named = known != NULL && (known->withdrawn_ms != 0 || !entry->out->has_name) ? known : new;
    objection->renewal = identity_has_kind(named, NAME_COMMIT)    ? RENEWAL_COMMIT
                         : identity_has_kind(named, NAME_VERSION) ? RENEWAL_VERSION
                                                                  : RENEWAL_NAME;
    identity_describe(named, objection->name);
    check_withdrawn(entry, new, known);
    if (!becomes_release) {
        ledger_release_free(new);
        return;
    }
    if (known == NULL) {
        check_rebuilt(entry, new);
        ledger_add(ledger, new, ledger->now_ms);
        entry->release = new;
        return;
    }
    identity_merge(known, new);
    if (known->withdrawn_ms != 0) {
        known->withdrawn_ms = 0;
        known->joined_ms = ledger->now_ms;
        known->is_changed = known->has_new_state = true;
    }
    entry->release = known;
}

/* --- the main channel ------------------------------------------------------------------------- */

static bool read_version(const struct ledger_release *release, struct version *out)
{
    return identity_has_kind(release, NAME_VERSION) &&
           version_parse_release(bytes_of_string(release->version), out);
}

/* Projects publish -jdk17 and -jdk21 side by side, so only a higher version changes the number. */
static bool shares_variant(const struct ledger_release *release, const struct ledger_release *head)
{
    struct version new, old;

    return release->variant[0] == '\0' || strcmp(release->variant, head->variant) == 0 ||
           (read_version(release, &new) && read_version(head, &old) &&
            version_variants_are_related(&new, &old) && version_compare(&new, &old) > 0);
}

/* When the first stage got the commit of a release that has only a version. 0: it is unknown. */
static uint64_t commit_arrival_ms(struct ledger *ledger, const struct ledger_release *release)
{
    const struct stage *first = ledger->stage;
    struct buffer tags, repository;
    uint64_t time_ms = 0;

    while (first->from != NULL) {
        first = first->from;
    }
    buffer_init(&tags, WORDS_SIZE_MAX);
    buffer_init(&repository, NAME_MAX_SIZE);
    if (repository_pattern_map(&ledger->stage->repos, &first->repos, ledger->repository,
                               &repository, NULL) == OK) {
        identity_find_tags(ledger->txn, first, buffer_view(&repository), &release->digest, &tags);
    }
    WORD_FOR_EACH (tag, buffer_view(&tags)) {
        time_ms = tag_commit_id(tag).size > 0 ? identity_arrival_ms(ledger, tag) : time_ms;
    }
    buffer_release(&repository);
    buffer_release(&tags);
    return time_ms;
}

/* Teams that release each commit give some of them a version too, perhaps much later. */
static bool names_earlier_commit(struct ledger *ledger, const struct ledger_release *release,
                                 const struct ledger_release *head)
{
    uint64_t time_ms;

    if (!identity_has_kind(head, NAME_COMMIT)) {
        return false;
    }
    time_ms = identity_has_kind(release, NAME_COMMIT) ? release->arrived_ms
                                                      : commit_arrival_ms(ledger, release);
    return time_ms != 0 && time_ms < head->arrived_ms;
}

bool entering_suits_main(struct ledger *ledger, const struct ledger_release *release)
{
    const struct ledger_release *head = ledger_head(ledger, ledger_main(ledger));
    struct version new, old;

    if (head == NULL || head == release) {
        return true;
    }
    if (!shares_variant(release, head)) {
        return false;
    }
    if (!read_version(head, &old)) {
        return !read_version(release, &new) || !names_earlier_commit(ledger, release, head);
    }
    if (!read_version(release, &new)) {
        return identity_has_kind(release, NAME_COMMIT) && identity_has_kind(head, NAME_COMMIT);
    }
    /* A channel without a tag cannot be asked for, so it has to follow a change of the format. */
    return (new.maturity == VERSION_FINAL || old.maturity != VERSION_FINAL) &&
           (versions_share_format(&new, &old) || ledger->stage->channel == NULL);
}

/* --- joining a channel ------------------------------------------------------------------------ */

const struct ledger_release *entering_find_above(struct ledger *ledger,
                                                 const struct ledger_channel *channel,
                                                 const struct ledger_release *release)
{
    const struct ledger_release *above = NULL;

    for (size_t i = channel->n; i-- > 0;) {
        const struct ledger_release *other = ledger_release(ledger, channel->ids[i]);

        if (other == NULL || other == release || other->withdrawn_ms != 0) {
            continue;
        }
        if (!identity_exceeds(other, release)) {
            break;
        }
        above = other;
    }
    return above;
}

/* The release itself, or an earlier build with one of its names, that has been the head and is no
 * longer. NULL: there is none. A name that the head has too is not spent. */
static const struct ledger_release *find_lost(const struct entry *entry, struct bytes channel,
                                              const struct ledger_release *head)
{
    const struct ledger_release *release = entry->release;

    if (words_have(buffer_view(&release->led), 0, channel)) {
        return release;
    }
    WORD_FOR_EACH (name, buffer_view(&release->names)) {
        if (name.data[0] == NAME_LABEL || ledger_has_name(head, name)) {
            continue;
        }
        LEDGER_FOR_EACH (other, ledger_named, entry->ledger, name) {
            if (other->withdrawn_ms == 0 && strcmp(other->variant, release->variant) == 0 &&
                identity_has_kind(other, (char)name.data[0]) &&
                words_have(buffer_view(&other->led), 0, channel)) {
                return other;
            }
        }
    }
    return NULL;
}

/* A variant that came first must not keep the channel from the image that it belongs to. */
static bool is_late(const struct ledger_release *release, const struct ledger_release *head)
{
    return identity_compare(release, head) < 0 &&
           !(release->variant[0] == '\0' && head->variant[0] != '\0');
}

/* Returns true if the channel would go backward. head: it is not the entering release. */
static bool judge(const struct entry *entry, const struct ledger_channel *channel,
                  const struct ledger_release *head, bool is_behind, bool insists)
{
    struct bytes name = bytes_of_string(channel->name);
    const struct ledger_release *lost = find_lost(entry, name, head);
    bool is_listed = ledger_place_of(channel, entry->release) < channel->n;

    if (lost != NULL) {
        /* An old job is told about the release, and not about one of its tags. */
        bool is_gone = !insists || bytes_equal(name, ledger_main_name(entry->ledger)) ||
                       lost != entry->release;

        if (object(entry, is_gone ? OBJECTION_REPLACED : OBJECTION_RETURNS_TAG, name, head)) {
            note_spent(&entry->out->objection, entry->release, lost);
            identity_describe(lost, entry->out->objection.name);
        }
        return true;
    }
    if (is_behind ? insists : (!is_listed || insists) && is_late(entry->release, head)) {
        if (object(entry, OBJECTION_LOWERS_TAG, name, head) && is_behind) {
            entry->out->objection.renewal = RENEWAL_VERSION;
        }
        return true;
    }
    return false;
}

/* rival: the release that keeps it from the main channel, or NULL. */
static void note_rival(const struct entry *entry, const struct ledger_release *rival)
{
    uint64_t created_ms = entry->promotion->created_ms;

    if (rival != NULL && created_ms != 0 && rival->requested_ms > created_ms &&
        strcmp(rival->variant, entry->release->variant) == 0) {
        entry->out->overtaker = rival;
    }
}

/* insists: the requester wants the tag, so the release goes above higher versions too. Returns true
 * if the channel goes backward. */
static bool join(const struct entry *entry, struct bytes name, bool insists)
{
    struct ledger *ledger = entry->ledger;
    struct ledger_release *release = entry->release;
    struct ledger_channel *channel = ledger_channel(ledger, name);
    const struct ledger_release *head = ledger_head(ledger, channel);
    const struct ledger_release *above = entering_find_above(ledger, channel, release);
    bool is_main = bytes_equal(name, ledger_main_name(ledger)), goes_back = false;

    /* Where images are pushed, the main channel is only what came last. */
    if (head != NULL && head != release &&
        (ledger->stage->is_promotion_only || !bytes_equal_string(name, CHANNEL_UNTAGGED))) {
        goes_back = judge(entry, channel, head, above != NULL, insists);
        if (is_main && above != NULL && ledger_entered_ms(release) == ledger->now_ms) {
            (void)object(entry, OBJECTION_OLDER, name, head);
        }
        if (is_main && (goes_back || above != NULL)) {
            note_rival(entry, above != NULL ? above : head);
        }
    }
    if (head != release &&
        (insists || goes_back || ledger_place_of(channel, release) == channel->n)) {
        ledger_put(channel, release, insists ? NULL : above);
        release->joined_ms = ledger->now_ms;
    }
    ledger_note_head(ledger, channel);
    if (ledger_head(ledger, channel) == release) {
        words_add(&entry->out->heads, 0, name);
    }
    return goes_back;
}

/* A tag with a digit, such as 1.2 or stable-1.2, becomes a channel when it first moves. */
static bool is_channel(const struct entry *entry, struct bytes tag)
{
    struct ledger *ledger = entry->ledger;

    return !identity_has_tag(entry->release, tag) &&
           (identity_is_channel(ledger, tag) ||
            tag_has_moved(ledger->txn, ledger->repository, tag, &entry->release->digest));
}

static void add_tag(struct ledger_release *release, struct bytes tag)
{
    release->is_changed |= !words_have(buffer_view(&release->tags), 0, tag);
    words_add(&release->tags, 0, tag);
}

/* Somebody who asks for "canary" does not want "stable" to move too. An automatic promotion
 * only passes on the tags of its source. */
static void join_all(const struct entry *entry)
{
    struct ledger *ledger = entry->ledger;
    const struct promotion_item *item = entry->item;
    struct bytes main_name = ledger_main_name(ledger);
    const struct ledger_release *main_head = ledger_head(ledger, ledger_main(ledger));
    bool is_untagged = ledger->stage->channel == NULL;
    bool is_automatic = promotion_is(entry->promotion, KIND_AUTOMATIC);
    bool joins_main = entering_suits_main(ledger, entry->release), takes_main = false;

    for (size_t i = 0; i < item->n_tags; i++) {
        struct bytes tag = item->tags[i].name;

        if (words_have(item->notes, NOTE_ADDED, tag) || words_have(item->notes, NOTE_WISH, tag)) {
            continue;
        }
        if (!is_channel(entry, tag)) {
            add_tag(entry->release, tag);
            continue;
        }
        if (tag_first_digit(tag) == tag.size || json_list_has(ledger->stage->channels, tag)) {
            bool had_main = ledger_head(ledger, ledger_channel(ledger, tag)) == main_head;

            joins_main &= is_untagged ? entry->out->is_new : is_automatic;
            /* A release that is deployed again on purpose must reach the lockfile too. */
            takes_main |= join(entry, tag, true) && is_untagged && had_main;
        } else {
            (void)join(entry, tag, true);
            joins_main &= !bytes_equal(tag, main_name);
        }
    }
    WORD_FOR_EACH (note, item->notes) {
        if (note.data[0] == NOTE_WISH) {
            (void)join(entry, word_unmarked(note), false);
        } else if (note.data[0] == NOTE_NAME &&
                   identity_has_tag(entry->release, word_unmarked(note))) {
            add_tag(entry->release, word_unmarked(note));
        }
    }
    if (joins_main || takes_main) {
        (void)join(entry, main_name, takes_main);
    } else {
        note_rival(entry, entering_find_above(ledger, ledger_main(ledger), entry->release));
    }
    if (entry->out->heads.size > 0 && !objection_goes_back(&entry->out->objection)) {
        entry->out->overtaker = NULL;
    }
}

/* --- items ------------------------------------------------------------------------------------ */

static bool has_wish(const struct promotion_item *item)
{
    WORD_FOR_EACH (note, item->notes) {
        if (note.data[0] == NOTE_WISH) {
            return true;
        }
    }
    return false;
}

void entering_run(struct ledger *ledger, const struct promotion *promotion,
                  const struct promotion_item *item, struct entering *out)
{
    struct entry entry = {.ledger = ledger, .promotion = promotion, .item = item, .out = out};

    *out = (struct entering){.is_new = false};
    buffer_init(&out->heads, WORDS_SIZE_MAX);
    /* Before the release is added, so that it is not taken for one that had the tag. */
    (void)ledger_main(ledger);
    admit(&entry, item->n_tags > 0 || has_wish(item));
    if (entry.release != NULL) {
        join_all(&entry);
    }
    /* Approvers must see this warning, but it must not hide a refusal. */
    if (entry.same_label != NULL && !objection_goes_back(&out->objection)) {
        object_withdrawn(&entry, entry.same_label, true);
        out->objection.is_renewed = true;
    }
}

void entering_release(struct entering *entering)
{
    buffer_release(&entering->heads);
}

static bool enters_before(const struct ledger_release *a, const struct ledger_release *b)
{
    bool is_variant = a->variant[0] != '\0';

    return is_variant != (b->variant[0] != '\0') ? !is_variant : identity_compare(a, b) < 0;
}

void entering_run_all(struct ledger *ledger, const struct promotion *promotion,
                      struct entering *results)
{
    struct ledger_release *releases[PROMOTION_ITEMS_MAX];
    size_t order[PROMOTION_ITEMS_MAX], n = 0;
    struct entering unwanted;

    for (size_t i = 0; i < promotion->n_items; i++) {
        if (bytes_equal(promotion->items[i].target, ledger->repository)) {
            order[n++] = i;
        }
    }
    /* An insertion sort, because not all releases can be compared, and all nodes must agree. */
    for (size_t i = 0; i < n && n > 1; i++) {
        size_t index = order[i], at = i;

        releases[index] = entering_read(ledger, &promotion->items[index], ledger->now_ms);
        for (; at > 0 && enters_before(releases[index], releases[order[at - 1]]); at--) {
            order[at] = order[at - 1];
        }
        order[at] = index;
    }
    for (size_t i = 0; i < n; i++) {
        struct entering *result = results != NULL ? &results[order[i]] : &unwanted;

        entering_run(ledger, promotion, &promotion->items[order[i]], result);
        if (results == NULL) {
            entering_release(result);
        }
        if (n > 1) {
            ledger_release_free(releases[order[i]]);
        }
    }
}
