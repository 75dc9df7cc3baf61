#include "cli/program/complete_names.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/name.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

constexpr size_t WORD_MAX = NAME_MAX_SIZE + TAG_MAX_SIZE + 2;
constexpr size_t TAGS_MOST = 1000;
constexpr size_t PROMOTIONS_MOST = 100;

/* Such a word needs no quotes in a shell, and no encoding in a request. */
static bool is_word(const char *text)
{
    return isalnum((unsigned char)text[0]) && cli_is_plain(text, "/:@~", WORD_MAX);
}

static bool starts_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static void offer(struct name_search *search, const char *name, const char *about)
{
    if (is_word(name) && starts_with(name, search->typed)) {
        json_object_set_new(search->found, name,
                            json_string(cli_is_plain(about, "/: ", 2 * WORD_MAX) ? about : ""));
    }
}

/* The caller owns the answer, which is NULL after a failure. */
static json_t *get(const struct name_search *search, struct cli_call call)
{
    json_t *body;

    call.method = "GET";
    return cli_fetch(search->client, &call, &body) == CLI_OK ? body : NULL;
}

/* A shell inserts what all names have in common. If the list is cut, others may not share that. */
static void keep_typed(struct name_search *search, const json_t *answer)
{
    if (json_is_string(json_object_get(answer, "last"))) {
        offer(search, search->typed, "and others");
    }
}

/* --- repositories and tags -------------------------------------------------------------------- */

static void find_tags(struct name_search *search, const char *repository, const char *start)
{
    json_t *answer, *tag;
    size_t i;

    if (!repository_name_is_valid(bytes_of_string(repository))) {
        return;
    }
    answer = get(search,
                 (struct cli_call){.path = CLI_PATH("/api/v1/repositories/%s/tags%s%s", repository,
                                                    start[0] != '\0' ? "?q=" : "", start),
                                   .most = TAGS_MOST});
    json_array_foreach(json_object_get(answer, "tags"), i, tag)
    {
        offer(search, CLI_PATH("%s:%s", repository, cli_text(tag, "tag")), "");
    }
    keep_typed(search, answer);
    json_decref(answer);
}

struct folder_search {
    struct name_search *search;
    const char *end; /* What follows a repository's name. */
};

static bool folder_page_cb(void *data, const json_t *page)
{
    const struct folder_search *folder = data;
    json_t *item;
    size_t i;

    json_array_foreach(json_object_get(page, "folders"), i, item)
    {
        offer(folder->search, CLI_PATH("%s/", cli_text(item, "name")), "");
    }
    json_array_foreach(json_object_get(page, "repositories"), i, item)
    {
        offer(folder->search, CLI_PATH("%s%s", cli_text(item, "name"), folder->end), "");
    }
    return true;
}

/* Like file names, these are completed one folder at a time. */
static void find_repositories(struct name_search *search, const char *end)
{
    const char *slash = strrchr(search->typed, '/');
    struct folder_search folder = {search, end};

    json_decref(
        get(search,
            (struct cli_call){.path = CLI_PATH("/api/v1/repositories?folder=%.*s&repositories=%s**",
                                               slash != NULL ? (int)(slash - search->typed) : 1,
                                               slash != NULL ? search->typed : "/", search->typed),
                              .page_cb = folder_page_cb,
                              .data = &folder}));
}

static void find_images(struct name_search *search)
{
    const char *colon = strchr(search->typed, ':');

    if (colon == NULL) {
        find_repositories(search, ":");
    } else {
        find_tags(search, CLI_PATH("%.*s", (int)(colon - search->typed), search->typed), colon + 1);
    }
}

/* --- pipelines and promotions ----------------------------------------------------------------- */

static void find_in_pipelines(struct name_search *search, unsigned kinds)
{
    json_t *answer = get(search, (struct cli_call){.path = "/api/v1/pipelines"}), *pipeline, *stage;
    size_t i, k;

    json_array_foreach(json_object_get(answer, "pipelines"), i, pipeline)
    {
        const char *name = cli_text(pipeline, "name");

        if ((kinds & NAMES_PIPELINES) != 0) {
            offer(search, name, "");
        } else if (search->pipeline == NULL || strcmp(search->pipeline, name) == 0) {
            json_array_foreach(json_object_get(json_object_get(pipeline, "document"), "stages"), k,
                               stage)
            {
                offer(search, cli_text(stage, "name"), "");
            }
        }
    }
    json_decref(answer);
}

