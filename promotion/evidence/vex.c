#include "promotion/evidence/vex.h"

#include "base/json.h"
#include "base/text/package_url.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/migrations/former_packages.h"
#include "promotion/evidence/report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* A statement inherits missing members from the document, and its products from the subject of the
 * in-toto statement. If a member is still missing, the whole document is invalid, as the
 * specification demands. */

static_assert(VEX_SIZE_MAX + 1024 <= EVIDENCE_PACKAGES_MAX);
/* The limit below EVIDENCE_LEVEL_12_VERIFIER. */
constexpr size_t FORMER_SIZE_MAX = EVIDENCE_DETAILS_MAX - 1024;

struct vex_document {
    const json_t *root;
    const char *image;  /* The name of the subject: "registry.example/dev/shop/web"; "": unknown. */
    const char *digest; /* Its SHA-256, in hex; "": none. */
    json_t *statements; /* Those about the image. */
    json_t *purls;      /* The packages that they name. */
    json_t *numbers;    /* The index of each of those, by its text. */
    const char *other;  /* A product that is not the image; NULL: none. */
    char why[200];      /* The first error; "": none. */
};

bool vex_is_type(struct bytes predicate_type)
{
    return bytes_starts_with(predicate_type, BYTES_LITERAL("https://openvex.dev/ns")) ||
           bytes_equal_string(predicate_type, "text/vex");
}

/* --- products --------------------------------------------------------------------------------- */

enum product { PRODUCT_OTHER, PRODUCT_IMAGE, PRODUCT_PACKAGE };

/* True if the image's path ends with the whole components of name. A tag or digest is ignored. */
static bool is_called(const char *image, const char *name)
{
    size_t size = strcspn(image, "@"), n = strlen(name);
    const char *last = memrchr(image, '/', size);
    const char *tag =
        memchr(last != NULL ? last : image, ':', size - (size_t)(last != NULL ? last - image : 0));

    size = tag != NULL ? (size_t)(tag - image) : size;
    return n > 0 && n <= size && strncasecmp(image + size - n, name, n) == 0 &&
           (n == size || image[size - n - 1] == '/');
}

/* The kind of an image's package URL without a digest: its name must be the image's. */
static enum product kind_of_image(const struct vex_document *document, const char *text,
                                  const struct package_url *url)
{
    char repository[PACKAGE_URL_MAX];

    if (url->version[0] != '\0' || !is_called(document->image, url->name)) {
        return PRODUCT_OTHER;
    }
    /* repository_url is the whole name, or all of it but the last component. */
    if (package_url_qualifier(text, "repository_url", repository)) {
        size_t size = strlen(repository);

        return is_called(document->image, repository) ||
                       (strncasecmp(document->image, repository, size) == 0 &&
                        document->image[size] == '/' &&
                        is_called(document->image + size + 1, url->name) &&
                        strchr(document->image + size + 1, '/') == NULL)
                   ? PRODUCT_IMAGE
                   : PRODUCT_OTHER;
    }
    return PRODUCT_IMAGE;
}

/* The kind of product that an identifier names. */
static enum product kind_of_text(const struct vex_document *document, const char *text)
{
    const char *hash = strcasestr(text, "sha256");
    struct package_url url;
    bool is_url = package_url_read(text, &url);

    if (*text != '\0' && strcmp(text, document->image) == 0) {
        return PRODUCT_IMAGE;
    }
    if (is_url && strcmp(url.type, "oci") != 0 && strcmp(url.type, "docker") != 0) {
        return PRODUCT_PACKAGE;
    }
    if (hash != NULL) {
        hash += strncasecmp(hash + 6, "%3A", 3) == 0 ? 9 : hash[6] != '\0' ? 7 : 6;
        return document->digest[0] != '\0' &&
                       strncasecmp(hash, document->digest, strlen(document->digest)) == 0
                   ? PRODUCT_IMAGE
                   : PRODUCT_OTHER;
    }
    return is_url ? kind_of_image(document, text, &url) : PRODUCT_OTHER;
}

