#include "promotion/gates/migrations/former_vex.h"

#include "base/json.h"
#include "base/text/letters.h"
#include "base/text/package_url.h"
#include "promotion/gates/vex.h"
#include "store/catalog/replay.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

constexpr int STEPS_MAX = 500000; /* Comparisons for one image, over all questions. */

const char *former_version(const char *text)
{
    size_t n = strspn(text, "0123456789");

    if (n > 0 && text[n] == ':') {
        return text + n + 1;
    }
    return text[0] == 'v' && isdigit((unsigned char)text[1]) ? text + 1 : text;
}

/* --- statements ------------------------------------------------------------------------------- */

static void add_claim(struct former_claims *out, const char *id, json_t *claim)
{
    char key[160];
    json_t *claims;

    snprintf(key, sizeof key, "%s", id);
    letters_to_capitals(key);
    claims = json_object_get(out->claims, key);
    if (claims == NULL) {
        claims = json_array();
        /* The key may be cut within a character. */
        json_object_set_new_nocheck(out->claims, key, claims);
    }
    json_array_append(claims, claim);
}

/* key: the name of the list in the document. */
static void add_statements(struct former_claims *out, const json_t *document, const char *key)
{
    const json_t *vex = json_object_get(document, "vex"), *statement, *id;
    bool is_here = json_is_true(json_object_get(document, "attached"));
    size_t i, k;

    json_array_foreach(json_object_get(vex, key), i, statement)
    {
        const char *status = json_member_string(statement, "status");
        bool excuses = status != NULL &&
                       (strcmp(status, "not_affected") == 0 || strcmp(status, "fixed") == 0);
        json_t *claim;

        if (excuses && !is_here) {
            continue;
        }
        claim = json_pack(
            "{s:O*, s:b, s:O*, s:O*, s:O*, s:O*}", "time", json_object_get(statement, "time"),
            "excuses", excuses, "arch", json_object_get(statement, "arch"), "packages",
            json_object_get(statement, "packages"), "source", json_object_get(document, "source"),
            "version", json_object_get(vex, "version"));
        json_object_set(claim, "module", json_object_get(statement, "module"));
        if (excuses) {
            json_object_set_new(claim, "origin",
                                json_pack("{s:O, s:O, s:s}", "signer",
                                          json_object_get(document, "signer"), "document",
                                          json_object_get(document, "blob"), "status", status));
        }
        json_array_foreach(json_object_get(statement, "ids"), k, id)
        {
            if (json_is_string(id)) {
                add_claim(out, json_string_value(id), claim);
            }
        }
        json_decref(claim);
    }
}

static struct former_claims claims_of(const struct vex_list *list, bool has_modules)
{
    /* A list that was never loaded has no members in a question. */
    struct former_claims out = {list->documents != NULL ? json_object() : NULL, list->newest,
                                list->is_too_much};

    for (size_t i = 0; i < json_array_size(list->documents); i++) {
        add_statements(&out, json_array_get(list->documents, i), "statements");
        if (has_modules) {
            add_statements(&out, json_array_get(list->documents, i), "inModules");
        }
    }
    return out;
}

void former_vex_open(struct catalog_txn *txn, const struct vex *loaded, struct former_vex *out)
{
    bool has_modules = !replays_below(txn, LEVEL_11);

    *out = (struct former_vex){.of_root = claims_of(&loaded->of_root, has_modules),
                               .of_image = claims_of(&loaded->of_image, has_modules),
                               .platform = loaded->platform,
                               .knows_spellings = !replays_below(txn, LEVEL_7),
                               .has_modules = has_modules,
                               .is_of_index = loaded->is_of_index,
                               .n_steps = loaded->n_former_steps};
}

void former_vex_close(struct former_vex *vex, struct vex *loaded)
{
    loaded->n_former_steps = vex->n_steps;
    json_decref(vex->of_root.claims);
    json_decref(vex->of_image.claims);
}

