#include "node/core/peers/outbound_proxy.h"

#include "base/bytes.h"
#include "base/tls/tls_chain.h"
#include "node/core/peers/dial.h"
#include "node/core/peers/url_place.h"
#include "node/core/secret_file.h"

#include <stdio.h>
#include <string.h>

/* libcurl decodes these values, so encode them to keep every password intact. */
static void set_login(CURL *easy, struct bytes user, struct bytes password)
{
    char *first = curl_easy_escape(easy, (const char *)user.data, (int)user.size);
    char *second = password.size > 0
                       ? curl_easy_escape(easy, (const char *)password.data, (int)password.size)
                       : NULL;
    struct buffer both;

    buffer_init(&both, (size_t)8 * OUTBOUND_PROXY_LOGIN_MAX);
    buffer_print(&both, "%s:%s", first != NULL ? first : "", second != NULL ? second : "");
    curl_easy_setopt(easy, CURLOPT_PROXYUSERPWD, buffer_string(&both));
    secret_release(&both);
    curl_free(first);
    curl_free(second);
}

enum error outbound_proxy_log_in(const struct outbound_proxy *proxy, CURL *easy, struct bytes login,
                                 struct reason *why)
{
    ptrdiff_t colon = bytes_find(login, ':');

    if (colon <= 0) {
        return fail(why, ERROR_INVALID, "%s must contain user:password", proxy->login_file);
    }
    set_login(easy, bytes_slice(login, 0, (size_t)colon),
              bytes_slice(login, (size_t)colon + 1, login.size));
    return OK;
}

void outbound_proxy_name(const struct outbound_proxy *proxy, char out[OUTBOUND_PROXY_NAME_MAX])
{
    const char *host = url_without_scheme(proxy->url);
    const char *at = strrchr(host, '@');

    snprintf(out, OUTBOUND_PROXY_NAME_MAX, "%.*s%s", (int)(host - proxy->url), proxy->url,
             at != NULL ? at + 1 : host);
}

void outbound_proxy_explain(const struct outbound_proxy *proxy, const struct dial *dial, CURL *easy,
                            struct reason *why)
{
    CURLcode code = dial->code;
    char name[OUTBOUND_PROXY_NAME_MAX];
    long answered = 0, verified = 0;

    outbound_proxy_name(proxy, name);
    curl_easy_getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &answered);
    if (answered == 0 && code == CURLE_OK) {
        curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &answered);
    }
    curl_easy_getinfo(easy, CURLINFO_PROXY_SSL_VERIFYRESULT, &verified);
    if (answered == 407) {
        reason_set(why, "the proxy %s requires valid credentials (407): see outbound_proxy_login",
                   name);
    } else if (answered != 0 && answered / 100 != 2) {
        reason_set(why, "the proxy %s rejected the request with status %ld", name, answered);
    } else if (code == CURLE_PEER_FAILED_VERIFICATION && tls_is_of_another_ca(verified)) {
        reason_set(why, "the certificate of the proxy %s is not trusted: see outbound_proxy_ca",
                   name);
    } else if (answered == 0 &&
               (code == CURLE_COULDNT_RESOLVE_PROXY || code == CURLE_COULDNT_CONNECT ||
                code == CURLE_PEER_FAILED_VERIFICATION)) {
        reason_set(why, "the proxy %s cannot be reached: %s", name, dial_error(dial));
    } else { /* Behind an HTTPS proxy, libcurl 8.14 loses the cause of a failed verification. */
        reason_set(why, "%s (through the proxy %s)%s", dial_error(dial), name,
                   code == CURLE_SSL_CONNECT_ERROR ? "; check the certificate and its CA" : "");
    }
}