/* The identifier of a component, which old documents write as a string. */
static const char *name_of(const json_t *component)
{
    const char *purl = json_member_string(json_object_get(component, "identifiers"), "purl");

    return json_is_string(component) ? json_string_value(component)
           : purl != NULL            ? purl
                                     : json_member_string(component, "@id");
}

static enum product kind_of(const struct vex_document *document, const json_t *component)
{
    const char *hash = json_member_string(json_object_get(component, "hashes"), "sha-256");
    const char *id = json_member_string(component, "@id"), *name = name_of(component);
    enum product kind;

    if (hash != NULL) {
        return strcasecmp(hash, document->digest) == 0 ? PRODUCT_IMAGE : PRODUCT_OTHER;
    }
    kind = name != NULL ? kind_of_text(document, name) : PRODUCT_OTHER;
    return kind == PRODUCT_OTHER && id != NULL ? kind_of_text(document, id) : kind;
}

/* Add the number of a package to a list. Returns false if no package URL names it. */
static bool add_package(struct vex_document *document, json_t *list, const json_t *component)
{
    const char *text = name_of(component);
    struct package_url url;

    if (text == NULL || !package_url_read(text, &url)) {
        return false;
    }
    if (json_object_get(document->numbers, text) == NULL) {
        json_object_set_new(document->numbers, text,
                            json_integer((json_int_t)json_array_size(document->purls)));
        json_array_append_new(document->purls, json_string(text));
    }
    json_array_append(list, json_object_get(document->numbers, text));
    return true;
}

/* --- statements ------------------------------------------------------------------------------- */

bool vex_statement_exempts(const json_t *statement)
{
    struct bytes status = json_member_bytes(statement, "status");

    return bytes_equal_string(status, "not_affected") || bytes_equal_string(status, "fixed");
}

/* Takes over the list. */
static void set_unless_empty(json_t *object, const char *key, json_t *list)
{
    if (json_array_size(list) > 0) {
        json_object_set(object, key, list);
    }
    json_decref(list);
}

/* Narrow the statement to the packages that the products name, unless it is about the whole image.
 * Returns false if it is about nothing in the image. In a statement against the image, a part
 * without a package URL stands for the whole, and the parts of a package count wherever they are.
 */
static bool set_packages(struct vex_document *document, const json_t *products, json_t *statement)
{
    bool is_strict = !vex_statement_exempts(statement), is_whole = json_array_size(products) == 0;
    json_t *packages = json_array(), *wholes = json_array();
    const json_t *product, *part;
    size_t i, k, n;

    json_array_foreach(products, i, product)
    {
        const json_t *parts = json_object_get(product, "subcomponents");
        enum product kind = kind_of(document, product);

        if (kind == PRODUCT_OTHER) {
            document->other = name_of(product);
        } else if (kind == PRODUCT_PACKAGE && json_array_size(parts) == 0) {
            (void)add_package(document, wholes, product);
        } else if (kind == PRODUCT_IMAGE || is_strict) {
            is_whole = is_whole || json_array_size(parts) == 0;
            json_array_foreach(parts, k, part)
            {
                is_whole = (!add_package(document, packages, part) && is_strict) || is_whole;
            }
        }
    }
    if (is_whole) {
        json_array_clear(packages);
        json_array_clear(wholes);
    }
    n = json_array_size(packages) + json_array_size(wholes);
    set_unless_empty(statement, "packages", packages);
    set_unless_empty(statement, "products", wholes);
    return is_whole || n > 0;
}

static bool is_one_of(const char *text, const char *const *names)
{
    while (*names != NULL && strcmp(*names, text) != 0) {
        names++;
    }
    return *names != NULL;
}

