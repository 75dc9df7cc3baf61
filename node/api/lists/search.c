#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "node/access/decision.h"
#include "node/api/lists/findings.h"
#include "node/api/lists/page.h"
#include "node/api/lists/search_words.h"
#include "node/api/operation.h"
#include "node/http/exchange.h"
#include "node/http/handler/image_tags.h"
#include "node/http/remote_name.h"
#include "promotion/record/attachment.h"
#include "promotion/record/scan_search.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/commits.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/digests.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <string.h>

/* GET /search: looks up a text as each kind of name that it could be. */

constexpr int N_DEFAULT = 20;
constexpr int N_MAX = 100;
constexpr unsigned TEXT_MIN = 2;
constexpr unsigned TEXT_MAX = 300;
constexpr unsigned EXAMINED_MAX =
    200;                           /* Images and their repositories, for one digest or commit. */
constexpr unsigned PARTS_MAX = 50; /* Platforms of one image, to find its commit. */
constexpr unsigned TAGS_READ_MAX = 500000; /* To find the text inside a tag. */
constexpr unsigned DIGITS_SURE = 12;       /* As commands show a digest. */

struct found {
    json_t *list;
    bool is_cut; /* There are more. */
};

struct search {
    struct exchange *exchange;
    struct catalog_txn *txn;
    struct access_view access;
    struct page page;
    char lower[TEXT_MAX + 1];  /* The query without a registry's host, in lower case. */
    struct search_words words; /* Its words; of NAME:TAG only the tag, and of NAME@DIGEST none. */
    struct bytes tag;          /* Prefix of a tag, as it was typed. */
    struct bytes name;         /* The NAME of NAME:TAG; empty: tags are searched everywhere. */
    struct bytes repository;   /* What that name stands for, if it is a whole one. */
    struct bytes digest;       /* The text that may be a digest or a commit. */
    unsigned tags_read;
    unsigned examined, indexes_left; /* indexes_left is for image_tags_json(). */
    struct found repositories, tags, images;
};

/* Call if there is another entry: is there room for it? */
static bool has_room(const struct search *search, struct found *found)
{
    found->is_cut = json_array_size(found->list) >= search->page.n;
    return !found->is_cut;
}

static bool has_entry(const struct found *found, const json_t *wanted)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(found->list, i, entry)
    {
        if (json_equal(entry, wanted)) {
            return true;
        }
    }
    return false;
}

/* --- names and tags --------------------------------------------------------------------------- */

static void add_tag(struct search *search, struct bytes repository, struct bytes tag,
                    const struct tag_record *record)
{
    if (!attachment_tag_is(tag) && has_room(search, &search->tags)) {
        json_array_append_new(search->tags.list,
                              json_pack("{s:o, s:o, s:o, s:o}", "repository",
                                        json_of_text(repository), "tag", json_of_text(tag),
                                        "digest", json_of_digest(&record->digest), "since",
                                        stamp_json(search->txn, record->time_ms)));
    }
}

/* The tags that begin with the text. They are found without reading the others. */
static void search_tags(struct search *search, struct bytes repository)
{
    bool may_pull = false; /* Checked once, and only if a tag matches. */
    struct tag_record record;
    struct bytes tag;

    if (search->tag.size > 0 && !tag_is_valid(search->tag)) {
        return;
    }
    TAG_RECORD_FOR_EACH_UNDER (tag, record, search->txn, repository, search->tag) {
        may_pull = may_pull || access_view_may(&search->access, ACTION_PULL, repository);
        if (!may_pull || search->tags.is_cut) {
            return;
        }
        add_tag(search, repository, tag, &record);
    }
}

/* The other tags that have the words. */
static void search_inside_tags(struct search *search, struct bytes repository,
                               const struct search_words *words)
{
    struct tag_record record;
    struct bytes tag;

    if (words->n == 0 || !access_view_may(&search->access, ACTION_PULL, repository)) {
        return;
    }
    TAG_RECORD_FOR_EACH (tag, record, search->txn, repository) {
        search->tags.is_cut |= ++search->tags_read > TAGS_READ_MAX;
        if (search->tags.is_cut) {
            return;
        }
        if (search_words_match_tag(words, tag) && !bytes_starts_with(tag, search->tag)) {
            add_tag(search, repository, tag, &record);
        }
    }
}

