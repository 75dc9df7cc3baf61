#include "promotion/releases/survivors.h"

#include "base/memory.h"
#include "base/text/words.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/release_name.h"
#include "promotion/releases/releases.h"
#include "promotion/releases/withdrawing.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned BUILDS_MAX = 100; /* The most images that are read for one tag of a source. */

struct search {
    struct ledger ledger;
    struct bytes name;
    const struct ledger_release *named; /* NULL: the stage has no release with the name. */
    survivor_visit visit;
    void *data;
};

/* Had an earlier stage given the image this tag before it entered? */
static bool was_named_in(const struct search *search, const struct stage *stage,
                         const struct ledger_release *first)
{
    const struct ledger *ledger = &search->ledger;
    struct tag_interval interval;
    struct buffer repository;
    bool is_so = false;

    if (stage == NULL) {
        return false;
    }
    buffer_init(&repository, NAME_MAX_SIZE);
    if (repository_pattern_map(&ledger->stage->repos, &stage->repos, ledger->repository,
                               &repository, NULL) == OK) {
        INTERVAL_FOR_EACH_BACK (interval, ledger->txn, buffer_view(&repository), search->name,
                                BUILDS_MAX) {
            is_so |= digest_equal(&interval.digest, &first->digest) &&
                     interval.from_ms < ledger_entered_ms(first);
        }
    }
    buffer_release(&repository);
    return is_so || was_named_in(search, stage->from, first);
}

static bool was_brought_by_name(struct search *search, const struct digest *digest)
{
    const struct ledger_release *first = NULL;
    char text[DIGEST_TEXT_MAX];

    if (!tag_is_valid(search->name)) {
        digest_format(digest, text);
        return bytes_starts_with(bytes_of_string(text), search->name);
    }
    LEDGER_FOR_EACH (release, ledger_of_image, &search->ledger, digest) {
        first = release;
    }
    return first != NULL && (search->named != NULL
                                 ? first->withdrawn_ms != 0 && identity_has_tag(first, search->name)
                                 : was_named_in(search, search->ledger.stage->from, first));
}

/* Was it built from the commit that the named release first brought? It is not withdrawn with that
 * one, because the label may be inherited. */
static bool is_rebuild(struct search *search, const struct ledger_release *release)
{
    const struct ledger_release *named = search->named, *first = NULL;

    if (named->withdrawn_ms == 0 || ledger_entered_ms(release) > named->withdrawn_ms) {
        return false;
    }
    WORD_FOR_EACH (name, buffer_view(&release->names)) {
        if (name.data[0] == NAME_LABEL) {
            LEDGER_FOR_EACH (other, ledger_named, &search->ledger, name) {
                first = other;
            }
        }
    }
    return first != NULL && first->withdrawn_ms != 0 && identity_has_tag(first, search->name) &&
           strcmp(first->variant, release->variant) == 0 &&
           !digest_equal(&first->digest, &release->digest);
}

/* Somebody who writes 1.5 or 1.5.0 means the head 1.5.0_b5, if the stage has no such release. */
static bool is_abbreviated(const struct search *search, const struct ledger_release *release)
{
    struct bytes version = bytes_of_string(release->version);

    return version.size > search->name.size && bytes_starts_with(version, search->name) &&
           strchr("._", version.data[search->name.size]) != NULL;
}

/* An index serves its platforms too. */
static bool is_bad(struct search *search, const struct digest *digest)
{
    const struct ledger_release *last = ledger_of_image(&search->ledger, digest, NULL);
    bool is_so = was_brought_by_name(search, digest);
    struct manifest_record manifest;
    struct reference child;

    if (last != NULL) {
        is_so |= search->named != NULL ? is_rebuild(search, last) : is_abbreviated(search, last);
    }
    if (catalog_manifest(search->ledger.txn, search->ledger.repository, digest, &manifest) == OK) {
        REFERENCE_FOR_EACH (child, &manifest) {
            is_so |= child.kind == REFERENCE_MANIFEST && was_brought_by_name(search, &child.digest);
        }
    }
    return is_so;
}

static void judge(struct search *search, struct bytes channel, const struct digest *digest)
{
    const struct ledger_release *head;
    char name[TAG_MAX_SIZE + 1] = "";

    if (!is_bad(search, digest)) {
        return;
    }
    head = ledger_head(&search->ledger, channel.size > 0 ? ledger_channel(&search->ledger, channel)
                                                         : ledger_main(&search->ledger));
    if (head != NULL && digest_equal(&head->digest, digest)) {
        identity_describe(head, name);
    }
    search->visit(search->data, &(struct survivor){channel, bytes_of_string(name)});
}

/* A tag such as stable-1.4 on 1.4.1 is the channel of a line even before it first moves. */
static void judge_lines(struct search *search, const struct release_list *list,
                        const struct ledger_release *named)
{
    struct ledger *ledger = &search->ledger;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, ledger->txn, ledger->repository, &named->digest) {
        size_t at = tag_first_digit(tag);
        bool is_judged = false;

        for (size_t i = 0; i < list->n_channels; i++) {
            is_judged |= bytes_equal_string(tag, list->channels[i].tag);
        }
        if (!is_judged && at > strlen("v") &&
            tag_short_parts(bytes_slice(tag, at, tag.size), bytes_of_string(named->version)) > 0) {
            judge(search, tag, &named->digest);
        }
    }
}

void survivors_find(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                    struct bytes name, survivor_visit visit, void *data)
{
    struct search search = {.name = name, .visit = visit, .data = data};
    const struct release *leader;
    struct releases *now;

    if (catalog_level(txn) < LEVEL_12) {
        return;
    }
    now = memory_alloc(sizeof *now);
    releases_open(txn, stage, repository, &ENVIRONMENT_NOW, now);
    ledger_open(txn, stage, repository, 0, &search.ledger);
    search.named = tag_is_valid(name) ? withdrawing_find_named(&search.ledger, name) : NULL;
    if (search.named != NULL) {
        judge_lines(&search, &now->list, search.named);
    }
    for (size_t i = 0; i < now->list.n_channels; i++) {
        const struct release_channel *channel = &now->list.channels[i];

        /* A tag such as 2 is part of the version, and may have no earlier release. */
        if (!channel->is_major || release_list_find(&now->list, &channel->digest) != NULL) {
            judge(&search, bytes_of_string(channel->tag), &channel->digest);
        }
    }
    leader = release_list_leader(&now->list);
    if (leader != NULL && release_list_channel_of(&now->list, &leader->digest) == NULL) {
        judge(&search, BYTES_NONE, &leader->digest);
    }
    ledger_close(&search.ledger);
    releases_close(now);
    free(now);
}
