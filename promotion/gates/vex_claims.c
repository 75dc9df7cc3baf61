#include "promotion/gates/vex_claims.h"

#include "base/json.h"
#include "base/text/letters.h"
#include "base/text/package_url.h"
#include "promotion/evidence/vex.h"
#include "promotion/gates/vex.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- the statements about the image ----------------------------------------------------------- */

struct scanned_image {
    const char *platform;       /* "linux/arm64"; "": unknown. */
    char arch[PACKAGE_URL_MAX]; /* Its vulnerable packages have it; "": none, or several. */
};

static void find_arch(const struct scan_report *report, char out[PACKAGE_URL_MAX])
{
    char arch[PACKAGE_URL_MAX];

    out[0] = '\0';
    for (size_t i = 0; i < report->n_findings; i++) {
        SCAN_TEXT_FOR_EACH (purl, report->findings[i].package->purls) {
            if (!package_url_arch(purl, arch)) {
                continue;
            }
            if (out[0] != '\0' && strcmp(out, arch) != 0) {
                out[0] = '\0';
                return;
            }
            snprintf(out, PACKAGE_URL_MAX, "%s", arch);
        }
    }
}

/* Statements name an image of an index by the digest of the index and the architecture. If the
 * image's platform is unknown, the architecture in the report decides. */
static bool is_for_image(const json_t *statement, const struct scanned_image *image,
                         bool is_about_index)
{
    const char *arch = json_member_string(statement, "arch");

    if (arch == NULL) {
        return true;
    }
    if (strchr(image->platform, '/') != NULL) {
        return vex_platform_has_arch(image->platform, arch);
    }
    return !vex_statement_exempts(statement) || !is_about_index ||
           vex_is_same_arch(arch, image->arch);
}

/* The caller frees it. */
static char *key_of(struct bytes id)
{
    char *key = bytes_to_string(id);

    letters_to_capitals(key);
    return key;
}

/* Only a claim that exempts has an origin. */
static void add_claim(json_t *by_id, const json_t *document, json_t *statement)
{
    json_t *claim = json_pack("{s:O, s:O*}", "statement", statement, "purls",
                              json_object_get(json_object_get(document, "vex"), "purls"));
    const json_t *ids = json_object_get(statement, "ids");

    if (vex_statement_exempts(statement)) {
        json_object_set_new(claim, "origin",
                            json_pack("{s:O, s:O, s:O}", "signer",
                                      json_object_get(document, "signer"), "document",
                                      json_object_get(document, "blob"), "status",
                                      json_object_get(statement, "status")));
    }
    for (size_t i = 0; i < json_array_size(ids); i++) {
        char *key = key_of(json_bytes(json_array_get(ids, i)));

        if (json_object_get(by_id, key) == NULL) {
            json_object_set_new(by_id, key, json_array());
        }
        json_array_append(json_object_get(by_id, key), claim);
        free(key);
    }
    json_decref(claim);
}

/* If a document was deleted, only its statements against the image count. */
static void add_document(json_t *by_id, const json_t *document, const struct scanned_image *image,
                         bool is_about_index)
{
    const json_t *statements = json_object_get(json_object_get(document, "vex"), "statements");
    bool is_attached = json_is_true(json_object_get(document, "attached"));

    for (size_t i = 0; i < json_array_size(statements); i++) {
        json_t *statement = json_array_get(statements, i);

        if ((is_attached || !vex_statement_exempts(statement)) &&
            is_for_image(statement, image, is_about_index)) {
            add_claim(by_id, document, statement);
        }
    }
}

void vex_claims_open(const json_t *question, const struct scan_report *report,
                     struct vex_claims *out)
{
    static const char *const subjects[] = {"index", "root", "image"};
    const char *platform = json_member_string(question, "platform");
    struct scanned_image image = {.platform = platform != NULL ? platform : ""};

