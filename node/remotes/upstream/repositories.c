/* Quay and Harbor answer callers whom they do not know with their public repositories, and with no
 * sign that there are more. So a login is proven first, and then sent unasked:
 *
 *   prove the login --> an API: its pages --> those of each container --> its witness --> done
 *                          ^   | refused, or no name
 *                          `---' the next API
 *
 * After an API has answered, any failure ends the listing: half a list is no list. */

#include "node/remotes/upstream/repositories.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/remotes/upstream/api.h"
#include "node/remotes/upstream/list_apis.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/private.h"
#include "node/remotes/upstream/registry.h"
#include "node/remotes/upstream/transfer.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

constexpr size_t TOLD_MAX = 4096;
#define PAGE_OF_1000 BYTES_LITERAL("?n=1000")

struct listing {
    struct upstream_transfer *transfer;
    struct registry *registry;
    struct upstream_request request;
    struct challenge challenge; /* A copy for facts, as it was when the API was chosen. */
    struct list_facts facts;
    bool is_caisson;      /* It takes the login without a challenge. */
    bool proves_by_basic; /* The registry did not ask for the login. */
    bool is_doubted;      /* It refused the proof, perhaps only for its form. */
    /* The API that is being read, or its `each`. */
    size_t next_api;
    const struct list_api *api, *part;
    /* Both describe the part. is_modest: its requests ask for no page size. */
    bool has_page, is_modest;
    json_t *containers; /* Names that are still to be listed. */
    /* The next fields cover all APIs. */
    const struct list_api *answered; /* The last one with a complete list; NULL: none. */
    struct buffer told;              /* Their refusals. */
    json_t *told_apis;               /* An object whose keys are the names of the APIs in told. */
    unsigned n_pages;
    size_t n_bytes;
};

static void try_next_api(struct listing *listing);
static void page_cb(struct upstream_request *request, enum error error, const struct reason *why);

static void end(struct listing *listing, enum error error, const struct reason *why)
{
    const struct upstream_answer *last = &listing->request.answer;

    listing->transfer->request->answer.status = last->status;
    listing->transfer->request->answer.token_status = last->token_status;
    listing->transfer->is_local = error != ERROR_UNSUPPORTED && !last->is_final;
    transfer_end(listing->transfer, error, last->retry_ms, why);
}

/* Did the registry say no, as opposed to saying nothing? */
static bool is_refusal(const struct upstream_request *request, enum error error)
{
    const struct upstream_answer *answer = &request->answer;
    unsigned status = answer->status != 0 ? answer->status : answer->token_status;

    return error == ERROR_UNAUTHORIZED || error == ERROR_DENIED || error == ERROR_NOT_FOUND ||
           (error != ERROR_BUSY && status != 0 && (status < 500 || status == 501));
}

static bool needs_challenge(const struct list_api *api)
{
    return api->login == API_CATALOG || api->login == API_PLAIN;
}

/* Is there a challenge, to which we answer with the login? */
static bool is_asked_for_login(const struct registry *registry)
{
    const struct challenge *challenge = &registry->challenge;

    return challenge->has_basic ||
           (challenge->has_bearer && registry_trusts(registry, challenge->realm));
}

static void tell(struct listing *listing, const char *what, const struct reason *why)
{
    json_object_set_new(listing->told_apis, what, json_true());
    buffer_print(&listing->told, "%s%s: %.160s", listing->told.size > 0 ? "; " : "", what,
                 why->text);
}

/* --- names ------------------------------------------------------------------------------------ */

/* Is name the namespace itself, or below it? Case is ignored: GitLab's projects have capitals. */
static bool is_below(const char *name, const char *namespace)
{
    size_t size = strlen(namespace);

    return size == 0 ||
           (strncasecmp(name, namespace, size) == 0 && (name[size] == '\0' || name[size] == '/'));
}

/* Even one that no repository can have here: the caller says that it leaves it out. */
static void add_name(struct listing *listing, const char *name)
{
    const char *prefix = listing->registry->prefix;

    if (is_below(name, listing->facts.below) && strncmp(name, prefix, strlen(prefix)) == 0) {
        json_array_append_new(listing->transfer->request->answer.list,
                              json_string(name + strlen(prefix)));
        listing->n_bytes += strlen(name);
    }
}

static void add_item(struct listing *listing, const char *text)
{
    const struct list_api *part = listing->part;
    struct buffer name;

    if (part->each != NULL) {
        if (text[0] != '\0' &&
            (is_below(text, listing->facts.below) || is_below(listing->facts.below, text))) {
            json_array_append_new(listing->containers, json_string(text));
            listing->n_bytes += strlen(text);
        }
        return;
    }
    buffer_init(&name, API_PAGE_MAX);
    if (part->prefix != NULL && list_api_write(part->prefix, &listing->facts, false, &name)) {
        buffer_append_byte(&name, '/');
    }
    buffer_append_string(&name, text);
    add_name(listing, buffer_string(&name));
    buffer_release(&name);
}