static void add_repository(struct search *search, struct bytes name)
{
    json_t *entry;

    if (search->repositories.is_cut || !access_view_may(&search->access, ACTION_PULL, name)) {
        return;
    }
    entry = json_of_text(name);
    if (!has_entry(&search->repositories, entry) && has_room(search, &search->repositories)) {
        json_array_append(search->repositories.list, entry);
    }
    json_decref(entry);
}

/* Is NAME the end of the repository's name, without some of its folders? */
static bool is_short_for(const struct search *search, struct bytes repository)
{
    return repository.size > search->name.size && bytes_ends_with(repository, search->name) &&
           repository.data[repository.size - search->name.size - 1] == '/' &&
           !bytes_equal(repository, search->repository);
}

static bool matches_name(const struct search *search, struct bytes name)
{
    return search->name.size == 0 && search->words.n > 0 &&
           search_words_beyond(&search->words, name).n == 0;
}

/* Repositories by their names and old names, and tags by their beginnings. */
static void search_names(struct search *search)
{
    struct alias alias;
    struct bytes name;

    if (search->name.size > 0) {
        search_tags(search, search->repository);
    }
    REPOSITORY_FOR_EACH (name, search->txn, BYTES_NONE) {
        if (matches_name(search, name)) {
            add_repository(search, name);
        }
        if (!search->tags.is_cut && (search->name.size == 0 || is_short_for(search, name))) {
            search_tags(search, name);
        } else if (search->tags.is_cut && search->repositories.is_cut) {
            break;
        }
    }
    ALIAS_FOR_EACH (alias, search->txn) {
        if (matches_name(search, alias.name)) {
            add_repository(search, alias.repository); /* Under its current name. */
        }
        if (search->repositories.is_cut) {
            break;
        }
    }
}

/* In "checkout 2.4", a tag needs only the words that the name of its repository lacks. */
static void search_parts_of_tags(struct search *search)
{
    struct bytes name;

    REPOSITORY_FOR_EACH (name, search->txn, BYTES_NONE) {
        const struct search_words rest = search_words_beyond(&search->words, name);

        if (search->tags.is_cut) {
            return;
        }
        if (search->name.size == 0) {
            search_inside_tags(search, name, rest.n > 0 ? &rest : &search->words);
        } else if (bytes_equal(name, search->repository) || is_short_for(search, name)) {
            search_inside_tags(search, name, &search->words);
        }
    }
}

/* --- digests and commits ---------------------------------------------------------------------- */

/* For an image with several platforms, often only these have a known commit. */
static struct bytes find_commit(struct catalog_txn *txn, const struct digest *digest,
                                const struct manifest_record *manifest)
{
    struct reference part;
    struct bytes commit;
    unsigned n = 0;

    if (catalog_commit_of(txn, digest, &commit) == OK) {
        return commit;
    }
    REFERENCE_FOR_EACH (part, manifest) {
        if (part.kind == REFERENCE_MANIFEST &&
            catalog_commit_of(txn, &part.digest, &commit) == OK) {
            return commit;
        }
        if (++n == PARTS_MAX) {
            break;
        }
    }
    return BYTES_NONE;
}

/* Add the image in one repository; for a single platform, add the whole image. */
static void add_image(struct search *search, struct bytes repository, const struct digest *digest)
{
    struct manifest_record manifest;
    struct bytes commit;
    struct digest root;
    json_t *image, *tags;

    /* The last word is the digest or the commit, and any others must be parts of the name. */
    if (search_words_beyond(&search->words, repository).n > 1 ||
        !access_view_may(&search->access, ACTION_PULL, repository) ||
        catalog_manifest(search->txn, repository, digest, &manifest) != OK) {
        return;
    }
    tags = image_tags_json(search->txn, repository, digest, &root, &search->indexes_left);
    commit = find_commit(search->txn, digest, &manifest);
    image = json_pack("{s:o, s:o, s:o, s:o}", "repository", json_of_text(repository), "digest",
                      json_of_digest(&root), "tags", tags, "commit", json_of_text_or_null(commit));
    if (!has_entry(&search->images, image) && has_room(search, &search->images)) {
        json_array_append(search->images.list, image);
    }
    json_decref(image);
}

