#include "node/remotes/known.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"

enum error known_remote(struct catalog_txn *txn, struct bytes repository, struct known_remote *out,
                        struct reason *why)
{
    struct bytes name = remote_upstream_name(repository);

    if (!remote_of_repository(txn, repository, &out->record) || out->record.is_ending) {
        return fail(why, ERROR_REPOSITORY_UNKNOWN,
                    "no remote has this repository; `caisson remote list` shows them");
    }
    out->settings = known_settings(out->record.settings, why);
    if (out->settings == NULL) {
        reason_prefix(why, "the settings of " BYTES_FMT, BYTES_ARG(out->record.name));
        return ERROR_UNAVAILABLE;
    }
    if (!remote_settings_allow(out->settings, name)) {
        return fail(why, ERROR_DENIED,
                    BYTES_FMT " does not serve " BYTES_FMT ": `caisson remote show " BYTES_FMT
                              "` shows its allow and deny lists",
                    BYTES_ARG(out->record.name), BYTES_ARG(name), BYTES_ARG(out->record.name));
    }
    return OK;
}
