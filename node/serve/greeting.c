#include "node/serve/greeting.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text/shell_word.h"
#include "node/cluster/init.h"
#include "node/core/config.h"
#include "node/core/config_tls.h"
#include "node/core/local_url.h"
#include "node/core/peers/url_place.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static char kept[PASSWORD_MADE_MAX]; /* "": none, or it was printed. */

static bool is_wanted(void)
{
    return log_is_text() && isatty(STDOUT_FILENO) == 1;
}

/* Shown once to the operator; never logged. */
static void print_password(void)
{
    if (kept[0] != '\0') {
        printf("Admin password (shown once): %s\n", kept);
    }
    memory_wipe(kept, sizeof kept);
    fflush(stdout);
}

void greeting_keep_password(const char *password)
{
    snprintf(kept, sizeof kept, "%s", password);
    if (!is_wanted()) {
        print_password();
    }
}

void greeting_print(const struct config *config)
{
    char url[LOCAL_URL_MAX];
    const char *host;
    bool is_plain;

    if (!is_wanted()) {
        return;
    }
    local_url(config, url);
    host = url_without_scheme(url);
    is_plain = !config_has_tls(config);
    printf("\nThe registry listens at %s://%s\n", is_plain ? "http" : "https", config->listen);
    if (kept[0] == '\0' && config->may_init && !config->open) {
        printf("If you do not have the admin password, set a new one:\n"
               "  CAISSON_DATA_DIR=%s caisson user update admin --password\n",
               SHELL_WORD(config->data_dir));
    }
    print_password();
    printf("Push a first image:\n");
    if (!config->open) {
        printf("  skopeo login %s--username admin %s\n", is_plain ? "--tls-verify=false " : "",
               host);
    }
    printf("  skopeo copy %sdocker://busybox docker://%s/busybox:1.0\n",
           is_plain ? "--dest-tls-verify=false " : "", host);
    printf("Open the web UI:\n  %s/\n\n", url);
    fflush(stdout);
}

void greeting_end(void)
{
    print_password();
}
