/* repository.delete: [repository, from] -> [tags, manifests, is done, next] */

#include "store/catalog/repositories/removal.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

constexpr unsigned PASSED_MAX =
    10000; /* Parts of indexes that one command looks at, and leaves for later. */

void command_repository_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes repository, const struct digest *from)
{
    command_begin(out, COMMAND_REPOSITORY_DELETE, id, actor);
    pack_array(out, 2);
    pack_string(out, repository);
    pack_digest(out, from);
}

enum error removal_result_read(struct bytes body, struct removal_result *out)
{
    struct unpacker in;

    unpack_start(&in, body);
    unpack_array_of(&in, 4);
    out->tags = unpack_uint(&in);
    out->manifests = unpack_uint(&in);
    out->is_done = unpack_bool(&in);
    unpack_digest(&in, &out->next);
    return unpack_end(&in);
}

struct removal {
    const struct command_context *context;
    struct bytes repository;
    size_t work, work_max, passed;
    struct removal_result result;
};

/* Move result.next to the first manifest from there on that no other one refers to. False: there is
 * none within reach; next is then the place to go on, which after the last is the first. */
static bool find_unreferred(struct removal *removal, size_t *n_references)
{
    struct catalog_txn *txn = removal->context->txn;
    struct digest *next = &removal->result.next;
    struct manifest_record manifest;
    struct reference reference;
    struct digest digest;

    MANIFEST_FOR_EACH_FROM(digest, manifest, txn, removal->repository, next)
    {
        *next = digest;
        if (!catalog_is_referred(txn, removal->repository, &digest)) {
            REFERENCE_FOR_EACH (reference, &manifest) {
                ++*n_references;
            }
            return true;
        }
        if (++removal->passed == PASSED_MAX) {
            return false;
        }
    }
    *next = (struct digest){};
    return false;
}

static void remove_manifests(struct removal *removal)
{
    const struct command_context *context = removal->context;
    const struct digest *digest = &removal->result.next;
    size_t n_references = 0;

    while (removal->work < removal->work_max && find_unreferred(removal, &n_references)) {
        size_t left = removal->work_max - removal->work;
        size_t n_tags = catalog_count_tags(context->txn, removal->repository, digest, left);

        deleted_keep(context, removal->repository, digest);
        kept_evidence_note_deletion(context->txn, removal->repository, digest);
        if (tags_clear_of(context, removal->repository, digest, left)) {
            manifest_remove(context->txn, removal->repository, digest);
            removal->result.manifests++;
        }
        removal->result.tags += n_tags;
        removal->work += 1 + n_tags + n_references;
        n_references = 0;
    }
}

/* No manifest is left that could need a blob. */
static void remove_links(struct removal *removal)
{
    struct catalog_txn *txn = removal->context->txn;
    struct table_key key;

    while (removal->work++ < removal->work_max &&
           table_first_key(repository_rows(txn, TABLE_LINKS, removal->repository), &key)) {
        struct bytes rest = table_key_view(&key);
        struct digest digest;

        (void)key_take_name(&rest);
        key_take_digest(&rest, &digest);
        if (link_remove(txn, removal->repository, &digest)) {
            grace_grant(txn, BYTES_NONE, &digest, GRACE_DELETION, removal->context->stamp_ms);
        }
    }
}

void apply_repository_delete(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome)
{
    struct removal removal = {.context = context,
                              .work_max = catalog_level(context->txn) < LEVEL_12
                                              ? REMOVAL_WORK_LEVEL_11_MAX
                                              : REMOVAL_WORK_MAX};
    struct catalog_txn *txn = context->txn;
    struct table_key key;

    unpack_array_of(body, 2);
    removal.repository = unpack_string(body, NAME_MAX_SIZE);
    unpack_digest(body, &removal.result.next);
    if (!body_check(body, outcome) || !repository_check_open(txn, removal.repository, outcome)) {
        return;
    }
    if (catalog_repository_exists(txn, removal.repository) != OK) {
        (void)outcome_fail(outcome, ERROR_REPOSITORY_UNKNOWN, "there is no repository " BYTES_FMT,
                           BYTES_ARG(removal.repository));
        return;
    }
    if (!leases_check(context, removal.repository, NULL, outcome)) {
        return;
    }
    repository_end(txn, removal.repository); /* Early versions left empty ones behind. */
    remove_manifests(&removal);
    if (!table_first_key(repository_rows(txn, TABLE_REPOSITORY_MANIFESTS, removal.repository),
                         &key)) {
        remove_links(&removal);
    }
    pack_array(&outcome->body, 4);
    pack_uint(&outcome->body, removal.result.tags);
    pack_uint(&outcome->body, removal.result.manifests);
    pack_bool(&outcome->body, catalog_repository_exists(txn, removal.repository) != OK);
    pack_digest(&outcome->body, &removal.result.next);
}
