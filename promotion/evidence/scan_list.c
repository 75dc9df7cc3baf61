#include "promotion/evidence/scan_list.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/severity.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

constexpr int ID_MAX = 60;
constexpr int PACKAGE_MAX = 90;
constexpr int VERSION_MAX = 40;
constexpr int ENTRY_MAX = ID_MAX + PACKAGE_MAX + VERSION_MAX + 4;

/* Limit for all lists together, as text: the details have other members, too. */
constexpr size_t SIZE_MAX_TOGETHER = EVIDENCE_DETAILS_MAX - 2048;
/* Fixed versions are only for people: they get some of the room that is left. */
constexpr size_t FIXES_SIZE_MAX = 8 * 1024;
constexpr int FIX_MAX = 60;

static const char *const kinds[] = {"unfixable", "fixable"};

void scan_list_open(struct scan_list *out, struct refusal *refusal)
{
    *out = (struct scan_list){.refusal = refusal,
                              .lists = json_object(),
                              .aliases = json_object(),
                              .versions = json_object(),
                              .fixes = json_object(),
                              .seen = json_object()};
    for (size_t i = 0; i < SEVERITIES; i++) {
        json_object_set_new(out->lists, severity_names[i],
                            json_pack("{s:[], s:[]}", "fixable", "unfixable"));
    }
}

/* --- adding ----------------------------------------------------------------------------------- */

/* Some scanners write a sentence: "RHSA-2021:1610: curl security update". Read no more than
 * necessary, since many entries may share one long text. */
static void copy_id(char out[ID_MAX + 1], const char *text)
{
    size_t n = 0;

    while (n < ID_MAX + 2 && text[n] != '\0' && text[n] != ' ') {
        n++;
    }
    letters_copy(out, ID_MAX + 1, text, n > 0 && text[n - 1] == ':' ? n - 1 : n);
}

/* Remember the key; false if it was there already. */
static bool is_new(struct scan_list *list, const char *key)
{
    return json_object_get(list->seen, key) == NULL &&
           json_object_set_new(list->seen, key, json_true()) == 0;
}

static bool is_new_entry(struct scan_list *list, const struct vulnerability *found,
                         const char *text)
{
    char key[ENTRY_MAX + 8];

    snprintf(key, sizeof key, "%zu%d %s", found->severity, found->is_fixable, text);
    return is_new(list, key);
}

/* Append the text to the list under name in object. Returns the added size. */
static size_t append(json_t *object, const char *name, const char *text)
{
    json_t *texts = json_object_get(object, name);
    size_t size = strlen(text) + 3;

    if (texts == NULL) {
        texts = json_array();
        json_object_set_new(object, name, texts);
        size += strlen(name) + 6;
    }
    json_array_append_new(texts, json_string(text));
    return size;
}

static void add_alias(struct scan_list *list, const char *id, const char *text)
{
    char other[ID_MAX + 1] = "", key[2 * ID_MAX + 8];

    if (text != NULL) {
        copy_id(other, text);
    }
    snprintf(key, sizeof key, "= %s %s", id, other);
    if (*other != '\0' && strcmp(other, id) != 0 && is_new(list, key)) {
        (void)append(list->aliases, id, other);
    }
}

static void add_aliases(struct scan_list *list, const char *id, const json_t *aliases)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(aliases, i, entry)
    {
        add_alias(list, id,
                  json_is_string(entry) ? json_string_value(entry)
                                        : json_member_string(entry, "id"));
    }
}

const char *scan_version(const char *text)
{
    size_t n = strspn(text, "0123456789");

    if (n > 0 && text[n] == ':') {
        return text + n + 1;
    }
    return text[0] == 'v' && isdigit((unsigned char)text[1]) ? text + 1 : text;
}

static void add_version(struct scan_list *list, const char *package, const char *version)
{
    char key[PACKAGE_MAX + VERSION_MAX + 8];

    snprintf(key, sizeof key, "@ %s %s", package, scan_version(version));
    if (*package != '\0' && *version != '\0' && is_new(list, key)) {
        (void)append(list->versions, package, scan_version(version));
    }
}

