#include "node/access/issuers/refusal.h"

#include "base/controls.h"
#include "base/json.h"
#include "node/core/peers/retry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int CODE_MOST = 48;
constexpr int DESCRIPTION_MOST = 230;
constexpr int SECRET_LEAST = 8; /* A shorter one could be any word. */

/* The first of these members that is a text. */
static struct bytes first_text(const json_t *body, const char *const *keys)
{
    while (keys[1] != NULL && json_member_bytes(body, keys[0]).size == 0) {
        keys++;
    }
    return json_member_bytes(body, keys[0]);
}

struct bytes refusal_code(const json_t *body)
{
    return first_text(body, (const char *const[]){"error", "errorCode", "error_code", NULL});
}

bool refusal_is_of_client(unsigned status, struct bytes code)
{
    return bytes_equal_string(code, "invalid_client") ||
           bytes_equal_string(code, "unauthorized_client") ||
           (status == 401 && !bytes_equal_string(code, "invalid_grant")) ||
           ((status == 400 || status == 403) && code.size == 0); /* Glewlwyd names no reason. */
}

enum failure_kind refusal_kind(unsigned status, struct bytes code)
{
    /* Even a server error that lasts says nothing about the user or the settings. */
    if (retry_status_may_pass(status) || status >= 500 ||
        bytes_equal_string(code, "temporarily_unavailable") ||
        bytes_equal_string(code, "server_error")) {
        return FAILURE_SILENT;
    }
    return code.size == 0 || refusal_is_of_client(status, code) ||
                   bytes_equal_string(code, "unsupported_grant_type")
               ? FAILURE_SETUP
               : FAILURE_PERSON;
}

void refusal_quote(struct bytes code, struct bytes description, struct reason *out)
{
    code = code.size > 0 ? bytes_slice(code, 0, CODE_MOST) : BYTES_LITERAL("");
    description = description.size > 0 ? bytes_slice(description, 0, DESCRIPTION_MOST)
                  : code.size > 0      ? BYTES_LITERAL("")
                                       : BYTES_LITERAL("no reason given");
    snprintf(out->text, sizeof out->text, BYTES_FMT "%s" BYTES_FMT, BYTES_ARG(code),
             code.size > 0 && description.size > 0 ? ": " : "", BYTES_ARG(description));
    out->text[strcspn(out->text, "\r\n")] = '\0'; /* Entra ID adds lines with ids of traces. */
    controls_hide(out->text);
}

/* A copy of text with stars in place of the secrets. The caller frees it. */
static char *hide_secrets(struct bytes text, const char *const *secrets)
{
    char *copy = bytes_to_string(text);

    for (; *secrets != NULL; secrets++) {
        size_t size = strlen(*secrets);

        for (char *at = copy; size >= SECRET_LEAST && (at = strstr(at, *secrets)) != NULL;
             at += size) {
            memset(at, '*', size);
        }
    }
    return copy;
}

void refusal_words(const json_t *body, const char *challenge, const char *const *secrets,
                   struct reason *out)
{
    static const char *const keys[] = {"error_description", "errorSummary", "message", NULL};
    struct bytes given = first_text(body, keys);
    char *code = hide_secrets(refusal_code(body), secrets), *description;

    if (given.size == 0 && strstr(challenge, "error") != NULL) {
        given = bytes_of_string(challenge);
    } else if (body == NULL) {
        given = BYTES_LITERAL("not JSON");
    }
    description = hide_secrets(given, secrets);
    refusal_quote(bytes_of_string(code), bytes_of_string(description), out);
    free(description);
    free(code);
}