/* Add the image in all its repositories. False: the list is cut. */
static bool add_images(struct search *search, const struct digest *digest)
{
    struct bytes repository;

    CONTENT_USER_FOR_EACH (repository, search->txn, digest) {
        if (++search->examined > EXAMINED_MAX) {
            search->images.is_cut = true;
        } else {
            add_image(search, repository, digest);
        }
        if (search->images.is_cut) {
            return false;
        }
    }
    return true;
}

/* Images whose digest or commit begins with the digits. */
static void search_images(struct search *search, struct bytes digits)
{
    struct digest digest;
    struct bytes commit;

    MANIFEST_DIGEST_FOR_EACH (digest, search->txn, digits) {
        if (!add_images(search, &digest)) {
            return;
        }
    }
    if (digits.size < COMMIT_SIZE_MIN) {
        return;
    }
    COMMIT_FOR_EACH (commit, digest, search->txn, digits) {
        if (!add_images(search, &digest)) {
            return;
        }
    }
}

/* --- vulnerabilities -------------------------------------------------------------------------- */

/* Every text is searched for as an ID. But somebody who has found a repository or a tag needs no
 * word about unscanned images, unless the text is also built like "ALAS2-2026-1001". */
static bool is_meant_as_id(const struct search *search, const json_t *findings)
{
    struct bytes text = search->page.q;
    size_t n_hyphens = 0;

    for (size_t i = 0; i < text.size; i++) {
        n_hyphens += text.data[i] == '-';
    }
    return json_array_size(findings) > 0 || (n_hyphens >= 2 && bytes_find(text, '/') < 0) ||
           json_array_size(search->repositories.list) + json_array_size(search->tags.list) +
                   json_array_size(search->images.list) ==
               0;
}

/* Such a text is no ID, so the results of all scans need not be read. A few digits alone may be the
 * number of an advisory. */
static bool is_surely_digest(struct bytes text)
{
    struct bytes digits;

    return digits_read(text, &digits) && (digits.size < text.size || digits.size >= DIGITS_SURE);
}

/* No match for "CVE-2026-*" must not pass for "not affected". But "web-*" is a pattern of names if
 * it matches any. */
static bool is_pattern_of_ids(const struct search *search)
{
    struct bytes text = bytes_of_string(search->lower);

    return bytes_find(text, '*') >= 0 && bytes_find(text, '-') > 0 &&
           (bytes_starts_with(text, BYTES_LITERAL("cve-")) ||
            json_array_size(search->repositories.list) + json_array_size(search->tags.list) == 0);
}

/* --- the request ------------------------------------------------------------------------------ */

/* Does the caller see a repository whose name begins with the folder? */
static bool is_folder(const struct search *search, struct bytes folder)
{
    struct bytes name;

    if (folder.size > NAME_MAX_SIZE) {
        return false;
    }
    REPOSITORY_FOR_EACH_UNDER (name, search->txn, folder) {
        if (access_view_may(&search->access, ACTION_PULL, name)) {
            return true;
        }
    }
    return false;
}

/* People paste names from a pod or a pull command. A registry has many host names, so any first
 * part counts that Docker would take for one, unless it is a folder here. */
static struct bytes without_host(const struct search *search, struct bytes text)
{
    const uint8_t *scheme_end = memmem(text.data, text.size, "://", 3);
    struct bytes first, rest;

