#include "node/access/directory_failures.h"

#include "base/error.h"
#include "node/access/directory/directories.h"
#include "node/access/provider_failures.h"

void directory_failures_report(void *data, const struct directory_lookup *lookup)
{
    struct provider_failures *failures = data;
    enum error error = lookup->error;
    bool has_answered = error == OK || error == ERROR_NOT_FOUND || error == ERROR_UNAUTHORIZED;
    bool is_silent = error == ERROR_TIMEOUT || error == ERROR_UNAVAILABLE || error == ERROR_BUSY;

    if (has_answered && lookup->hidden.text[0] == '\0') {
        if (lookup->kind != LOOKUP_PERSON || lookup->is_test) { /* Half a login proves little. */
            provider_worked(failures, lookup->provider);
        }
        return;
    }
    if (lookup->is_test || error == ERROR_CANCELED) {
        return;
    }
    if (!has_answered) {
        provider_failed(failures, lookup->provider, is_silent ? FAILURE_SILENT : FAILURE_SETUP,
                        "the directory %s cannot be queried: %s", lookup->provider,
                        lookup->why.text);
    } else if (lookup->kind == LOOKUP_PERSON) { /* Once for a login; the recheck reports its own. */
        provider_failed(failures, lookup->provider, FAILURE_SETUP,
                        "users of the directory %s cannot log in: %s", lookup->provider,
                        lookup->hidden.text);
    }
}
