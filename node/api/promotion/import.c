#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/document.h"
#include "node/api/operation.h"
#include "node/api/promotion/excerpts.h"
#include "node/core/log_time.h"
#include "node/http/remote_name.h"
#include "promotion/changes/import.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/record/promotion.h"
#include "store/catalog/name.h"

static enum error take_name(const json_t *body, const char *key, struct bytes *out,
                            struct reason *why)
{
    enum error error = document_text(body, "the import", key, out, why);

    return error != OK || repository_name_is_valid(*out)
               ? error
               : fail(why, ERROR_INVALID,
                      "the import needs \"%s\": the name of a repository of this cluster", key);
}

enum error stage_import_post(struct api_call *call)
{
    static const char *const allowed[] = {"from", "repository", NULL};
    struct bytes from = BYTES_NONE, repository = BYTES_NONE;
    char promotion[PROMOTION_ID_SIZE + 1];
    enum error error = api_check_members(call, "the import", allowed);

    error = error != OK ? error : take_name(call->body, "from", &from, call->why);
    error = error != OK ? error : take_name(call->body, "repository", &repository, call->why);
    if (error != OK) {
        return error;
    }
    from = exchange_repository(call->exchange, from);
    if (excerpts_prepare_import(call, from, repository)) {
        return OK;
    }
    promotion_id_make(agreed_stamp_ms(call->worker), promotion);
    command_stage_import(call->command, call->id, call->actor, bytes_of_string(promotion), from,
                         repository);
    call->answer = json_pack("{s:s}", "promotion", promotion);
    return OK;
}
