#include "store/catalog/content/index_parts.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <string.h>

#define ATTESTATION_TYPE "application/vnd.docker.attestation.manifest.v1+json"
/* An image that had the tag for longer than this was released on its own. Clients push all layers
 * before the first manifest, so the parts and the index are only a few round trips apart. */
constexpr unsigned PART_MS = 10000;
/* The parts of one index are pushed at the same time, and arrive within this time. */
constexpr unsigned SIBLING_MS = 2000;
/* The most intervals of a tag that are read for one answer. */
constexpr unsigned INTERVALS_MAX = 128;

static bool has_image_config(const struct manifest_record *manifest)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind == REFERENCE_CONFIG) {
            return reference.is_runnable;
        }
    }
    return false;
}

/* An index may claim this type, too, and list any images. */
static bool has_attestation_type(const struct manifest_record *manifest)
{
    struct reference reference;

    if (!bytes_equal_string(manifest->artifact_type, ATTESTATION_TYPE)) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind == REFERENCE_CONFIG) {
            return true;
        }
    }
    return false;
}

static bool refers_to(const struct manifest_record *manifest, enum reference_kind kind,
                      const struct digest *digest)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind == kind && digest_equal(&reference.digest, digest)) {
            return true;
        }
    }
    return false;
}

/* The catalog has no media types of layers, but it has the hash of their annotations. */
static bool has_statement(const struct manifest_record *manifest)
{
    const uint64_t notes[] = {
#define NOTE(type) reference_note(BYTES_LITERAL("{\"in-toto.io/predicate-type\":\"" type "\"}"))
        NOTE("https://slsa.dev/provenance/v0.2"), NOTE("https://slsa.dev/provenance/v1"),
        NOTE("https://spdx.dev/Document")
#undef NOTE
    };
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        for (size_t i = 0; i < sizeof notes / sizeof notes[0]; i++) {
            if (reference.kind == REFERENCE_LAYER && reference.note == notes[i]) {
                return true;
            }
        }
    }
    return false;
}

bool manifest_is_build_attestation(struct catalog_txn *txn, const struct manifest_record *manifest)
{
    if (has_attestation_type(manifest)) {
        return !replays_below(txn, LEVEL_8) && !manifest_is_runnable(manifest);
    }
    return manifest->subject.algorithm == 0 && has_image_config(manifest) &&
           !manifest_is_runnable(manifest) && !replays_below(txn, LEVEL_8) &&
           has_statement(manifest);
}

static bool is_attestation(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest)
{
    struct manifest_record manifest;

    return catalog_manifest(txn, repository, digest, &manifest) == OK &&
           manifest_is_build_attestation(txn, &manifest);
}

bool tag_may_await_index(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    struct manifest_record manifest;
    struct tag_interval now;

    return catalog_tag_interval(txn, repository, tag, &now) == OK && now.from_promotion.size == 0 &&
           catalog_manifest(txn, repository, &now.digest, &manifest) == OK &&
           (has_image_config(&manifest) || has_attestation_type(&manifest));
}

/* Did one user push both, so that the later interval ended the earlier one? */
static bool are_pushed_in_turn(const struct tag_interval *earlier, const struct tag_interval *later)
{
    return earlier->to_ms == later->from_ms && earlier->from_promotion.size == 0 &&
           later->from_promotion.size == 0 && bytes_equal(earlier->from_actor, later->from_actor);
}

/* Does the later image lack the top layer of the earlier one? Tools that push an image and then
 * amend it keep its layers. */
static bool are_unrelated_images(struct catalog_txn *txn, struct bytes repository,
                                 const struct digest *earlier, const struct digest *later)
{
    struct manifest_record first, second;
    struct reference reference;
    struct digest top = {};

    if (replays_below(txn, LEVEL_8) || catalog_manifest(txn, repository, earlier, &first) != OK ||
        !manifest_is_runnable(&first) || catalog_manifest(txn, repository, later, &second) != OK) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, &first) {
        if (reference.kind == REFERENCE_LAYER) {
            top = reference.digest;
        }
    }
    return !refers_to(&second, REFERENCE_LAYER, &top);
}

/* Caisson looks for two signs of an unfinished push in the push's last 2 seconds (SIBLING_MS). One
 * sign is that the tag pointed to an attestation. The other sign is that a version tag moved from
 * one image to another that lacks the first image's top layer. Tools that amend an image keep its
 * layers, so Caisson assumes that the two images are different platforms. */