static void note_arch(struct scan_list *list, const char *purl)
{
    char arch[PACKAGE_URL_MAX];

    if (purl == NULL || !package_url_arch(purl, arch)) {
        return;
    }
    if (list->arch[0] == '\0') {
        memcpy(list->arch, arch, sizeof arch);
    }
    list->has_other_arch = list->has_other_arch || strcmp(list->arch, arch) != 0;
}

/* Part of a version would mislead, so one that is too long or no plain text is left out. */
static void add_fix(struct scan_list *list, const struct vulnerability *found)
{
    const char *fix = found->fixed_in != NULL ? found->fixed_in : "";
    size_t n = 0;

    while (n < FIX_MAX && (isalnum((unsigned char)fix[n]) ||
                           (fix[n] != '\0' && strchr(" +,-.:^_~", fix[n]) != NULL))) {
        n++;
    }
    list->has_fix = list->has_fix || (n > 0 && fix[n] == '\0');
    (void)append(list->fixes, severity_names[found->severity], fix[n] == '\0' ? fix : "");
}

/* A package may be listed in many places. It counts once for each version, since each needs a fix;
 * from the second version on, the entry names it. */
void scan_list_add(struct scan_list *list, const struct vulnerability *found)
{
    json_t *entries = json_object_get(json_object_get(list->lists, severity_names[found->severity]),
                                      kinds[found->is_fixable]);
    char id[ID_MAX + 1] = "", package[PACKAGE_MAX + 1] = "", version[VERSION_MAX + 1] = "";
    char brief[ID_MAX + PACKAGE_MAX + 2], full[ENTRY_MAX];
    const char *text = full;

    if (found->id != NULL) {
        copy_id(id, found->id);
    }
    if (*id == '\0') {
        scan_list_refuse(list, "a vulnerability of the report has no id");
        return;
    }
    if (found->package != NULL) {
        letters_copy(package, sizeof package, found->package,
                     strnlen(found->package, sizeof package));
    }
    if (found->version != NULL) {
        letters_copy(version, sizeof version, found->version,
                     strnlen(found->version, sizeof version));
    }
    if (list->advisories != NULL) {
        advisories_add(list->advisories, id, &found->advisory);
    }
    add_alias(list, id, found->other_id);
    add_aliases(list, id, found->aliases[0]);
    add_aliases(list, id, found->aliases[1]);
    add_version(list, package, version);
    note_arch(list, found->purl);
    snprintf(brief, sizeof brief, "%s%s%s", id, *package != '\0' ? " " : "", package);
    snprintf(full, sizeof full, "%s@%s", brief, version);
    if (!is_new_entry(list, found, full)) {
        return;
    }
    if (is_new_entry(list, found, brief) || *version == '\0' || *package == '\0') {
        text = brief;
    }
    json_array_append_new(entries, json_string(text));
    list->size += strlen(text) + 3;
    if (found->is_fixable) {
        add_fix(list, found);
    }
}

const json_t *scan_list_member(struct scan_list *list, const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    char text[120];

    if (value != NULL && !json_is_null(value) && !json_is_array(value)) {
        snprintf(text, sizeof text, "%.40s of the report must be a list", key);
        scan_list_refuse(list, text);
    }
    return json_is_array(value) ? value : NULL;
}

void scan_list_refuse(struct scan_list *list, const char *what)
{
    if (list->error == OK) {
        list->error = evidence_refuse(list->refusal, "PREDICATE_INVALID", "%s", what);
    }
}

/* --- making room ------------------------------------------------------------------------------ */

static size_t size_together(const struct scan_list *list)
{
    return list->size + list->aliases_size + list->versions_size + list->unnamed_size;
}

static bool is_too_long(const struct scan_list *list)
{
    return size_together(list) > SIZE_MAX_TOGETHER;
}

/* Drop the packages from the entries of this severity. */
static void shorten(struct scan_list *list, size_t severity)
{
    for (size_t k = 0; k < 2; k++) {
        json_t *entries =
            json_object_get(json_object_get(list->lists, severity_names[severity]), kinds[k]);

        for (size_t i = 0; i < json_array_size(entries) && is_too_long(list); i++) {
            const char *text = json_string_value(json_array_get(entries, i));
            size_t id = strcspn(text, " ");

            list->size -= strlen(text) - id;
            json_array_set_new(entries, i, json_stringn(text, id));
        }
    }
}

