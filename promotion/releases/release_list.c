#include "promotion/releases/release_list.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/text/commit_id.h"
#include "base/text/version.h"
#include "promotion/record/attachment.h"
#include "store/catalog/replay.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned COMMIT_DIGITS_MIN = 7;
constexpr unsigned YEAR_MIN = 1970;

/* --- tags and versions ------------------------------------------------------------------------ */

enum scheme { SCHEME_DOTTED, SCHEME_CALENDAR, SCHEME_BUILD_NUMBER };

static enum scheme scheme_of(const struct version *version)
{
    return version->n == 1                 ? SCHEME_BUILD_NUMBER
           : version->parts[0] >= YEAR_MIN ? SCHEME_CALENDAR
                                           : SCHEME_DOTTED;
}

bool versions_share_format(const struct version *a, const struct version *b)
{
    return scheme_of(a) == scheme_of(b);
}

/* is_old, here and below: the rules of has_old_suffixes apply. */
static bool share_variant(bool is_old, const struct version *a, const struct version *b)
{
    return is_old ? bytes_equal(a->variant, b->variant) : version_variants_are_related(a, b);
}

static bool are_comparable(bool is_old, const struct version *a, const struct version *b)
{
    return scheme_of(a) == scheme_of(b) && share_variant(is_old, a, b);
}

static bool read_version(struct bytes tag, struct version *out)
{
    return tag.size > 0 && version_parse(tag, out);
}

/* For comparisons between releases. */
static bool read_release(bool is_old, struct bytes tag, struct version *out)
{
    return tag.size > 0 && (is_old ? version_parse(tag, out) : version_parse_release(tag, out));
}

static bool version_of(const struct release_list *list, const struct release *release,
                       struct version *out)
{
    return read_release(list->has_old_suffixes, bytes_of_string(release->version), out);
}

size_t tag_first_digit(struct bytes text)
{
    size_t i = 0;

    while (i < text.size && !isdigit(text.data[i])) {
        i++;
    }
    return i;
}

void tag_copy(char out[TAG_MAX_SIZE + 1], struct bytes tag)
{
    PRE(tag.size <= TAG_MAX_SIZE);
    if (tag.size > 0) {
        memcpy(out, tag.data, tag.size);
    }
    out[tag.size] = '\0';
}

/* A commit ID, a date or a time. */
static bool has_stamp(struct bytes tag)
{
    size_t run = 0;

    for (size_t i = 0; i < tag.size && run < COMMIT_DIGITS_MIN; i++) {
        run = isxdigit(tag.data[i]) ? run + 1 : 0;
    }
    return run == COMMIT_DIGITS_MIN;
}

bool tag_is_channel(const json_t *declared, struct bytes tag, bool has_moved)
{
    struct version version;

    if (declared != NULL) {
        return json_list_has(declared, tag);
    }
    return (has_moved || tag_first_digit(tag) == tag.size) && !has_stamp(tag) &&
           !read_version(tag, &version);
}

size_t tag_short_parts(struct bytes tag, struct bytes version)
{
    struct version part, whole;

    return read_version(tag, &part) && read_version(version, &whole) &&
                   version_abbreviates(&part, &whole)
               ? part.n
               : 0;
}

bool tag_is_exact(struct bytes tag)
{
    struct version version;

    return read_version(tag, &version) ? version.n >= 3 : has_stamp(tag);
}

struct bytes tag_commit_id(struct bytes tag)
{
    struct bytes commit = commit_id_in(tag);

    if (commit.size == 0 || attachment_tag_is(tag) ||
        release_version_choose(BYTES_NONE, tag).size > 0) {
        return BYTES_NONE;
    }
    return commit;
}

struct bytes release_version_choose(struct bytes best, struct bytes tag)
{
    struct version old, new;
    int order;

    /* The build of a branch or a commit, such as 1.5.0-main, has no place among the versions. */
    if (!read_version(tag, &new) || new.maturity == VERSION_SNAPSHOT) {
        return best;
    }
    if (!read_version(best, &old) || new.n > old.n) {
        return tag;
    }
    if (new.n < old.n) {
        return best;
    }
    order = version_compare(&new, &old);
    return order > 0 || (order == 0 && new.variant.size < old.variant.size) ? tag : best;
}

struct bytes release_version_renew(struct bytes old, struct bytes named)
{
    struct version before, now;

    return read_version(named, &now) && (!read_version(old, &before) || now.n >= before.n) ? named
                                                                                           : old;
}

