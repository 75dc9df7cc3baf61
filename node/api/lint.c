#include "node/api/lint.h"

#include "base/address.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/nearest.h"
#include "base/text/field_name.h"
#include "node/api/forms/form.h"
#include "node/api/forms/zone_rules.h"
#include "node/api/setting_patterns.h"
#include "node/core/config.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/outbound_rules.h"
#include "node/core/peers/url_place.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "node/remotes/upstream/location.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/denials.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/pipelines/pipeline_people.h"
#include "promotion/pipelines/signer_faults.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/views/gate_urls.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/users.h"
#include "store/catalog/level.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WARN(warnings, ...) json_array_append_new(warnings, json_sprintf(__VA_ARGS__))
constexpr int MONTHS_MAX = 24;

/* --- pipelines -------------------------------------------------------------------------------- */

static void warn_stage(const struct pipeline *pipeline, const struct stage *stage, json_t *warnings)
{
    bool has_people = false;

    for (size_t i = 0; i < stage->n_gates; i++) {
        const struct gate *gate = &stage->gates[i];

        has_people = has_people || strcmp(gate_type_name(gate), "approvals") == 0;
        if (gate->mode != GATE_ENFORCE) {
            WARN(warnings, "stage %s, gate %s: %sits mode does not block promotions", stage->name,
                 gate->id, gate->is_mandatory ? "mandatory, but " : "");
        }
    }
    if (stage->from != NULL && stage_is_final(pipeline, stage) && !has_people) {
        WARN(warnings, "stage %s is the final stage, but requires no approval", stage->name);
    }
    if (stage->from != NULL && !stage->is_promotion_only) {
        WARN(warnings, "stage %s also accepts pushes, because write is open", stage->name);
    }
}

/* Warn of each "until" and "notAfter" at any depth that has passed. */
static void warn_times(const json_t *value, const char *place, json_t *warnings)
{
    size_t i;
    json_t *member;
    const char *key;
    char inner[300];

    json_object_foreach((json_t *)(uintptr_t)value, key, member)
    {
        const char *text = json_string_value(member);
        uint64_t until;

        if (text != NULL && (strcmp(key, "until") == 0 || strcmp(key, "notAfter") == 0) &&
            clock_parse(bytes_of_string(text), &until) == OK && until <= clock_wall_ms()) {
            WARN(warnings, "%s: \"%s\": %s is in the past", place, field_name(key), text);
        }
        snprintf(inner, sizeof inner, "%.200s%s%.64s", place, place[0] != '\0' ? "." : "", key);
        warn_times(member, inner, warnings);
    }
    json_array_foreach((json_t *)(uintptr_t)value, i, member)
    {
        const char *name = json_member_string(member, "name");

        name = name != NULL ? name : json_member_string(member, "id");
        name = name != NULL ? name : json_member_string(member, "cve");
        snprintf(inner, sizeof inner, "%.200s.%.64s", place, name != NULL ? name : "");
        warn_times(member, name != NULL ? inner : place, warnings);
    }
}

/* The caller releases *out, also after an error. */
static enum error read_pipeline(const json_t *document, struct pipeline **out, struct reason *why)
{
    json_t *with_zones = json_deep_copy(document);
    struct buffer text;
    enum error error = form_check_gate_types(form_kind_find("pipeline"), document, why);

    json_object_del(with_zones, "owner");
    error = error != OK ? error : zone_rules_add(with_zones, LEVEL_12, why);
    gate_urls_shorten(with_zones);
    buffer_init(&text, (size_t)PIPELINE_SIZE_MAX * 6);
    json_write(&text, with_zones);
    error = error != OK ? error : pipeline_parse(buffer_view(&text), BYTES_NONE, out, why);
    buffer_release(&text);
    json_decref(with_zones);
    return error;
}

enum error lint_new_pipeline(const json_t *document, struct reason *why)
{
    struct pipeline *pipeline = NULL;
    enum error error = read_pipeline(document, &pipeline, why);

    error = error != OK ? error : denials_check(pipeline, NULL, LEVEL_12, why);
    error = error != OK ? error : signer_faults_check_file(document, why);
    error = error != OK ? error : pipeline_people_check(NULL, pipeline, why);
    pipeline_release(pipeline);
    return error;
}

enum error lint_pipeline(const json_t *document, json_t *warnings, struct reason *why)
{
    struct pipeline *pipeline = NULL;
    enum error error = read_pipeline(document, &pipeline, why);