size_t scan_id_prefix(const char *id)
{
    size_t n = strcspn(id, "-"), year = strspn(id + n + (id[n] != '\0'), "0123456789");

    return id[n] == '\0' ? 0 : year == 4 && id[n + 5] == '-' ? n + 6 : n + 1;
}

/* Keep an id in short form, in capitals, since a gate may deny it. */
static void add_unnamed(struct scan_list *list, const char *id)
{
    char key[ID_MAX + 8], prefix[ID_MAX + 1];
    size_t n = scan_id_prefix(id);

    snprintf(key, sizeof key, "- %s", id);
    letters_to_capitals(key);
    if (is_new(list, key)) {
        letters_copy(prefix, sizeof prefix, key + 2, n);
        list->unnamed_size += json_object_get(list->unnamed, prefix) == NULL ? n + 6 : 0;
        (void)append(list->unnamed, prefix, key + 2 + n);
        list->unnamed_size += strlen(id) - n + 1;
    }
}

static void add_all_unnamed(struct scan_list *list, const json_t *entries)
{
    const json_t *entry, *names, *name;
    char id[ID_MAX + 1], key[ID_MAX + 8];
    size_t i, k;

    json_array_foreach(list->unnamed != NULL ? entries : NULL, i, entry)
    {
        copy_id(id, json_string_value(entry));
        add_unnamed(list, id);
        snprintf(key, sizeof key, "+ %s", id);
        names = is_new(list, key) ? json_object_get(list->aliases, id) : NULL;
        json_array_foreach(names, k, name)
        {
            add_unnamed(list, json_string_value(name));
        }
    }
}

/* Turn {"CVE-2026-": ["1111", "1112"]} into {"CVE-2026-": "1111 1112 "}. */
static void join_unnamed(json_t *unnamed)
{
    const json_t *entry;
    const char *prefix;
    json_t *entries;
    void *next;
    size_t i;

    json_object_foreach_safe(unnamed, next, prefix, entries)
    {
        struct buffer text;

        buffer_init(&text, EVIDENCE_DETAILS_MAX);
        json_array_foreach(entries, i, entry)
        {
            buffer_append_string(&text, json_string_value(entry));
            buffer_append_string(&text, " ");
        }
        json_object_set_new(unnamed, prefix, json_stringn((const char *)text.data, text.size));
        buffer_release(&text);
    }
}

/* Keep only the aliases of ids that are still named. */
static void prune_aliases(struct scan_list *list)
{
    json_t *all = list->aliases, *entries;
    const json_t *entry, *names, *name, *lists;
    const char *severity;
    size_t i, k, m;

    list->aliases = json_object();
    list->aliases_size = 0;
    json_object_foreach(list->lists, severity, lists)
    {
        for (k = 0; k < 2; k++) {
            entries = json_object_get(lists, kinds[k]);
            json_array_foreach(entries, i, entry)
            {
                char id[ID_MAX + 1];

                copy_id(id, json_string_value(entry));
                names = json_object_get(list->aliases, id) == NULL ? json_object_get(all, id)
                                                                   : NULL;
                json_array_foreach(names, m, name)
                {
                    list->aliases_size += append(list->aliases, id, json_string_value(name));
                }
            }
        }
    }
    json_decref(all);
}

/* Replace the lists of this severity by their lengths. */
static void count(struct scan_list *list, size_t severity)
{
    json_t *lists = json_object_get(list->lists, severity_names[severity]);
    const json_t *entry;
    size_t i;

    for (size_t k = 0; k < 2 && is_too_long(list); k++) {
        const json_t *entries = json_object_get(lists, kinds[k]);

        if (json_array_size(entries) == 0) {
            continue;
        }
        add_all_unnamed(list, entries);
        json_array_foreach(entries, i, entry)
        {
            list->size -= json_string_length(entry) + 3;
        }
        json_object_set_new(lists, kinds[k], json_integer((json_int_t)json_array_size(entries)));
        list->is_cut = true;
        prune_aliases(list);
        if (is_too_long(list)) {
            json_decref(list->unnamed);
            list->unnamed = NULL;
            list->unnamed_size = 0;
        }
    }
}

