#include "base/error.h"
#include "base/log.h"
#include "base/tls/tls_context.h"
#include "cli/certificate_options.h"
#include "cli/cli.h"
#include "cli/report.h"
#include "cli/service_user.h"
#include "cli/start_check.h"
#include "node/core/client_tls.h"
#include "node/core/config.h"
#include "node/core/config_warnings.h"
#include "node/core/traffic/access_log.h"
#include "node/serve/addresses.h"
#include "node/serve/node.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* `caisson serve`: reads the settings from the file, then options, then defaults; then runs the
 * node until a signal. */

static const char *const usage =
    "Usage: caisson serve [--config FILE] [OPTIONS]\n"
    "\n"
    "  --config FILE         YAML configuration; options override it\n"
    "  --data-dir DIR        directory for all data (default ./caisson-data)\n"
    "  --name NAME           name of this node\n"
    "  --address HOST        host name or IP address that other machines connect to\n"
    "  --listen ADDRESS      address for clients, host:port (default: as before,\n"
    "                        or 127.0.0.1:5000 for a new or an open node)\n"
    "  --advertise ADDRESS   the host:port that clients use\n"
    "  --plain-http          serve clients without TLS; a registry that --init\n"
    "                        creates with this option remembers it\n"
    "  --tls-name NAME       add a name to the certificate from the cluster's CA;\n"
    "                        repeatable\n"
    "  --open                allow everything without a login\n"
    "  --workers N           threads that serve clients (default: cores - 1)\n"
    "  --log-level LEVEL     debug, info, warn or error\n"
    "  --init                create a one-node registry in an empty data directory\n"
    "  --check               check the configuration, the data directory and the\n"
    "                        ports, and exit\n"
    "\n"
    "With neither --config nor --data-dir, this command creates a one-node registry\n"
    "in ./caisson-data and prints the password of the user admin once. If you do not\n"
    "have that password, set a new one while the registry runs:\n"
    "\n"
    "  CAISSON_DATA_DIR=caisson-data caisson user update admin --password\n"
    "\n"
    "Examples:\n"
    "  caisson serve\n"
    "  caisson serve --config /etc/caisson/caisson.yaml\n"
    "  caisson serve --init --data-dir /srv/caisson --listen '[::]:5000'\n";

static struct {
    const char *config, *data_dir, *name, *address, *listen, *advertise, *workers, *log_level;
    struct cli_list tls_names;
    bool open, init, check, plain_http;
} given;

static enum error apply_options(struct config *config, struct reason *why)
{
    bool is_bare;
    const struct {
        const char *key, *value;
    } pairs[] = {{"name", given.name},       {"address", given.address},
                 {"listen", given.listen},   {"advertise", given.advertise},
                 {"workers", given.workers}, {"log_level", given.log_level}};

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        enum error error =
            pairs[i].value == NULL ? OK : config_set(config, pairs[i].key, pairs[i].value, why);
        if (error != OK) {
            return error;
        }
    }
    if (cli_tls_configure(given.plain_http, &given.tls_names, config, why) != OK) {
        return ERROR_INVALID;
    }
    if (given.data_dir != NULL) {
        if (strlen(given.data_dir) >= sizeof config->data_dir) {
            return fail(why, ERROR_INVALID, "--data-dir is too long");
        }
        memcpy(config->data_dir, given.data_dir, strlen(given.data_dir) + 1);
    }
    if (!given.open) {
        addresses_recall(config);
    }
    is_bare = given.config == NULL && given.data_dir == NULL;
    if (given.open) {
        config->open = OPEN_EVERYBODY;
    }
    /* A plain `caisson serve` stays on loopback after a first test with --listen. */
    config->has_listen &= !is_bare;
    config->may_init = is_bare || given.init;
    config->first_plain_http = given.plain_http ? PLAIN_HTTP_ALWAYS
                               : is_bare        ? PLAIN_HTTP_LOOPBACK
                                                : PLAIN_HTTP_NEVER;
    return config_check(config, why);
}

static void print_warning(void *, const char *sentence)
{
    (void)cli_fail(CLI_FAILED, "%s", sentence);
}

static void log_warning(void *, const char *sentence)
{
    LOG_WARN("%s", sentence);
}

static enum error check_other_files(const struct config *config, struct reason *why)
{
    struct tls_context *tls = NULL;
    enum error error;

    service_user_enter(service_user_of_start(config));
    error = client_tls_open(config, &tls, why);
    if (error == OK && client_tls_has_validity_problem(config, tls, why)) {
        print_warning(NULL, why->text);
    }
    tls_context_release(tls);
    error = error != OK ? error : access_log_check(config->access_log, why);
    service_user_leave();
    return error;
}

/* A missing node is no error of the configuration. */
static int check(const struct config *config)
{
    struct start_check found;
    struct reason why = {""};
    enum error error = check_other_files(config, &why);

    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    error = start_check_run(config, &found, &why);
    if (error != OK && error != ERROR_NOT_FOUND) {
        return found.advice.text[0] == '\0'
                   ? cli_fail_with(error, &why)
                   : cli_fail(CLI_FAILED, "%s. %s", why.text, found.advice.text);
    }
    config_warnings(config, print_warning, NULL);
    if (found.warning.text[0] != '\0') {
        print_warning(NULL, found.warning.text);
    }
    printf("The configuration is valid.\n");
    if (error == ERROR_NOT_FOUND) {
        cli_line("But %s. %s.", why.text, found.advice.text);
    }
    return CLI_OK;
}

/* Read the file, then options, then defaults: at the start, and again on SIGHUP. */
static enum error read_config(void *, struct config *out, struct reason *why)
{
    enum error error = OK;

    config_init(out);
    if (given.config != NULL) {
        error = config_load(out, given.config, why);
    }
    return error == OK ? apply_options(out, why) : error;
}

static const struct cli_option options[] = {
    CLI_OPTION("--config", given.config),      CLI_OPTION("--data-dir", given.data_dir),
    CLI_OPTION("--name", given.name),          CLI_OPTION("--address", given.address),
    CLI_OPTION("--listen", given.listen),      CLI_OPTION("--advertise", given.advertise),
    CLI_OPTION("--workers", given.workers),    CLI_OPTION("--log-level", given.log_level),
    CLI_OPTION("--open", given.open),          CLI_OPTION("--init", given.init),
    CLI_OPTION("--check", given.check),        CLI_OPTION("--plain-http", given.plain_http),
    CLI_OPTION("--tls-name", given.tls_names), {},
};

static int run_serve(const struct cli_args *)
{
    const struct config_reader reader = {read_config, NULL};
    struct config config;
    struct reason why = {""};
    enum error error;

    error = read_config(NULL, &config, &why);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    if (given.check) {
        return check(&config);
    }
    log_setup(config.log_level, config.name);
    log_set_text(config.log_format == LOG_FORMAT_TEXT ||
                 (config.log_format == LOG_FORMAT_AUTO && isatty(STDERR_FILENO) == 1));
    config_warnings(&config, log_warning, NULL);
    return node_run(&config, &reader);
}

const struct cli_command cli_serve_commands[] = {
    {"serve", "run a registry node, by default on 127.0.0.1:5000", usage,
     CLI_ACTION(run_serve, CLI_NONE("serve"), options, .is_standalone = true,
                .has_no_results = true)},
    {},
};