    error = error != OK ? error : pipeline_check_keys(pipeline, why);
    if (error == OK) {
        warn_times(document, "", warnings);
        zone_rules_warn(document, warnings);
        signer_faults_warn(document, clock_wall_ms(), warnings);
        for (size_t i = 0; i < pipeline->n_stages; i++) {
            warn_stage(pipeline, &pipeline->stages[i], warnings);
        }
    }
    pipeline_release(pipeline);
    return error;
}

/* --- people ----------------------------------------------------------------------------------- */

static bool is_in_files(const json_t *files, const char *kind, struct bytes name)
{
    const json_t *list = json_object_get(files, kind);

    for (size_t i = 0; i < json_array_size(list); i++) {
        if (bytes_equal(json_member_bytes(json_array_get(list, i), "name"), name)) {
            return true;
        }
    }
    return false;
}

/* Robots and trust rules are users too. */
static bool is_user(const struct pattern_scope *scope, struct bytes name)
{
    return catalog_user(scope->txn, name, &(struct user_record){}) == OK ||
           is_in_files(scope->files, "users", name) || is_in_files(scope->files, "robots", name) ||
           is_in_files(scope->files, "trust", name);
}

static void warn_of_subject(const struct pattern_scope *scope, const char *place, const char *text,
                            json_t *warnings)
{
    struct bytes name = bytes_of_string(text);
    char here[ACCOUNT_NAME_PLAIN_MAX + 1];

    if (bytes_starts_with(name, BYTES_LITERAL(SUBJECT_GROUP))) {
        name = bytes_slice(name, strlen(SUBJECT_GROUP), name.size);
        if (catalog_group(scope->txn, name, &(struct group_record){}) != OK &&
            !is_in_files(scope->files, "groups", name)) {
            WARN(warnings, "%s names '%s', but there is no such group", place, text);
        }
    } else if (!is_user(scope, name)) {
        bool is_here;

        (void)account_name_from_outside(name, here);
        is_here = is_user(scope, bytes_of_string(here));
        WARN(warnings, "%s names '%s', but there is no such user%s%s", place, text,
             is_here ? ": write " : "", is_here ? here : "");
    }
}

/* place: the key whose texts are users and groups; NULL: the value is not below such a key. */
static void warn_of_people(const struct pattern_scope *scope, const json_t *value,
                           const char *place, json_t *warnings)
{
    static const char *const keys[] = {"groups", "users", "reporter", "reporters", NULL};
    const char *key;
    json_t *member;
    size_t i;

    if (place != NULL && json_is_string(value)) {
        warn_of_subject(scope, place, json_string_value(value), warnings);
    }
    json_object_foreach((json_t *)(uintptr_t)value, key, member)
    {
        warn_of_people(scope, member, place == NULL && name_is_listed(key, keys) ? key : place,
                       warnings);
    }
    json_array_foreach(value, i, member)
    {
        warn_of_people(scope, member, place, warnings);
    }
}

void lint_pipeline_in(const struct pattern_scope *scope, const json_t *document, json_t *warnings)
{
    field_spelling previous = field_spelling_use(form_pipeline_spelling);
    struct reason why;

    if (lint_pipeline(document, warnings, &why) == OK && scope->txn != NULL) {
        warn_of_people(scope, document, NULL, warnings);
    }
    field_spelling_use(previous);
}

/* --- months ----------------------------------------------------------------------------------- */

/* How long something is kept, which is usually weeks or more. */
static const struct long_term {
    const char *kind, *object, *member, *spelled;
} long_terms[] = {
    {"retention", "keep", "within"}, {"retention", "keep", "pulled"},
    {"retention", NULL, "undo"},     {"remotes", "keep", "unused"},
    {"remotes", "keep", "gone"},     {"buckets", NULL, "keep_deleted"},
    {"issuers", NULL, "lapse"},      {"robots", NULL, "expires"},
    {"untagged", NULL, "untagged"},  {"untagged", NULL, "kept", "untagged"},
};

static void warn_of_months(const struct long_term *term, const json_t *setting, json_t *warnings)
{
    const char *text = json_member_string(
        term->object != NULL ? json_object_get(setting, term->object) : setting, term->member);
    char *unit = NULL;
    unsigned long count = text != NULL ? strtoul(text, &unit, 10) : 0;
    const char *plural = count == 1 ? "" : "s";

    if (count > 0 && count <= MONTHS_MAX && strcmp(unit, "m") == 0) {
        WARN(warnings, "%s: %s means %lu minute%s; for %lu month%s, write %lud",
             term->spelled != NULL ? term->spelled : term->member, text, count, plural, count,
             plural, count * 30);
    }
}

/* --- addresses -------------------------------------------------------------------------------- */

