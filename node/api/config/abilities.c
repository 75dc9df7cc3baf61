#include "node/api/config/abilities.h"

#include "base/json.h"
#include "node/api/config/config_rights.h"
#include "node/api/config/kinds.h"
#include "node/api/config/proposals.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/setting.h"
#include "node/core/log_time.h"
#include "store/catalog/content/caches.h"

static const struct listed_kind {
    enum kind_id id;
    bool is_for_all; /* Its own list shows any caller the entries that apply to them. */
} listed_kinds[] = {
    {KIND_REMOTE}, {KIND_MIRROR},  {KIND_VIRTUAL}, {KIND_RETENTION},       {KIND_QUOTA, true},
    {KIND_CACHE},  {KIND_WEBHOOK}, {KIND_SCANNER}, {KIND_EXCEPTION, true},
};
constexpr size_t LISTED_KINDS = sizeof listed_kinds / sizeof listed_kinds[0];

static json_t *kinds_json(const struct config_rights *rights, bool is_administrator, bool is_lead)
{
    bool reviews_team = config_rights_review_team(rights);
    json_t *kinds = json_object();

    for (size_t i = 0; i < LISTED_KINDS; i++) {
        const struct setting_handler *handler = setting_handlers[listed_kinds[i].id];
        bool has_owners = handler->owned != OWNED_NONE;
        bool may_review = rights->reader.reads_all || (has_owners && reviews_team);

        if (may_review || listed_kinds[i].is_for_all) {
            json_object_set_new(kinds, handler->kind->noun,
                                json_pack("{s:b, s:b}", "may_review", may_review, "may_create",
                                          is_administrator || (has_owners && is_lead)));
        }
    }
    return kinds;
}

static json_t *setting_json(const struct api_call *call, const struct config_rights *rights,
                            const struct setting_handler *handler, const json_t *stored)
{
    const struct ownership setting = {
        handler->owned, json_member_bytes(stored, form_api_name(handler->kind->fields)),
        json_member_bytes(stored, "owner")};
    struct reason why;
    bool manages = config_rights_check_change(rights, handler, stored, stored, &why) == OK;
    json_t *object =
        json_pack("{s:o, s:b}", "name", json_of_text(setting.name), "manages", manages);

    /* What keeps a lead from deleting a stored value also keeps them from replacing it. */
    if (manages && config_rights_check_removal(rights, call->actor, &setting, &why) != OK) {
        json_object_set_new(object, "why_not_change", json_of_text(bytes_of_string(why.text)));
        json_object_set_new(object, "why_not_delete", json_of_text(bytes_of_string(why.text)));
    } else if (manages && handler->kind == &form_kinds[KIND_QUOTA] &&
               catalog_has_cache(call->txn, setting.name)) {
        json_object_set_new(object, "why_not_delete",
                            json_string("this quota belongs to a cache, and is deleted with it"));
    }
    return object;
}

struct waiting_list {
    const struct setting_handler *handler;
    json_t *list;
};

static void add_waiting(void *data, const struct setting_proposal *proposal)
{
    const struct waiting_list *waiting = data;

    if (proposal->handler == waiting->handler) {
        json_array_append_new(waiting->list, proposal_json(proposal));
    }
}

static void add_kind(struct api_call *call, const struct config_rights *rights,
                     const struct setting_handler *handler)
{
    json_t *stored = owned_list(call->txn, handler, &rights->reader), *settings = json_array();
    struct waiting_list waiting = {handler, json_array()};
    /* They name files of the nodes (store/catalog/config/lead_commands.c). */
    bool lacks_secrets = handler->owned == OWNED_WEBHOOK &&
                         !json_is_true(json_object_get(call->answer, "may_choose_owner"));

    for (size_t i = 0; i < json_array_size(stored); i++) {
        json_array_append_new(settings,
                              setting_json(call, rights, handler, json_array_get(stored, i)));
    }
    json_decref(stored);
    proposals_walk(rights, agreed_time_ms(call->worker), add_waiting, &waiting);
    json_object_set_new(call->answer, "settings", settings);
    json_object_set_new(call->answer, "waiting", waiting.list);
    json_object_set_new(call->answer, "reserved_fields",
                        lacks_secrets
                            ? json_pack("[s, s, s]", "url_secret", "secret", "secret_header")
                            : json_array());
}

/* NULL: no listed kind has this noun. */
static const struct setting_handler *find_handler(struct bytes noun)
{
    for (size_t i = 0; i < LISTED_KINDS; i++) {
        if (bytes_equal_string(noun, form_kinds[listed_kinds[i].id].noun)) {
            return setting_handlers[listed_kinds[i].id];
        }
    }
    return NULL;
}

enum error abilities_show(struct api_call *call)
{
    struct bytes noun = api_query(call, "kind");
    const struct setting_handler *handler = find_handler(noun);
    struct config_rights rights;
    bool is_administrator;
    json_t *owners;

    if (noun.size > 0 && handler == NULL) {
        return fail(call->why, ERROR_INVALID,
                    "kind must be remote, mirror, virtual, retention, quota, cache, webhook, "
                    "scanner or exception");
    }
    config_rights_open(&rights, call->exchange, call->txn);
    is_administrator = !rights.is_auditor && config_rights_manage(&rights, BYTES_NONE);
    owners = is_administrator ? json_array() : config_rights_led_owners(&rights);
    call->answer = json_pack("{s:o, s:b, s:b, s:o}", "kinds",
                             kinds_json(&rights, is_administrator, json_array_size(owners) > 0),
                             "reviews_all", rights.reader.reads_all, "may_choose_owner",
                             is_administrator, "owners", owners);
    if (handler != NULL) {
        add_kind(call, &rights, handler);
    }
    config_rights_close(&rights);
    return OK;
}