static void add_items(struct listing *listing, const json_t *items)
{
    const char *field = listing->part->field;

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const char *text = field != NULL ? json_member_string(item, field)
                                         : json_string_value(item);

        if (text != NULL) {
            add_item(listing, text);
        }
    }
}

/* Has a sorted list gone past the owner of the namespace? One name of another owner does not show
 * that: databases differ in how they sort punctuation. */
static bool is_past(const struct listing *listing, const json_t *names)
{
    struct bytes owner = bytes_of(listing->facts.below, strcspn(listing->facts.below, "/"));

    for (size_t i = 0; listing->part->is_sorted && i < json_array_size(names); i++) {
        struct bytes name = json_bytes(json_array_get(names, i));

        if (bytes_starts_with(name, owner) && bytes_find(name, '/') == (ptrdiff_t)owner.size) {
            return false;
        }
    }
    return listing->part->is_sorted;
}

/* --- one API ---------------------------------------------------------------------------------- */

static void ask_page(struct listing *listing, const char *path)
{
    static const struct upstream_events events = {.done = page_cb};
    const struct api_ask ask = {
        .path = path, .login = listing->part->login, .form = &listing->part->form};

    api_start(listing->registry, &listing->request, &ask, &events);
}

static void ask_first_page(struct listing *listing, const struct list_api *part, bool is_modest)
{
    struct buffer path;
    char *text;

    listing->part = part;
    listing->has_page = false;
    listing->is_modest = is_modest || !bytes_ends_with(bytes_of_string(part->path), PAGE_OF_1000);
    buffer_init(&path, LOCATION_MAX);
    (void)list_api_write(part->path, &listing->facts, true, &path);
    text = bytes_to_string(buffer_view(&path));
    if (is_modest) {
        text[strcspn(text, "?")] = '\0';
    }
    ask_page(listing, text);
    free(text);
    buffer_release(&path);
}

static void api_done(struct listing *listing)
{
    listing->answered = listing->api;
    if (json_array_size(listing->transfer->request->answer.list) > 0) {
        end(listing, OK, NULL);
    } else {
        try_next_api(listing); /* Another may show this login more. */
    }
}

static void witness_cb(struct upstream_request *request, enum error error, const struct reason *why)
{
    struct listing *listing = request->data;
    struct reason problem;

    if (request->answer.status == 401) {
        reason_set(&problem,
                   "%s refuses %s (401), and lists only public repositories: use a robot account",
                   listing->api->name, registry_login_name(listing->registry));
        end(listing, ERROR_UNAUTHORIZED, &problem);
    } else if (error == OK || is_refusal(request, error)) {
        api_done(listing);
    } else {
        end(listing, error, why);
    }
}

/* A part of the API has no more pages. */
static void part_done(struct listing *listing)
{
    static const struct upstream_events events = {.done = witness_cb};
    size_t n;

    if (listing->part != listing->api) {
        json_array_remove(listing->containers, json_array_size(listing->containers) - 1);
    }
    n = json_array_size(listing->containers);
    listing->facts.each = n > 0 ? json_string_value(json_array_get(listing->containers, n - 1))
                                : "";
    if (n > 0) {
        ask_first_page(listing, listing->api->each, false);
    } else if (listing->api->witness != NULL && listing->facts.has_login) {
        api_start(listing->registry, &listing->request,
                  &(struct api_ask){.path = listing->api->witness, .login = listing->api->login},
                  &events);
    } else {
        api_done(listing);
    }
}

static void page_failed(struct listing *listing, enum error error, const struct reason *why)
{
    unsigned status = listing->request.answer.status;
    bool is_first = !listing->has_page && is_refusal(&listing->request, error);
    struct reason problem = *why;

    if (is_first && status == 400 && !listing->is_modest) {
        /* distribution refuses pages that are larger than its catalog.maxentries. */
        ask_first_page(listing, listing->part, true);
    } else if (is_first && listing->part == listing->api) {
        if (listing->told.size == 0 ||
            (status != 404 && json_object_get(listing->told_apis, listing->api->name) == NULL)) {
            tell(listing, listing->api->name, why);
        }
        try_next_api(listing);
    } else if (is_first && listing->part->may_refuse && (status == 403 || status == 404)) {
        part_done(listing);
    } else {
        reason_prefix(&problem, "%s", listing->api->name);
        end(listing, error == ERROR_NOT_FOUND ? ERROR_UNAVAILABLE : error, &problem);
    }
}

