#include "promotion/evidence/scan_modules.h"

#include "base/bytes.h"
#include "base/json.h"

constexpr int MODULES_MAX = 32; /* For one package. */
constexpr size_t MODULES_SIZE_MAX = 8 * 1024;

/* module: NULL if it is unknown. Such packages are marked with null. */
static void add_module(json_t *modules, const char *package, json_t *module)
{
    json_t *list;

    if (package == NULL) {
        return;
    }
    if (json_object_get(modules, package) == NULL) {
        json_object_set_new(modules, package, json_array());
    }
    list = json_object_get(modules, package);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), module)) {
            return;
        }
    }
    if (!json_is_array(list) || !json_is_string(module) || json_array_size(list) == MODULES_MAX) {
        json_object_set_new(modules, package, json_null());
        return;
    }
    json_array_append(list, module);
}

/* The package URL of the only root package of one of Trivy's targets; NULL: there is none. */
static json_t *root_of(const json_t *target)
{
    const json_t *package;
    json_t *root = NULL;
    size_t i, n = 0;

    json_array_foreach(json_object_get(target, "Packages"), i, package)
    {
        if (bytes_equal_string(json_member_bytes(package, "Relationship"), "root")) {
            root = json_object_get(json_object_get(package, "Identifier"), "PURL");
            n++;
        }
    }
    return n == 1 ? root : NULL;
}

static void add_of_trivy(json_t *modules, const json_t *target)
{
    json_t *root = root_of(target);
    const json_t *found;
    size_t i;

    json_array_foreach(json_object_get(target, "Vulnerabilities"), i, found)
    {
        add_module(modules, json_member_string(found, "PkgName"), root);
    }
}

/* Grype names the main module of a Go program, but not its version. */
static void add_of_grype(json_t *modules, const json_t *artifact)
{
    const char *name = json_member_string(json_object_get(artifact, "metadata"), "mainModule");
    json_t *module = name != NULL ? json_sprintf("pkg:golang/%s", name) : NULL;

    add_module(modules, json_member_string(artifact, "name"), module);
    json_decref(module);
}

void scan_modules_add(const json_t *report, json_t *details)
{
    json_t *modules = json_object(), *known = json_object(), *entry;
    const char *package;
    size_t i;

    json_array_foreach(json_object_get(report, "Results"), i, entry)
    {
        add_of_trivy(modules, entry);
    }
    json_array_foreach(json_object_get(report, "matches"), i, entry)
    {
        add_of_grype(modules, json_object_get(entry, "artifact"));
    }
    json_object_foreach(modules, package, entry)
    {
        if (json_is_array(entry)) {
            json_object_set(known, package, entry);
        }
    }
    if (json_object_size(known) > 0 &&
        json_dumpb(known, NULL, 0, JSON_COMPACT) <= MODULES_SIZE_MAX) {
        json_object_set(details, "modules", known);
    }
    json_decref(known);
    json_decref(modules);
}