bool release_version_compare_at(unsigned level, struct bytes a, struct bytes b, int *order)
{
    bool is_old = level < LEVEL_10;
    struct version left, right;

    if (!read_release(is_old, a, &left) || !read_release(is_old, b, &right) ||
        !are_comparable(is_old, &left, &right)) {
        return false;
    }
    *order = version_compare(&left, &right);
    return true;
}

bool release_version_compare(struct bytes a, struct bytes b, int *order)
{
    return release_version_compare_at(LEVEL_10, a, b, order);
}

bool release_version_is_higher(struct bytes a, struct bytes b)
{
    int order;

    return release_version_compare(a, b, &order) && order > 0;
}

/* --- questions -------------------------------------------------------------------------------- */

/* Returns list->n if the list does not have it. */
static size_t place_of(const struct release_list *list, const struct digest *digest)
{
    size_t i = 0;

    while (i < list->n && !digest_equal(&list->releases[i].digest, digest)) {
        i++;
    }
    return i;
}

const struct release *release_list_find(const struct release_list *list,
                                        const struct digest *digest)
{
    size_t i = place_of(list, digest);

    return i < list->n ? &list->releases[i] : NULL;
}

const struct release_channel *release_list_channel(const struct release_list *list,
                                                   struct bytes tag)
{
    for (size_t i = 0; i < list->n_channels; i++) {
        if (bytes_equal_string(tag, list->channels[i].tag)) {
            return &list->channels[i];
        }
    }
    return NULL;
}

const struct release_channel *release_list_channel_of(const struct release_list *list,
                                                      const struct digest *digest)
{
    for (size_t i = 0; i < list->n_channels; i++) {
        if (digest_equal(&list->channels[i].digest, digest)) {
            return &list->channels[i];
        }
    }
    return NULL;
}

static size_t count_lines(const struct release_list *list)
{
    size_t n = 0;

    for (size_t i = 0; i < list->n; i++) {
        n += !list->releases[i].has_successor;
    }
    return n;
}

/* Rank releases that entered together. The highest rank goes to the one that users would name: a
 * final version without a variant, if there is one. */
static unsigned prominence(const struct release_list *list, const struct release *release)
{
    struct version version;

    return version_of(list, release, &version)
               ? 1u + (version.variant.size == 0) + 2u * version_is_release(&version)
               : 0;
}

/* The list is in the order of entering, so the later one wins a tie. */
static const struct release *find_last(const struct release_list *list, bool skips_succeeded)
{
    const struct release *last = NULL;

    for (size_t i = 0; i < list->n; i++) {
        const struct release *release = &list->releases[i];

        if (!(skips_succeeded && release->has_successor) &&
            (last == NULL || release->entered_ms > last->entered_ms ||
             (release->entered_ms == last->entered_ms &&
              prominence(list, release) >= prominence(list, last)))) {
            last = release;
        }
    }
    return last;
}

const struct release *release_list_leader(const struct release_list *list)
{
    const struct release *head = release_list_find(list, &list->head);

    return head != NULL ? head : release_list_highest(list);
}

const struct release *release_list_highest(const struct release_list *list)
{
    bool skips_succeeded = count_lines(list) > 0;
    const struct release *leader = find_last(list, skips_succeeded);
    struct version last, best, version;

    if (leader == NULL || !version_of(list, leader, &last)) {
        return leader;
    }
    best = last;
    for (size_t i = 0; i < list->n; i++) {
        const struct release *release = &list->releases[i];
        int order;

        if ((skips_succeeded && release->has_successor) || !version_of(list, release, &version) ||
            scheme_of(&version) != scheme_of(&last) ||
            (version.variant.size > 0 && !share_variant(list->has_old_suffixes, &version, &last)) ||
            (!version_is_release(&version) && version_is_release(&last))) {
            continue;
        }
        order = version_compare(&version, &best);
        if (order > 0 || (order == 0 && version.variant.size == 0 && best.variant.size > 0)) {
            leader = release;
            best = version;
        }
    }
    return leader;
}

uint64_t release_arrival_ms(const struct release *release)
{
    return release->restored_ms > release->entered_ms ? release->restored_ms : release->entered_ms;
}

bool release_has_undone(const struct release *release, uint64_t tagged_ms)
{
    return release->entered_ms < tagged_ms && tagged_ms < release->restored_ms;
}

const struct release *release_list_latest(const struct release_list *list)
{
    const struct release *leader = release_list_leader(list), *latest = leader;

    for (size_t i = 0; i < list->n; i++) {
        const struct release *release = &list->releases[i];

        if (release_arrival_ms(release) > release_arrival_ms(latest) ||
            (release_arrival_ms(release) == release_arrival_ms(latest) && latest != leader)) {
            latest = release;
        }
    }
    return latest;
}