static void page_cb(struct upstream_request *request, enum error error, const struct reason *why)
{
    struct listing *listing = request->data;
    const struct list_limits *most = &listing->registry->upstream->list_limits;
    size_t n_names;

    if (error != OK) {
        page_failed(listing, error, why);
        return;
    }
    if (listing->facts.has_login && needs_challenge(listing->part) &&
        !is_asked_for_login(listing->registry)) {
        try_next_api(listing); /* This is the list for everybody. */
        return;
    }
    listing->has_page = true;
    listing->n_pages++;
    add_items(listing, request->answer.list);
    n_names = json_array_size(listing->transfer->request->answer.list) +
              json_array_size(listing->containers);
    if (listing->n_pages >= most->pages || listing->n_bytes >= most->bytes ||
        n_names > most->tags) {
        listing->transfer->request->answer.is_cut = true;
        end(listing, OK, NULL);
    } else if (request->answer.next != NULL && !is_past(listing, request->answer.list)) {
        ask_page(listing, request->answer.next);
    } else {
        part_done(listing);
    }
}

/* --- the choice of the API -------------------------------------------------------------------- */

static bool is_worth_trying(const struct listing *listing, const struct list_api *api)
{
    if (listing->answered != NULL && strcmp(listing->answered->path, api->path) == 0) {
        return false;
    }
    /* The others refuse a wrong login themselves. */
    if (listing->is_doubted && (api->login == API_PLAIN || api->witness != NULL)) {
        return false;
    }
    return !(listing->is_caisson && needs_challenge(api)) && list_api_applies(api, &listing->facts);
}

static void try_next_api(struct listing *listing)
{
    const struct list_api *api;
    struct reason why;

    listing->challenge = listing->registry->challenge;
    while ((api = list_api_at(listing->next_api++)) != NULL) {
        if (is_worth_trying(listing, api)) {
            listing->api = api;
            ask_first_page(listing, api, false);
            return;
        }
    }
    if (listing->answered != NULL) {
        end(listing, OK, NULL);
        return;
    }
    listing->transfer->is_well = true;
    reason_set(&why, "%s",
               listing->told.size > 0
                   ? buffer_string(&listing->told)
                   : "it lists only the repositories of one owner, which you must specify");
    end(listing, ERROR_UNSUPPORTED, &why);
}

/* --- the proof of the login ------------------------------------------------------------------- */

static void prove(struct listing *listing);

static void proof_cb(struct upstream_request *request, enum error error, const struct reason *why)
{
    struct listing *listing = request->data;
    const struct challenge *challenge = &listing->registry->challenge;
    unsigned status = request->answer.status, token_status = request->answer.token_status;
    bool is_refused = error != OK && (status == 401 || status == 403);
    /* Not every token service can do without a scope. */
    bool has_no_token = token_status != 0 && token_status != 401 && token_status != 403;
    bool was_sent = listing->proves_by_basic || is_asked_for_login(listing->registry);
    struct reason problem;

    if (error != OK && (!is_refusal(request, error) || (status == 0 && !has_no_token))) {
        end(listing, error, why);
    } else if (!was_sent && challenge->has_bearer) {
        end(listing, registry_explain_distrust(listing->registry, &problem), &problem);
    } else if (!was_sent) {
        listing->proves_by_basic = true;
        prove(listing);
    } else if (is_refused &&
               (listing->is_caisson || (challenge->has_basic && !challenge->has_bearer))) {
        end(listing, ERROR_UNAUTHORIZED, why);
    } else {
        listing->is_doubted = is_refused || has_no_token;
        if (listing->is_doubted) {
            tell(listing, "/v2/", why);
        }
        try_next_api(listing);
    }
}

/* Like `docker login`. */
static void prove(struct listing *listing)
{
    static const struct upstream_events events = {.done = proof_cb};
    const struct api_ask ask = {.path = "/v2/",
                                .login = listing->proves_by_basic ? API_BASIC : API_PLAIN};

    api_start(listing->registry, &listing->request, &ask, &events);
}

/* --- life ------------------------------------------------------------------------------------- */

struct listing *repositories_begin(struct upstream_transfer *transfer)
{
    struct listing *listing = memory_zero(sizeof *listing);
    struct registry *registry = transfer->registry;

    listing->transfer = transfer;
    listing->registry = registry;
    listing->request.data = listing;
    listing->facts = (struct list_facts){.service = listing->challenge.service,
                                         .realm = listing->challenge.realm,
                                         .below = transfer->repository,
                                         .each = "",
                                         .has_login = registry_has_login(registry)};
    listing->is_caisson = listing->proves_by_basic = strcmp(registry->settings.preset, "caisson") ==
                                                     0;
    listing->containers = json_array();
    CHECK(listing->containers != NULL);
    buffer_init(&listing->told, TOLD_MAX);
    listing->told_apis = json_object();
    if (listing->facts.has_login) {
        prove(listing);
    } else {
        try_next_api(listing);
    }
    return listing;
}

void repositories_free(struct listing *listing)
{
    if (listing != NULL) {
        upstream_cancel(&listing->request);
        json_decref(listing->containers);
        buffer_release(&listing->told);
        json_decref(listing->told_apis);
        free(listing);
    }
}