static void make_room(struct scan_list *list)
{
    size_t severity;

    for (severity = SEVERITIES; severity-- > 2;) {
        shorten(list, severity);
    }
    if (is_too_long(list)) {
        json_object_clear(list->versions);
        list->versions_size = 0;
    }
    for (severity = 2; severity-- > 0;) {
        shorten(list, severity);
    }
    for (severity = SEVERITIES; severity-- > 0;) {
        count(list, severity);
    }
}

/* Keep as many fixed versions as there is room for, the most severe first. */
static void keep_fixes(const struct scan_list *list, json_t *details)
{
    json_t *kept = json_object();
    const json_t *fix;
    bool has_some = false;
    size_t size = 0, i;

    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        json_array_foreach(json_object_get(list->fixes, severity_names[severity]), i, fix)
        {
            if (size >= FIXES_SIZE_MAX || size_together(list) + size >= SIZE_MAX_TOGETHER) {
                break;
            }
            size += append(kept, severity_names[severity], json_string_value(fix));
            has_some = has_some || json_string_length(fix) > 0;
        }
    }
    if (has_some) {
        json_object_set(details, "fixes", kept);
    }
    json_decref(kept);
}

/* The size of an object of lists, as append() counts it. */
static size_t size_of(json_t *object, bool has_names)
{
    const json_t *texts, *text;
    const char *name;
    size_t size = 0, i;

    json_object_foreach(object, name, texts)
    {
        size += has_names ? strlen(name) + 6 : 0;
        json_array_foreach(texts, i, text)
        {
            size += json_string_length(text) + 3;
        }
    }
    return size;
}

/* Remove a member, and return it, or else an empty object. */
static json_t *take_member(json_t *details, const char *key)
{
    json_t *value = json_incref(json_object_get(details, key));

    json_object_del(details, key);
    return value != NULL ? value : json_object();
}

/* Put the list's members into the details, and release the list. */
static void put_members(struct scan_list *list, json_t *details)
{
    if (json_object_size(list->aliases) > 0) {
        json_object_set(details, "aliases", list->aliases);
    }
    if (json_object_size(list->versions) > 0) {
        json_object_set(details, "versions", list->versions);
    }
    json_object_set_new(details, "vulnerabilities", list->lists);
    json_decref(list->aliases);
    json_decref(list->versions);
    json_decref(list->fixes);
    json_decref(list->unnamed);
    json_decref(list->seen);
}

void scan_list_fit(json_t *details)
{
    struct scan_list list = {.lists = take_member(details, "vulnerabilities"),
                             .aliases = take_member(details, "aliases"),
                             .versions = take_member(details, "versions"),
                             .fixes = take_member(details, "fixes"),
                             .unnamed = json_object(),
                             .seen = json_object()};

    list.aliases_size = size_of(list.aliases, true);
    list.versions_size = size_of(list.versions, true);
    for (size_t i = 0; i < SEVERITIES; i++) {
        list.size += size_of(json_object_get(list.lists, severity_names[i]), false);
    }
    make_room(&list);
    keep_fixes(&list, details);
    if (list.is_cut) {
        json_object_set_new(details, "truncated", json_true());
        join_unnamed(list.unnamed);
        json_object_set(details, "unnamed", list.unnamed);
    }
    put_members(&list, details);
    if (json_dumpb(details, NULL, 0, JSON_COMPACT) > EVIDENCE_DETAILS_MAX) {
        json_object_del(details, "modules");
    }
}

enum error scan_list_close(struct scan_list *list, json_t *details)
{
    if (list->nothing != NULL && list->size == 0) {
        json_object_set_new(details, "nothing", json_string(list->nothing));
    }
    if (list->has_fix) {
        json_object_set(details, "fixes", list->fixes);
    }
    /* OpenVEX may be about one architecture. If there are several, leave it out. */
    if (list->arch[0] != '\0' && !list->has_other_arch) {
        json_object_set_new(details, "arch", json_string(list->arch));
    }
    put_members(list, details);
    return list->error;
}
