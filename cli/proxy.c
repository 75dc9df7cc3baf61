#include "cli/proxy.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/core/peers/environment_proxy.h"
#include "node/core/peers/outbound_proxy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void cli_proxy_hint(const char *url, char out[CLI_PROXY_HINT_MAX])
{
    const char *variable = NULL;
    const struct outbound_proxy proxy = {.url = environment_proxy(url, &variable)};
    char name[OUTBOUND_PROXY_NAME_MAX];

    out[0] = '\0';
    if (proxy.url != NULL) {
        outbound_proxy_name(&proxy, name);
        snprintf(out, CLI_PROXY_HINT_MAX, "; %s is %s", variable, name);
    }
}

static void clean(const char *name, bool has_quotes)
{
    const char *value = getenv(name);
    char *text, *from;
    size_t size;

    if (value == NULL) {
        return;
    }
    text = from = memory_string(value);
    size = strlen(text);
    while (size > 0 && (text[size - 1] == '\r' || text[size - 1] == '\n')) {
        text[--size] = '\0';
    }
    if (has_quotes && size > 1 && (text[0] == '"' || text[0] == '\'') &&
        text[size - 1] == text[0]) {
        text[size - 1] = '\0';
        from++;
    }
    if (strcmp(from, value) != 0) {
        CHECK(setenv(name, from, 1) == 0);
    }
    memory_wipe(text, size);
    free(text);
}

void cli_environment_clean(void)
{
    static const char *const names[] = {
        "CAISSON_URL", "CAISSON_USER", "CAISSON_CA_FILE", "https_proxy", "HTTPS_PROXY",
        "http_proxy",  "all_proxy",    "ALL_PROXY",       "no_proxy",    "NO_PROXY"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        clean(names[i], true);
    }
    clean("CAISSON_PASSWORD", false); /* A quote may be part of the password. */
}