/* Only the newest are offered, because there is no end to them. */
static void find_promotions(struct name_search *search, bool is_open)
{
    bool has_pipeline = search->pipeline != NULL && is_word(search->pipeline);
    const struct cli_call call = {
        .path = CLI_PATH("/api/v1/promotions?order=newest%s%s%s", is_open ? "&state=open" : "",
                         has_pipeline ? "&pipeline=" : "", has_pipeline ? search->pipeline : ""),
        .most = PROMOTIONS_MOST};
    json_t *answer = get(search, call), *promotion;
    size_t i;

    json_array_foreach(json_object_get(answer, "promotions"), i, promotion)
    {
        offer(search, cli_text(promotion, "id"),
              CLI_PATH("%s %s", cli_text(promotion, "state"),
                       cli_text(json_array_get(json_object_get(promotion, "items"), 0), "target")));
    }
    json_decref(answer);
}

/* --- accounts and groups ---------------------------------------------------------------------- */

struct account_search {
    struct name_search *search;
    const char *list, *prefix;
    const char *start; /* What was typed after the prefix. */
};

static bool account_page_cb(void *data, const json_t *page)
{
    const struct account_search *accounts = data;
    json_t *item;
    size_t i;

    json_array_foreach(json_object_get(page, accounts->list), i, item)
    {
        offer(accounts->search, CLI_PATH("%s%s", accounts->prefix, cli_text(item, "name")), "");
    }
    return strncmp(cli_text(page, "next"), accounts->start, strlen(accounts->start)) <= 0;
}

/* These lists are sorted by name, so only the pages around the typed text are read. */
static void find_accounts(struct name_search *search, const char *list, const char *prefix)
{
    struct account_search accounts = {search, list, prefix, search->typed + strlen(prefix)};
    size_t size = strlen(accounts.start);
    const char *before = size == 0 ? NULL
                                   : CLI_PATH("%.*s%%%02X", (int)size - 1, accounts.start,
                                              (unsigned)accounts.start[size - 1] - 1);

    json_decref(get(search, (struct cli_call){.path = CLI_PATH("/api/v1/%s", list),
                                              .after = before,
                                              .page_cb = account_page_cb,
                                              .data = &accounts}));
}

/* --- short lists ------------------------------------------------------------------------------ */

/* key and about: the members of an item that have its name and its description. */
static void find_listed(struct name_search *search, const char *list, const char *key,
                        const char *about)
{
    json_t *answer = get(search, (struct cli_call){.path = CLI_PATH("/api/v1/%s", list)}), *item;
    size_t i;

    json_array_foreach(json_object_get(answer, list), i, item)
    {
        offer(search, cli_text(item, key), cli_text(item, about));
    }
    json_decref(answer);
}

/* --- all of them ------------------------------------------------------------------------------ */

void cli_names_find(struct name_search *search, unsigned kinds)
{
    bool is_promotion = (kinds & (NAMES_PROMOTIONS | NAMES_OPEN_PROMOTIONS)) != 0;

    if (search->typed[0] != '\0' && !is_word(search->typed)) {
        return;
    }
    if (strpbrk(search->typed, "/:") == NULL) {
        if ((kinds & (NAMES_PIPELINES | NAMES_STAGES)) != 0) {
            find_in_pipelines(search, kinds);
        }
        if (is_promotion) {
            find_promotions(search, (kinds & NAMES_OPEN_PROMOTIONS) != 0);
        }
        if ((kinds & (NAMES_ACCOUNTS | NAMES_ROBOTS)) != 0) {
            find_accounts(search, (kinds & NAMES_ROBOTS) != 0 ? "robots" : "users", "");
        }
        if ((kinds & NAMES_GROUPS) != 0) {
            find_accounts(search, "groups", "");
        }
        if ((kinds & NAMES_WEBHOOKS) != 0) {
            find_listed(search, "webhooks", "name", "format");
        }
        if ((kinds & NAMES_HOLDS) != 0) {
            find_listed(search, "holds", "id", "kind");
        }
    }
    if ((kinds & NAMES_GROUP_SUBJECTS) != 0 && starts_with(search->typed, SUBJECT_GROUP)) {
        find_accounts(search, "groups", SUBJECT_GROUP);
        return;
    }
    if ((kinds & NAMES_GROUP_SUBJECTS) != 0) {
        offer(search, SUBJECT_GROUP, "");
    }
    /* An image may stand for its promotion, but should not hide the ids at first. */
    if ((kinds & NAMES_IMAGES) != 0 || (is_promotion && search->typed[0] != '\0')) {
        find_images(search);
    } else if ((kinds & NAMES_REPOSITORIES) != 0) {
        find_repositories(search, "");
    }
}