/* The error in a statement; NULL: none. */
static const char *fault_of(const json_t *statement, const char *id)
{
    static const char *const statuses[] = {"not_affected", "affected", "fixed",
                                           "under_investigation", NULL};
    static const char *const justifications[] = {
        "component_not_present",
        "vulnerable_code_not_present",
        "vulnerable_code_not_in_execute_path",
        "vulnerable_code_cannot_be_controlled_by_adversary",
        "inline_mitigations_already_exist",
        NULL};
    const char *status = json_member_string(statement, "status");
    const char *reason = json_member_string(statement, "justification");

    if (id == NULL || *id == '\0') {
        return "names no vulnerability";
    }
    if (status == NULL || !is_one_of(status, statuses)) {
        return "has no status of OpenVEX";
    }
    if (reason != NULL && *reason != '\0' && !is_one_of(reason, justifications)) {
        return "has no justification of OpenVEX";
    }
    return strcmp(status, "not_affected") == 0 && (reason == NULL || *reason == '\0') &&
                   json_string_length(json_object_get(statement, "impact_statement")) == 0
               ? "says not_affected without a justification"
               : NULL;
}

static json_t *ids_of(const json_t *vulnerability, const char *id)
{
    json_t *ids = json_array();
    const json_t *alias;
    size_t i;

    json_array_append_new(ids, json_string(id));
    json_array_foreach(json_object_get(vulnerability, "aliases"), i, alias)
    {
        if (json_is_string(alias) && strcmp(json_string_value(alias), id) != 0) {
            json_array_append(ids, (json_t *)(uintptr_t)alias);
        }
    }
    return ids;
}

/* The architecture in an image's package URL; "": any. Docker Scout writes a whole platform. */
static void read_arch(const char *text, char arch[PACKAGE_URL_MAX])
{
    struct package_url url;
    const char *slash;

    arch[0] = '\0';
    if (!package_url_read(text, &url) ||
        (strcmp(url.type, "oci") != 0 && strcmp(url.type, "docker") != 0) ||
        package_url_qualifier(text, "arch", arch)) {
        return;
    }
    if (!package_url_qualifier(text, "platform", arch)) {
        arch[0] = '\0';
        return;
    }
    slash = strchr(arch, '/');
    if (slash != NULL) {
        memmove(arch, slash + 1, strlen(slash));
        arch[strcspn(arch, "/")] = '\0';
    }
}

/* Group the products by that architecture. */
static json_t *by_arch(const json_t *products)
{
    json_t *groups = json_object(), *group, *product;
    char arch[PACKAGE_URL_MAX];
    size_t i;

    json_array_foreach((json_t *)(uintptr_t)products, i, product)
    {
        read_arch(name_of(product), arch);
        group = json_object_get(groups, arch);
        if (group == NULL) {
            group = json_array();
            json_object_set_new(groups, arch, group);
        }
        json_array_append(group, product);
    }
    if (json_object_size(groups) == 0) {
        json_object_set_new(groups, "", json_array());
    }
    return groups;
}

/* Add an exemption for the subcomponents of each product that is a package. */
static void add_modules(struct vex_document *document, const json_t *kept, const json_t *products)
{
    const json_t *product, *part;
    size_t i, k;

    json_array_foreach(products, i, product)
    {
        json_t *packages, *one;

        if (kind_of(document, product) != PRODUCT_PACKAGE || name_of(product) == NULL) {
            continue;
        }
        packages = json_array();
        json_array_foreach(json_object_get(product, "subcomponents"), k, part)
        {
            (void)add_package(document, packages, part);
        }
        if (json_array_size(packages) > 0) {
            one = json_copy((json_t *)(uintptr_t)kept);
            json_object_set_new(one, "module", json_string(name_of(product)));
            json_object_set(one, "packages", packages);
            json_array_append_new(document->statements, one);
        }
        json_decref(packages);
    }
}

/* kept: the statement's ids, time and status. */
static void add_products(struct vex_document *document, const json_t *kept, const json_t *products)
{
    json_t *groups = by_arch(products), *group;
    const char *arch;

    if (vex_statement_exempts(kept)) {
        add_modules(document, kept, products);
    }
    json_object_foreach(groups, arch, group)
    {
        json_t *one = json_copy((json_t *)(uintptr_t)kept);

        if (*arch != '\0') {
            json_object_set_new(one, "arch", json_string(arch));
        }
        if (set_packages(document, group, one)) {
            json_array_append(document->statements, one);
        }
        json_decref(one);
    }
    json_decref(groups);
}

