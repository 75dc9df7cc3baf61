#include "promotion/evaluation/evidence_due.h"

#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/evaluation/regate.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/content/attachment_tag.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned TAGS_MAX = 64; /* The tags of one attachment that are examined. */

bool evidence_is_read_in(const struct pipeline *pipeline, const struct stage *stage)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        if (pipeline->stages[i].from == stage && regate_has_gates(&pipeline->stages[i])) {
            return true;
        }
    }
    return pipeline->trust != NULL || regate_has_gates(stage);
}

/* Takes the pipeline. Returns false if wanted has tasks of another one. */
static bool use_pipeline(struct evidence_wanted *wanted, struct pipeline *pipeline)
{
    if (wanted->n > 0 && strcmp(wanted->pipeline->name, pipeline->name) != 0) {
        pipeline_release(pipeline);
        return false;
    }
    pipeline_release(wanted->pipeline);
    wanted->pipeline = pipeline;
    return true;
}

/* --- changes ---------------------------------------------------------------------------------- */

/* Empty: the manifest has left the repository. */
static struct bytes repository_of(struct catalog_txn *txn, const struct changed_manifest *change)
{
    struct bytes name;

    CONTENT_USER_FOR_EACH (name, txn, &change->digest) {
        if (change_head(name) == change->repository) {
            return name;
        }
    }
    return BYTES_NONE;
}

static void add_tagged_subjects(struct catalog_txn *txn, struct bytes repository,
                                const struct digest *attachment, uint64_t now_ms,
                                struct evidence_wanted *wanted)
{
    struct digest subject;
    struct bytes tag;
    unsigned n = 0;

    TAG_OF_FOR_EACH (tag, txn, repository, attachment) {
        if (attachment_subject(tag, &subject)) {
            evidence_wanted_add_due(txn, repository, &subject, &wanted->pipeline->trust_revision,
                                    now_ms, NULL, wanted);
        }
        if (++n == TAGS_MAX) {
            break;
        }
    }
}

bool evidence_due_of_change(struct catalog_txn *txn, const struct changed_manifest *change,
                            uint64_t now_ms, struct evidence_wanted *wanted)
{
    struct bytes repository = repository_of(txn, change);
    struct pipeline *pipeline = NULL;
    const struct stage *stage = repository.size > 0 ? repository_stage(txn, repository, &pipeline)
                                                    : NULL;
    struct manifest_record manifest;

    if (stage == NULL || !evidence_is_read_in(pipeline, stage) ||
        catalog_manifest(txn, repository, &change->digest, &manifest) != OK) {
        pipeline_release(pipeline);
        return true;
    }
    if (!use_pipeline(wanted, pipeline)) {
        return false;
    }
    /* An image may arrive after its attachments, or with them. */
    evidence_wanted_add_due(txn, repository, &change->digest, &stage->trust, now_ms, NULL, wanted);
    if (manifest.subject.algorithm != 0) {
        evidence_wanted_add_due(txn, repository, &manifest.subject, &stage->trust, now_ms, NULL,
                                wanted);
    }
    if (!manifest_is_runnable(&manifest)) {
        add_tagged_subjects(txn, repository, &change->digest, now_ms, wanted);
    }
    return true;
}

/* --- all images ------------------------------------------------------------------------------- */

/* Empty: there is none. */
static struct bytes next_repository(struct catalog_txn *txn, const struct due_walk *walk)
{
    struct bytes name = bytes_of_string(walk->repository);

    if (walk->digest.algorithm != 0) {
        return name;
    }
    REPOSITORY_FOR_EACH (name, txn, bytes_of_string(walk->repository)) {
        return name;
    }
    return BYTES_NONE;
}

/* Algorithm 0: there is none. */
static struct digest next_manifest(struct catalog_txn *txn, struct bytes repository,
                                   const struct digest *after)
{
    struct manifest_record manifest;
    struct digest digest;

    MANIFEST_FOR_EACH_FROM(digest, manifest, txn, repository, after)
    {
        if (!digest_equal(&digest, after)) {
            return digest;
        }
    }
    return (struct digest){};
}

bool evidence_due_of_next(struct catalog_txn *txn, struct due_walk *walk, uint64_t now_ms,
                          json_t *settled, struct evidence_wanted *wanted)
{
    struct bytes repository = next_repository(txn, walk);
    struct pipeline *pipeline = NULL;
    const struct stage *stage = repository.size > 0 ? repository_stage(txn, repository, &pipeline)
                                                    : NULL;
    struct due_walk next = {.is_done = repository.size == 0};

    snprintf(next.repository, sizeof next.repository, BYTES_FMT, BYTES_ARG(repository));
    if (stage != NULL && !stage->is_remote && pipeline->trust != NULL) {
        next.digest = next_manifest(txn, repository, &walk->digest);
    }
    if (stage == NULL || next.digest.algorithm == 0) {
        pipeline_release(pipeline);
    } else if (use_pipeline(wanted, pipeline)) {
        evidence_wanted_add_due(txn, repository, &next.digest, &stage->trust, now_ms, settled,
                                wanted);
    } else {
        return false;
    }
    *walk = next;
    return true;
}