bool tag_names_part(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                    bool is_version)
{
    struct tag_interval now, later, interval;

    if (catalog_tag_interval(txn, repository, tag, &now) != OK) {
        return false;
    }
    if (!tag_may_await_index(txn, repository, tag)) {
        return is_attestation(txn, repository, &now.digest);
    }
    later = now;
    INTERVAL_FOR_EACH_BACK (interval, txn, repository, tag, INTERVALS_MAX) {
        if (interval.to_index != 0 && (!are_pushed_in_turn(&interval, &later) ||
                                       now.from_ms - interval.from_ms > SIBLING_MS)) {
            break;
        }
        if (is_attestation(txn, repository, &interval.digest) ||
            (is_version && are_unrelated_images(txn, repository, &interval.digest, &now.digest))) {
            return true;
        }
        later = interval;
    }
    return false;
}

uint64_t tag_unchanged_since(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    struct tag_interval interval;
    struct tag_record record;
    uint64_t since_ms;

    if (catalog_tag(txn, repository, tag, &record) != OK) {
        return 0;
    }
    since_ms = record.time_ms;
    if (replays_below(txn, LEVEL_8)) {
        return since_ms;
    }
    INTERVAL_FOR_EACH_BACK (interval, txn, repository, tag, INTERVALS_MAX) {
        if (interval.to_index != 0 &&
            (interval.to_ms != since_ms || !digest_equal(&interval.digest, &record.digest))) {
            break;
        }
        since_ms = interval.from_ms;
    }
    return since_ms;
}

bool index_lists(struct catalog_txn *txn, struct bytes repository, const struct digest *index,
                 const struct digest *part)
{
    struct manifest_record manifest;

    return catalog_manifest(txn, repository, index, &manifest) == OK &&
           refers_to(&manifest, REFERENCE_MANIFEST, part);
}

bool tag_is_being_pushed(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                         struct bytes actor, uint64_t now_ms)
{
    struct tag_record record;

    return tag_may_await_index(txn, repository, tag) &&
           catalog_tag(txn, repository, tag, &record) == OK && bytes_equal(record.actor, actor) &&
           stamp_age(txn, record.time_ms, now_ms) <= PART_MS;
}

bool tag_has_just_got_part(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                           const struct digest *part, struct bytes actor, uint64_t now_ms)
{
    struct tag_record record;

    return catalog_tag(txn, repository, tag, &record) == OK && bytes_equal(record.actor, actor) &&
           stamp_age(txn, record.time_ms, now_ms) <= PART_MS &&
           index_lists(txn, repository, &record.digest, part);
}

bool index_only_attests(struct catalog_txn *txn, struct bytes repository,
                        const struct manifest_record *index, const struct digest *image)
{
    struct reference entry;

    if (index->artifact_type.size > 0 || index->subject.algorithm != 0 ||
        !refers_to(index, REFERENCE_MANIFEST, image)) {
        return false;
    }
    /* Podman runs layers of any type, so only the platform keeps it away from an attestation. */
    REFERENCE_FOR_EACH (entry, index) {
        if (!digest_equal(&entry.digest, image) &&
            (strcmp(entry.platform, "unknown/unknown") != 0 ||
             !is_attestation(txn, repository, &entry.digest))) {
            return false;
        }
    }
    return true;
}

/* The number of intervals directly before the tag's current one in which it named a part. */
static size_t count_parts(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                          const struct tag_interval *now)
{
    struct tag_interval later = *now, interval;
    struct manifest_record index;
    size_t n = 0;

    if (catalog_manifest(txn, repository, &now->digest, &index) != OK) {
        return 0;
    }
    INTERVAL_FOR_EACH_BACK (interval, txn, repository, tag, INTERVALS_MAX) {
        if (interval.to_index == 0) {
            continue;
        }
        if (!are_pushed_in_turn(&interval, &later) ||
            !refers_to(&index, REFERENCE_MANIFEST, &interval.digest) ||
            (interval.to_ms - interval.from_ms > PART_MS &&
             !is_attestation(txn, repository, &interval.digest))) {
            break;
        }
        later = interval;
        n++;
    }
    return n;
}

void tag_forget_parts(const struct command_context *context, struct bytes repository,
                      struct bytes tag)
{
    struct tag_interval now;

    if (!replays_below(context->txn, LEVEL_8) &&
        catalog_tag_interval(context->txn, repository, tag, &now) == OK &&
        now.from_ms == context->stamp_ms) {
        for (size_t n = count_parts(context->txn, repository, tag, &now); n > 0; n--) {
            tag_forget_previous(context, repository, tag);
        }
    }
}