/* --- changes ---------------------------------------------------------------------------------- */

static void remove_at(struct release_list *list, size_t i)
{
    memmove(&list->releases[i], &list->releases[i + 1], (--list->n - i) * sizeof *list->releases);
}

static void remove_channel_at(struct release_list *list, size_t i)
{
    memmove(&list->channels[i], &list->channels[i + 1],
            (--list->n_channels - i) * sizeof *list->channels);
}

void release_list_remove(struct release_list *list, const struct digest *digest)
{
    size_t i = place_of(list, digest);

    if (i < list->n) {
        remove_at(list, i);
    }
}

static bool is_head(const struct release_list *list, const struct digest *digest)
{
    return digest_equal(digest, &list->head) || release_list_channel_of(list, digest) != NULL;
}

void release_list_settle(struct release_list *list)
{
    for (size_t i = list->n; i-- > 0;) {
        if (list->releases[i].has_successor && !is_head(list, &list->releases[i].digest)) {
            remove_at(list, i);
        }
    }
    while (count_lines(list) > RELEASE_LINES_MAX) {
        const struct release *leader = release_list_leader(list);
        struct release *oldest = list->releases;

        while (oldest->has_successor || oldest == leader) {
            oldest++;
        }
        oldest->has_successor = true;
        if (!is_head(list, &oldest->digest)) {
            remove_at(list, (size_t)(oldest - list->releases));
            list->is_incomplete = true;
        }
    }
    POST(list->n <= RELEASES_MAX);
}

void release_list_put(struct release_list *list, const struct release *release)
{
    size_t i;

    release_list_remove(list, &release->digest);
    PRE(list->n <= RELEASES_MAX);
    for (i = list->n++; i > 0 && list->releases[i - 1].entered_ms > release->entered_ms; i--) {
        list->releases[i] = list->releases[i - 1];
    }
    list->releases[i] = *release;
    release_list_settle(list);
}

void release_list_set_channel(struct release_list *list, struct bytes tag,
                              const struct digest *digest, enum tag_role role)
{
    const struct release_channel *old = release_list_channel(list, tag);
    struct release_channel channel = {.digest = *digest, .is_major = role == TAG_MAJOR};

    tag_copy(channel.tag, tag);
    if (old != NULL) {
        remove_channel_at(list, (size_t)(old - list->channels));
    }
    if (role != TAG_PLAIN) {
        list->channels[list->n_channels++] = channel;
    }
    if (list->n_channels > RELEASE_CHANNELS_MAX) {
        remove_channel_at(list, 0);
        list->is_incomplete = true;
    }
}

/* --- succession ------------------------------------------------------------------------------- */

/* How close a release is to a new version. Only the closest ones are compared with it. */
enum kinship { OTHER_KIND, SAME_KIND, SAME_MAJOR, SAME_MINOR };

/* *order: as the release compares with the new version. Projects publish variants such as -jdk17
 * and -jdk21 side by side, so only a higher version ends one with another number. */
static enum kinship kinship_of(const struct release_list *list, const struct release *release,
                               const struct version *new, int *order)
{
    struct version old;

    if (release->has_successor || !version_of(list, release, &old) ||
        !are_comparable(list->has_old_suffixes, &old, new) ||
        version_is_release(&old) != version_is_release(new)) {
        return OTHER_KIND;
    }
    *order = version_compare(&old, new);
    if (*order == 0 && !bytes_equal(old.variant, new->variant)) {
        return OTHER_KIND;
    }
    if (old.parts[0] != new->parts[0]) {
        return SAME_KIND;
    }
    return old.n == 1 || old.parts[1] == new->parts[1] ? SAME_MINOR : SAME_MAJOR;
}

/* The release's own former version takes part, so that a retag stays in its line. */
static void succeed_in_line(struct release_list *list, const struct version *new)
{
    enum kinship kinships[RELEASES_MAX + 1], closest = SAME_KIND;
    bool has_higher = false;

    for (size_t i = 0; i < list->n; i++) {
        int order = 0;

        kinships[i] = kinship_of(list, &list->releases[i], new, &order);
        if (kinships[i] > closest) {
            closest = kinships[i];
            has_higher = false;
        }
        has_higher |= kinships[i] == closest && order > 0;
    }
    for (size_t i = 0; i < list->n && !has_higher; i++) {
        list->releases[i].has_successor |= kinships[i] == closest;
    }
}