bool former_vex_is_empty(const struct former_vex *vex)
{
    return json_object_size(vex->of_root.claims) + json_object_size(vex->of_image.claims) == 0;
}

static json_t *list_to_json(const struct former_claims *list)
{
    return json_pack("{s:O*, s:O*, s:b}", "claims", list->claims, "newest", list->newest,
                     "is_too_much", list->is_too_much);
}

static struct former_claims list_of_json(const json_t *json)
{
    return (struct former_claims){
        .claims = json_object_get(json, "claims"),
        .newest = json_object_get(json, "newest"),
        .is_too_much = json_is_true(json_object_get(json, "is_too_much"))};
}

json_t *former_vex_json(const struct former_vex *vex)
{
    if (former_vex_is_empty(vex)) {
        return json_null();
    }
    return json_pack("{s:o, s:o, s:o, s:b}", "root", list_to_json(&vex->of_root), "image",
                     list_to_json(&vex->of_image), "platform", json_string_nocheck(vex->platform),
                     "is_of_index", vex->is_of_index);
}

struct former_vex former_vex_of_json(const json_t *json)
{
    return (struct former_vex){.of_root = list_of_json(json_object_get(json, "root")),
                               .of_image = list_of_json(json_object_get(json, "image")),
                               .platform = json_member_string(json, "platform"),
                               .knows_spellings = true,
                               .has_modules = true,
                               .is_of_index = json_is_true(json_object_get(json, "is_of_index"))};
}

/* --- questions -------------------------------------------------------------------------------- */

/* True if name is the package "debian/openssl" as "openssl", or "org.apache/log4j" as
 * "org.apache:log4j": scanners leave out the namespace, or write it in their own way. */
static bool is_called(const char *full, size_t size, const char *name)
{
    size_t n = strlen(name), i;

    if (n == 0 || n > size || (n < size && full[size - n - 1] != '/')) {
        return false;
    }
    full += size - n;
    for (i = 0; i < n && (tolower((unsigned char)full[i]) == tolower((unsigned char)name[i]) ||
                          (full[i] == '/' && name[i] == ':'));
         i++) {
    }
    return i == n;
}

static bool has_version(const json_t *versions, const char *version)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(versions, i, entry)
    {
        if (version != NULL && strcmp(json_string_value(entry), version) == 0) {
            return true;
        }
    }
    return json_array_size(versions) == 0;
}

/* arch "": any. */
static bool is_for_arch(const char *arch, const struct former_package *package, bool excuses)
{
    return *arch == '\0' || (package->arch == NULL ? !excuses : strcmp(arch, package->arch) == 0);
}

/* packages: NULL is the whole image. If the scanner leaves out a detail, only claims against the
 * image match. */
static bool is_about(struct former_vex *vex, const json_t *packages,
                     const struct former_package *package, bool excuses)
{
    bool is_any_package = !excuses && package->name[0] == '\0';
    bool is_any_version = !excuses && package->version == NULL;
    const json_t *versions;
    const char *name;

    json_object_foreach((json_t *)(uintptr_t)packages, name, versions)
    {
        size_t size = strcspn(name, "?");

        vex->n_steps += 1 + json_array_size(versions);
        if ((is_any_package || is_called(name, size, package->name)) &&
            (is_any_version || has_version(versions, package->version)) &&
            is_for_arch(name + size + (name[size] == '?'), package, excuses)) {
            return true;
        }
    }
    return packages == NULL;
}

/* True if the claim is about the scanned image. Claims name an image of an index by the digest of
 * the index and the architecture. If the image's platform is unknown, the architecture in the scan
 * report decides. */