/* "ghcr.io/aquasecurity/trivy-db:2", as in Trivy's manual, is a valid name here, too. */
static void warn_of_host(const json_t *scanner, const char *key, json_t *warnings)
{
    const char *name = json_member_string(scanner, key);
    size_t n = name != NULL ? strcspn(name, "/") : 0;

    if (n > 0 && name[n] == '/' && memchr(name, '.', n) != NULL) {
        WARN(warnings,
             "%s: it is read from this registry, not from the host %.*s; to get it from "
             "there, specify it through a remote: see `caisson remote create --help`",
             key, (int)n, name);
    }
}

/* The real check opens a transaction, and the caller has one open. */
static bool is_never_own(void *, const struct sockaddr *)
{
    return false;
}

bool lint_upstream_is_barred(struct worker *worker, const char *upstream, struct reason *why)
{
    char host[LOCATION_HOST_MAX], with_port[LOCATION_HOST_MAX + 8];
    struct sockaddr_storage address;
    struct outbound_rules rules;

    location_host(upstream, host);
    snprintf(with_port, sizeof with_port, "%s:%d", host,
             strncmp(upstream, "https:", 6) == 0 ? 443 : 80);
    if (address_parse(host, &address, why) != OK && address_parse(with_port, &address, why) != OK) {
        return false;
    }
    outbound_rules_remotes(worker->self->config, worker->catalog, &rules);
    rules.is_own = is_never_own;
    return outbound_judge(&rules, (const struct sockaddr *)&address, why) != OK;
}

static void warn_of_upstream(struct worker *worker, const json_t *remote, json_t *warnings)
{
    const char *upstream = json_member_string(remote, "upstream");
    struct reason why;

    if (upstream != NULL && lint_upstream_is_barred(worker, upstream, &why)) {
        WARN(warnings, "warning: pulls from %s will fail: %s", upstream, why.text);
    }
}

/* A host name is judged only when it is resolved, for each request. */
static void warn_of_receiver(struct worker *worker, struct bytes name, const json_t *webhook,
                             json_t *warnings)
{
    const char *url = json_member_string(webhook, "url");
    struct sockaddr_storage address;
    struct outbound_rules rules;
    struct url_place place;
    char text[sizeof place.host + 16];
    struct reason why;

    if (url == NULL || !url_place_read(url, &place)) {
        return;
    }
    snprintf(text, sizeof text, "%s:%u", place.host, place.port);
    outbound_rules_webhooks(worker->self->config, worker->catalog, &rules);
    rules.is_own = is_never_own;
    if (address_parse(text, &address, &why) == OK &&
        outbound_judge(&rules, (const struct sockaddr *)&address, &why) != OK) {
        WARN(warnings, "warning: webhook " BYTES_FMT " cannot send to %s: %s", BYTES_ARG(name),
             place.host, why.text);
    }
}

/* --- any setting ------------------------------------------------------------------------------ */

void lint_setting(const struct pattern_scope *scope, const char *kind, struct bytes name,
                  const json_t *setting, json_t *warnings)
{
    json_t *own = json_array();

    if (strcmp(kind, "pipelines") == 0) {
        lint_pipeline_in(scope, setting, own);
    }
    if (strcmp(kind, "scanners") == 0) {
        warn_of_host(setting, "database", own);
        warn_of_host(setting, "java_database", own);
    }
    for (size_t i = 0; i < sizeof long_terms / sizeof long_terms[0]; i++) {
        if (strcmp(kind, long_terms[i].kind) == 0) {
            warn_of_months(&long_terms[i], setting, own);
        }
    }
    for (size_t i = 0; i < json_array_size(own); i++) {
        WARN(warnings, "warning: %s%s" BYTES_FMT ", %s", form_kind_find(kind)->noun,
             name.size > 0 ? " " : "", BYTES_ARG(name), json_string_value(json_array_get(own, i)));
    }
    json_decref(own);
}

void lint_for_dry_run(struct exchange *exchange, const struct pattern_scope *scope,
                      const char *kind, struct bytes name, const json_t *setting)
{
    if (exchange_is_dry_run(exchange)) {
        json_t *fields = json_pack("{s:[]}", "warnings");

        lint_setting(scope, kind, name.size > 0 ? name : json_member_bytes(setting, "repositories"),
                     setting, json_object_get(fields, "warnings"));
        if (strcmp(kind, "remotes") == 0) {
            warn_of_upstream(exchange_worker(exchange), setting,
                             json_object_get(fields, "warnings"));
        } else if (strcmp(kind, "webhooks") == 0) {
            warn_of_receiver(exchange_worker(exchange), name, setting,
                             json_object_get(fields, "warnings"));
        }
        dry_run_add(exchange, fields);
        json_decref(fields);
    }
}
