#include "node/api/access/sign_on_failure.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/access/sealed_note.h"
#include "node/http/cookie.h"
#include "node/http/exchange.h"
#include "node/http/record.h"
#include "node/http/response.h"

#define COOKIE "caisson-refused"
constexpr uint64_t COOKIE_MS = 5 * 60 * 1000;
#define PURPOSE "sign-on refused"
constexpr size_t NOTE_TEXT = 4096;

enum error sign_on_check_line(const struct exchange *exchange, struct reason *why)
{
    return cookie_is_safe(exchange) ? OK
                                    : fail(why, ERROR_DENIED,
                                           "the web UI accepts logins only over HTTPS, or from the "
                                           "registry's own machine");
}

/* Store the reason in a cookie. False: the browser cannot be told later. */
static bool keep(struct exchange *exchange, const char *text)
{
    struct reason ignored;
    struct buffer sealed;
    enum error error;
    json_t *note;

    if (sign_on_check_line(exchange, &ignored) != OK) {
        return true; /* Without a cookie, sign_on_take_failure() knows this reason itself. */
    }
    note = json_pack("{s:o}", "text", json_of_text(bytes_of_string(text)));
    buffer_init(&sealed, NOTE_TEXT);
    error = sealed_note_write(exchange_worker(exchange), PURPOSE, note, COOKIE_MS, &sealed);
    json_decref(note);
    if (error == OK) {
        error = buffer_status(&sealed);
    }
    if (error == OK) {
        cookie_set(exchange, COOKIE, buffer_view(&sealed), true, COOKIE_MS / 1000);
    }
    buffer_release(&sealed);
    return error == OK;
}

void sign_on_answer_failure(struct exchange *exchange, enum error error, const struct reason *why)
{
    const char *text = why != NULL && why->text[0] != '\0' ? why->text : error_text(error);

    if (exchange_wants_page(exchange) && keep(exchange, text)) {
        exchange_record_why(exchange, text);
        exchange_set_header(exchange, "Cache-Control", "no-store");
        exchange_set_header(exchange, "Location", "/#refused");
        exchange_answer(exchange, 302, NULL, BYTES_NONE);
    } else {
        exchange_fail(exchange, error, why);
    }
}

json_t *sign_on_take_failure(struct exchange *exchange)
{
    json_t *note = NULL, *text = NULL;
    struct reason why = {""};
    struct bytes cookie;

    if (sign_on_check_line(exchange, &why) != OK) {
        return json_string(why.text);
    }
    if (cookie_read(exchange, COOKIE, &cookie)) {
        cookie_set(exchange, COOKIE, BYTES_NONE, true, 0);
        if (sealed_note_read(exchange_worker(exchange), PURPOSE, cookie, &note) == OK) {
            text = json_incref(json_object_get(note, "text"));
            json_decref(note);
        }
    }
    return text != NULL ? text : json_null();
}