/* Call it after the entry has taken its channels. */
static bool took_last_channel(const struct release_list *list, const struct release_entry *entry,
                              const struct digest *image)
{
    bool took_one = false;

    for (size_t i = 0; i < entry->n_tags; i++) {
        took_one |= entry->tags[i].role == TAG_CHANNEL &&
                    digest_equal(&entry->tags[i].before, image);
    }
    for (size_t i = 0; i < list->n_channels && took_one; i++) {
        if (!list->channels[i].is_major && digest_equal(&list->channels[i].digest, image)) {
            return false;
        }
    }
    return took_one;
}

static void succeed_as_final(struct release_list *list, const struct release_entry *entry,
                             const struct version *new)
{
    for (size_t i = 0; i < list->n; i++) {
        struct release *release = &list->releases[i];
        struct version old;

        release->has_successor |= !version_of(list, release, &old) ||
                                  (!version_is_release(&old) &&
                                   are_comparable(list->has_old_suffixes, &old, new) &&
                                   version_compare(&old, new) < 0) ||
                                  took_last_channel(list, entry, &release->digest);
    }
}

/* Returns false if a later request has come first, so that the entry is replaced at once. */
static bool succeed_without_version(struct release_list *list, const struct release_entry *entry,
                                    bool moves_tag)
{
    for (size_t i = 0; i < list->n; i++) {
        struct release *release = &list->releases[i];

        if (release->has_successor || release->version[0] != '\0') {
            continue;
        }
        if (release->requested_ms > entry->requested_ms && !moves_tag &&
            !digest_equal(&release->digest, &entry->digest)) {
            return false;
        }
        release->has_successor = true;
    }
    return true;
}

static bool enter_one(struct release_list *list, const struct release_entry *entry)
{
    const struct release *own = release_list_find(list, &entry->digest);
    struct release release = {
        .digest = entry->digest, .requested_ms = entry->requested_ms, .entered_ms = entry->time_ms};
    bool sets_tag = false, moves_tag = false;
    struct version version;

    for (size_t i = 0; i < entry->n_tags; i++) {
        bool is_new = !digest_equal(&entry->tags[i].before, &entry->digest);

        sets_tag |= is_new;
        moves_tag |= is_new && entry->tags[i].before.algorithm != 0;
    }
    if (own != NULL && !own->has_successor && !sets_tag) {
        return false;
    }
    for (size_t i = 0; i < entry->n_tags; i++) {
        release_list_set_channel(list, entry->tags[i].name, &entry->digest, entry->tags[i].role);
    }
    if (entry->is_withdrawn) {
        release_list_settle(list);
        return true;
    }
    memcpy(release.version, entry->version, sizeof release.version);
    if (!version_of(list, &release, &version)) {
        release.has_successor = !succeed_without_version(list, entry, moves_tag);
    } else {
        succeed_in_line(list, &version);
        if (version_is_release(&version)) {
            succeed_as_final(list, entry, &version);
        }
    }
    release_list_put(list, &release);
    return true;
}

/* A total order, so that every node sorts alike. */
static int order_entries(bool is_old, const struct release_entry *a, const struct release_entry *b)
{
    struct version first, second;
    bool has_first = read_release(is_old, bytes_of_string(a->version), &first);
    int order = (int)has_first - (int)read_release(is_old, bytes_of_string(b->version), &second);

    if (order == 0 && has_first) {
        order = version_compare(&first, &second);
    }
    order = order != 0 ? order : digest_compare(&a->digest, &b->digest);
    return order != 0 ? order : bytes_compare(a->tags[0].name, b->tags[0].name);
}

static int compare_entries(const void *left, const void *right)
{
    return order_entries(false, left, right);
}

static int compare_old_entries(const void *left, const void *right)
{
    return order_entries(true, left, right);
}

/* Images that enter together are processed from the lowest version up. Suppose that an import
 * brings 1.4.0 and 1.5.0. In this order, 1.5.0 replaces 1.4.0. In the opposite order, both would
 * stay current, because 1.4.0 does not replace a higher version. */
bool release_list_enter(struct release_list *list, struct release_entry *entries, size_t n)
{
    bool has_changed = false;

    if (n > 1) {
        qsort(entries, n, sizeof *entries,
              list->has_old_suffixes ? compare_old_entries : compare_entries);
    }
    for (size_t i = 0; i < n; i++) {
        PRE(entries[i].n_tags > 0);
        has_changed |= enter_one(list, &entries[i]);
    }
    return has_changed;
}