static void add_statement(struct vex_document *document, const json_t *statement)
{
    const json_t *vulnerability = json_object_get(statement, "vulnerability");
    const char *id = json_is_string(vulnerability) ? json_string_value(vulnerability)
                                                   : json_member_string(vulnerability, "name");
    const char *fault = fault_of(statement, id);
    json_t *kept = json_object();

    (void)report_take_time(kept, "time", json_object_get(document->root, "timestamp"));
    (void)report_take_time(kept, "time", json_object_get(statement, "timestamp"));
    (void)report_take_time(kept, "time", json_object_get(statement, "last_updated"));
    if (fault == NULL && json_object_get(kept, "time") == NULL) {
        fault = "has no time";
    }
    if (fault != NULL) {
        snprintf(document->why, sizeof document->why, "its statement about %.60s %s",
                 id != NULL ? id : "nothing", fault);
        json_decref(kept);
        return;
    }
    json_object_set_new(kept, "ids", ids_of(vulnerability, id));
    json_object_set(kept, "status", json_object_get(statement, "status"));
    add_products(document, kept, json_object_get(statement, "products"));
    json_decref(kept);
}

/* --- the document ----------------------------------------------------------------------------- */

/* Subtract the size of a piece of text from the remaining room; an error ends the dump if it does
 * not fit. */
static int take_room(const char *data, size_t size, void *room)
{
    size_t *left = room;

    (void)data;
    if (size > *left) {
        return -1;
    }
    *left -= size;
    return 0;
}

/* Old documents write the version as a string. */
static json_int_t version_of(const json_t *root)
{
    const json_t *version = json_object_get(root, "version");

    return json_is_string(version) ? strtoll(json_string_value(version), NULL, 10)
                                   : json_integer_value(version);
}

void vex_read(const json_t *root, const json_t *subject, uint64_t revision, json_t *details)
{
    const json_t *statements = json_object_get(root, "statements"), *statement;
    const char *image = json_member_string(subject, "name"), *id = json_member_string(root, "@id");
    const char *digest = json_member_string(json_object_get(subject, "digest"), "sha256");
    struct vex_document document = {.root = root,
                                    .image = image != NULL ? image : "",
                                    .digest = digest != NULL ? digest : "",
                                    .statements = json_array(),
                                    .purls = json_array(),
                                    .numbers = json_object()};
    json_t *vex = json_object();
    size_t i, room = VEX_SIZE_MAX;

    json_array_foreach(statements, i, statement)
    {
        if (document.why[0] == '\0') {
            add_statement(&document, statement);
        }
    }
    if (!json_is_array(statements)) {
        snprintf(document.why, sizeof document.why, "it has no list of statements");
    } else if (document.why[0] == '\0' && json_array_size(document.statements) == 0) {
        snprintf(document.why, sizeof document.why,
                 "none of its statements is about this image%s%.90s",
                 document.other != NULL ? ", but about " : "",
                 document.other != NULL ? document.other : "");
    }
    json_object_set_new(vex, "id", json_string(id != NULL ? id : ""));
    json_object_set_new(vex, "version", json_integer(version_of(root)));
    json_object_set(vex, "statements", document.statements);
    set_unless_empty(vex, "purls", document.purls);
    if (revision < EVIDENCE_LEVEL_12_VERIFIER) {
        former_packages_write(vex);
        room = FORMER_SIZE_MAX;
    }
    /* Statements share their ids in memory. Written out, they may be far longer than the
     * document. */
    if (json_dump_callback(vex, take_room, &room, JSON_COMPACT) != 0) {
        snprintf(document.why, sizeof document.why, "it says more about this image than is kept");
        json_object_clear(vex);
        json_object_set_new(vex, "cut", json_true());
    }
    if (document.why[0] != '\0') {
        json_object_del(vex, "statements");
        json_object_del(vex, "purls");
        json_object_del(vex, "inModules");
        json_object_set_new(vex, "why", json_string("one of its statements is invalid"));
        json_object_set_new(vex, "why", json_string(document.why)); /* Fails for invalid UTF-8. */
    }
    json_object_set_new(details, "vex", vex);
    json_decref(document.statements);
    json_decref(document.numbers);
}