static bool is_for_image(const struct former_vex *vex, const struct former_claims *list,
                         const json_t *claim, const struct former_package *package)
{
    const char *wanted = json_member_string(claim, "arch"), *arch = strchr(vex->platform, '/');

    if (wanted == NULL) {
        return true;
    }
    if (arch != NULL && vex->knows_spellings) {
        return vex_platform_has_arch(vex->platform, wanted);
    }
    if (arch != NULL) {
        return strcspn(arch + 1, "/") == strlen(wanted) &&
               strncmp(arch + 1, wanted, strlen(wanted)) == 0;
    }
    /* A claim about the image's own digest needs no architecture. */
    return !json_is_true(json_object_get(claim, "excuses")) || list != &vex->of_root ||
           !vex->is_of_index || (package->arch != NULL && vex_is_same_arch(wanted, package->arch));
}

/* True if the claim is about all modules, or about this one. module: NULL if it is unknown. */
static bool is_for_module(const json_t *claim, const char *module)
{
    const char *text = json_member_string(claim, "module");
    struct package_url wanted, found;

    if (text == NULL) {
        return true;
    }
    return module != NULL && package_url_read(text, &wanted) && package_url_read(module, &found) &&
           strcmp(wanted.type, found.type) == 0 && strcasecmp(wanted.name, found.name) == 0 &&
           (wanted.version[0] == '\0' ||
            strcmp(former_version(wanted.version), former_version(found.version)) == 0);
}

/* The newest claim so far about the package in one module. */
struct newest {
    const char *module;
    enum scan_verdict answer;
    const char *time;
};

/* Returns false if that is too much work. */
static bool ask_list(struct former_vex *vex, const struct former_claims *list, const char *id,
                     const struct former_package *package, struct newest *newest)
{
    const struct former_claims *other = list == &vex->of_root ? &vex->of_image : &vex->of_root;
    const json_t *claim;
    size_t i;

    json_array_foreach(json_object_get(list->claims, id), i, claim)
    {
        const char *time = json_member_string(claim, "time");
        bool excuses = json_is_true(json_object_get(claim, "excuses"));
        int order = strcmp(time != NULL ? time : "", newest->time);

        vex->n_steps++;
        if (list->is_too_much || other->is_too_much || vex->n_steps > STEPS_MAX) {
            return false;
        }
        if (order < 0 || !is_for_module(claim, newest->module) ||
            !is_for_image(vex, list, claim, package) ||
            vex_is_outdone(other->newest, json_member_string(claim, "source"),
                           json_member_int(claim, "version", 0)) ||
            !is_about(vex, json_object_get(claim, "packages"), package, excuses)) {
            continue;
        }
        if (order > 0 || newest->answer == VERDICT_SILENT || !excuses) {
            newest->answer = excuses ? VERDICT_EXEMPT : VERDICT_AFFECTED;
            vex->origin = json_object_get(claim, "origin");
        }
        newest->time = order > 0 ? time : newest->time;
    }
    return true;
}

static enum scan_verdict ask_in_module(struct former_vex *vex, const json_t *ids,
                                       const struct former_package *package, const char *module)
{
    struct newest newest = {module, VERDICT_SILENT, ""};
    const json_t *id;
    size_t i;

    json_array_foreach(ids, i, id)
    {
        if (++vex->n_steps > STEPS_MAX ||
            !ask_list(vex, &vex->of_root, json_string_value(id), package, &newest) ||
            !ask_list(vex, &vex->of_image, json_string_value(id), package, &newest)) {
            return VERDICT_AFFECTED;
        }
    }
    return newest.answer;
}

enum scan_verdict former_vex_ask(struct former_vex *vex, const json_t *ids,
                                 const struct former_package *package)
{
    size_t n = vex->has_modules ? json_array_size(package->modules) : 0;
    enum scan_verdict all = VERDICT_EXEMPT;

    if (n == 0) {
        return ask_in_module(vex, ids, package, NULL);
    }
    for (size_t i = 0; i < n && all != VERDICT_AFFECTED; i++) {
        enum scan_verdict one = ask_in_module(
            vex, ids, package, json_string_value(json_array_get(package->modules, i)));

        all = one == VERDICT_EXEMPT ? all : one;
    }
    return all;
}
