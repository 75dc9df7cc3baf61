#include "promotion/evidence/migrations/former_packages.h"

#include "base/assert.h"
#include "base/text/package_url.h"
#include "promotion/reports/scan_match.h"

#include <stdio.h>

static void add_package(json_t *packages, const char *text)
{
    char name[2 * PACKAGE_URL_MAX], arch[PACKAGE_URL_MAX];
    struct package_url url;
    json_t *versions;

    CHECK(package_url_read(text, &url));
    snprintf(name, sizeof name, "%s", url.name);
    if (package_url_arch(text, arch)) {
        snprintf(name, sizeof name, "%s?%s", url.name, arch);
    }
    versions = json_object_get(packages, name);
    if (versions == NULL) {
        versions = json_array();
        json_object_set_new(packages, name, versions);
    } else if (json_array_size(versions) == 0) {
        return; /* All versions are in already. */
    }
    if (url.version[0] == '\0') {
        json_array_clear(versions);
    } else {
        json_array_append_new(versions, json_string(scan_bare_version(url.version)));
    }
}

static void move_packages(json_t *statement, const char *key, const json_t *purls, json_t *packages)
{
    const json_t *numbers = json_object_get(statement, key);

    for (size_t i = 0; i < json_array_size(numbers); i++) {
        size_t number = (size_t)json_integer_value(json_array_get(numbers, i));

        add_package(packages, json_string_value(json_array_get(purls, number)));
    }
    json_object_del(statement, key);
}

void former_packages_write(json_t *vex)
{
    json_t *everywhere = json_array(), *in_modules = json_array(), *statement;
    const json_t *purls = json_object_get(vex, "purls");
    size_t i;

    json_array_foreach(json_object_get(vex, "statements"), i, statement)
    {
        json_t *packages = json_object();

        move_packages(statement, "packages", purls, packages);
        move_packages(statement, "products", purls, packages);
        if (json_object_size(packages) > 0) {
            json_object_set(statement, "packages", packages);
        }
        json_decref(packages);
        json_array_append(json_object_get(statement, "module") != NULL ? in_modules : everywhere,
                          statement);
    }
    json_object_del(vex, "purls");
    json_object_set_new(vex, "statements", everywhere);
    if (json_array_size(in_modules) > 0) {
        json_object_set(vex, "inModules", in_modules);
    }
    json_decref(in_modules);
}