    if (scheme_end != NULL && scheme_end + 3 < text.data + text.size) {
        text = bytes_slice(text, (size_t)(scheme_end + 3 - text.data), text.size);
    }
    first = bytes_slice(text, 0, (size_t)(bytes_find(text, '/') + 1));
    rest = bytes_slice(text, first.size, text.size);
    if (bytes_find(first, '.') < 0 && bytes_find(first, ':') < 0 &&
        !bytes_equal_string(first, "localhost/") &&
        !bytes_equal(bytes_slice(first, 0, first.size - 1),
                     exchange_header(search->exchange, "Host"))) {
        return text;
    }
    return rest.size == 0 || is_folder(search, first) ? text : rest;
}

/* "dev/shop/web:1.0" searches the tags of a repository, by any name that clients use, including old
 * ones, and "web:1.0" also those of all that end with "/web". In "web:1.0@sha256:...", only the
 * digest counts, as in a pull. */
static void split_name(struct search *search)
{
    struct bytes typed = without_host(search, bytes_trim(search->page.q)), text;
    ptrdiff_t colon = bytes_find(typed, ':'), at = bytes_find(typed, '@');

    memcpy(search->lower, typed.data, typed.size);
    letters_lower(search->lower);
    text = bytes_of(search->lower, typed.size);
    search->tag = typed;
    search->words = search_words_of(at < 0 ? text : BYTES_NONE);
    if (at >= 0) {
        search->digest = bytes_slice(text, (size_t)at + 1, text.size);
    } else if (search->words.n > 0) {
        search->digest = search->words.all[search->words.n - 1];
    }
    if (colon > 0 && at < 0) {
        search->name = bytes_slice(text, 0, (size_t)colon);
        search->repository = exchange_repository(search->exchange, search->name);
        search->tag = bytes_slice(typed, (size_t)colon + 1, typed.size);
        search->words = search_words_of(bytes_slice(text, (size_t)colon + 1, text.size));
    }
}

/* Takes over the list of the findings, which is NULL if the text cannot be an ID. */
static json_t *search_all(struct search *search, struct findings_search *findings)
{
    json_t *found = findings->list;
    bool is_id, is_cut;
    struct bytes digits;

    findings->list = NULL;
    search_names(search);
    search_parts_of_tags(search);
    if (digits_read(search->digest, &digits)) {
        search_images(search, digits);
    }
    is_id = found != NULL && is_meant_as_id(search, found);
    is_cut = (is_id && findings->query.after.algorithm != 0) || search->repositories.is_cut ||
             search->tags.is_cut || search->images.is_cut;
    return json_pack("{s:o, s:o, s:o, s:o, s:b, s:o*}", "repositories", search->repositories.list,
                     "tags", search->tags.list, "images", search->images.list, "vulnerabilities",
                     found != NULL ? found : json_array(), "is_cut", (int)is_cut, "coverage",
                     is_id ? findings_coverage_json(findings) : NULL);
}

enum error search_get(struct api_call *call)
{
    struct search search = {
        .exchange = call->exchange, .txn = call->txn, .indexes_left = INDEXES_EXAMINED_MAX};
    struct findings_search *findings = call->state;
    enum error error = page_read(call, N_DEFAULT, N_MAX, &search.page);
    json_t *answer;

    if (error != OK) {
        return error;
    }
    if (bytes_trim(search.page.q).size < TEXT_MIN || search.page.q.size > TEXT_MAX) {
        return fail(call->why, ERROR_INVALID, "q must be a search string of %u to %u characters",
                    TEXT_MIN, TEXT_MAX);
    }
    findings->query.n = search.page.n;
    error = scan_query_read(search.page.q, BYTES_NONE, &findings->query.scan, call->why);
    /* Other texts that are no ID, such as "go-based tools", are only names. */
    if (error == OK && !is_surely_digest(bytes_trim(search.page.q)) && !findings_step(call)) {
        return OK;
    }
    search.repositories.list = json_array();
    search.tags.list = json_array();
    search.images.list = json_array();
    exchange_view_access(call->exchange, call->txn, &search.access);
    split_name(&search);
    answer = search_all(&search, findings);
    if (error != OK && is_pattern_of_ids(&search)) {
        json_decref(answer);
        return error;
    }
    call->answer = answer;
    return OK;
}