    *out = (struct vex_claims){.by_id = json_object()};
    if (json_array_size(json_object_get(question, "index")) > 0) {
        find_arch(report, image.arch);
    }
    for (size_t i = 0; i < sizeof subjects / sizeof subjects[0]; i++) {
        const json_t *documents = json_object_get(question, subjects[i]);

        for (size_t k = 0; k < json_array_size(documents); k++) {
            add_document(out->by_id, json_array_get(documents, k), &image, i == 0);
        }
    }
}

void vex_claims_close(struct vex_claims *claims)
{
    json_decref(claims->by_id);
}

/* --- the statements about a finding ----------------------------------------------------------- */

static const json_t *claims_about(const struct vex_claims *claims, const char *id)
{
    char *key = key_of(bytes_of_string(id));
    const json_t *list = json_object_get(claims->by_id, key);

    free(key);
    return list;
}

bool vex_claims_mention(const struct vex_claims *claims, struct scan_texts ids)
{
    SCAN_TEXT_FOR_EACH (id, ids) {
        if (claims_about(claims, id) != NULL) {
            return true;
        }
    }
    return false;
}

/* Does the statement's list under key name the package? */
static bool is_listed(struct vex_claims *claims, const json_t *claim, const char *key,
                      const struct scan_package *package)
{
    const json_t *numbers = json_object_get(json_object_get(claim, "statement"), key);
    const json_t *purls = json_object_get(claim, "purls");
    enum scan_doubt doubt = json_object_get(claim, "origin") != NULL ? DOUBT_EXCLUDES
                                                                     : DOUBT_INCLUDES;

    for (size_t i = 0; i < json_array_size(numbers); i++) {
        const char *purl = json_string_value(
            json_array_get(purls, (size_t)json_integer_value(json_array_get(numbers, i))));

        claims->n_steps++;
        if (purl != NULL && scan_package_matches(package, purl, doubt)) {
            return true;
        }
    }
    return false;
}

static bool is_about(struct vex_claims *claims, const json_t *claim,
                     const struct scan_package *package, const char *module)
{
    const struct scan_package program = {.name = "", .version = "", .purls = scan_texts_of(module)};
    const json_t *statement = json_object_get(claim, "statement");
    const char *only_in = json_member_string(statement, "module");
    bool has_module = module[0] != '\0';

    if (only_in != NULL &&
        !(has_module && scan_package_matches(&program, only_in, DOUBT_EXCLUDES))) {
        return false;
    }
    return (json_object_get(statement, "packages") == NULL &&
            json_object_get(statement, "products") == NULL) ||
           is_listed(claims, claim, "packages", package) ||
           is_listed(claims, claim, "products", package) ||
           (has_module && is_listed(claims, claim, "products", &program));
}

static const char *time_of(const json_t *claim)
{
    const char *time = json_member_string(json_object_get(claim, "statement"), "time");

    return time != NULL ? time : "";
}

static bool prevails(const json_t *claim, const json_t *other)
{
    int order = strcmp(time_of(claim), time_of(other));

    return order > 0 || (order == 0 && json_object_get(claim, "origin") == NULL);
}

enum scan_verdict vex_claims_ask(struct vex_claims *claims, struct scan_texts ids,
                                 const struct scan_package *package, const char *module,
                                 json_t **origin)
{
    const json_t *newest = NULL;

    SCAN_TEXT_FOR_EACH (id, ids) {
        const json_t *list = claims_about(claims, id);

        for (size_t i = 0; i < json_array_size(list); i++) {
            const json_t *claim = json_array_get(list, i);

            claims->n_steps++;
            if ((newest == NULL || prevails(claim, newest)) &&
                is_about(claims, claim, package, module)) {
                newest = claim;
            }
        }
    }
    *origin = json_object_get(newest, "origin");
    return newest == NULL ? VERDICT_SILENT : *origin != NULL ? VERDICT_EXEMPT : VERDICT_AFFECTED;
}
