#include "cli/finding_labels.h"

#include "base/text/package_url.h"
#include "cli/answers.h"

#include <strings.h>

/* A member of a row, and what tells the row from others that have the same text there. Both
 * functions return a new string; NULL: the row has nothing to tell it by. */
struct label {
    const char *member;
    json_t *(*group)(const json_t *row);
    json_t *(*text)(const json_t *row);
};

static json_t *package_group(const json_t *row)
{
    return json_sprintf("%s %s", cli_text(row, "digest"), cli_text(row, "package"));
}

static json_t *package_text(const json_t *row)
{
    struct package_url url;

    return package_url_read_normal(cli_text(row, "purl"), &url)
               ? json_sprintf("pkg:%s/%s", url.type, url.name)
               : NULL;
}

static json_t *advisory_group(const json_t *row)
{
    return json_sprintf("%s %s %s\n%s", cli_text(row, "digest"), cli_text(row, "vulnerability"),
                        cli_text(row, "package"), cli_text(row, "version"));
}

static json_t *advisory_text(const json_t *row)
{
    const json_t *aliases = json_object_get(row, "aliases");

    for (size_t i = 0; i < json_array_size(aliases); i++) {
        const char *alias = json_string_value(json_array_get(aliases, i));

        if (alias != NULL && strncasecmp(alias, "CVE-", 4) == 0) {
            return json_sprintf("%s (%s)", cli_text(row, "vulnerability"), alias);
        }
    }
    return NULL;
}

static void label_rows(json_t *rows, const struct label *label)
{
    json_t *groups = json_object(); /* The text of its rows; true: they have several. */
    json_t *row;
    size_t i;

    for (int pass = 0; pass < 2; pass++) {
        json_array_foreach(rows, i, row)
        {
            json_t *group = label->group(row), *text = label->text(row);
            const char *key = json_string_value(group);
            const json_t *known = json_object_get(groups, key);

            if (text != NULL && pass == 0) {
                json_object_set(groups, key,
                                known == NULL || json_equal(known, text) ? text : json_true());
            } else if (text != NULL && json_is_true(known)) {
                json_object_set(row, label->member, text);
            }
            json_decref(group);
            json_decref(text);
        }
    }
    json_decref(groups);
}

json_t *cli_findings_labeled(const json_t *findings)
{
    json_t *rows = json_array();

    for (size_t i = 0; i < json_array_size(findings); i++) {
        json_array_append_new(rows, json_copy(json_array_get(findings, i)));
    }
    label_rows(rows, &(struct label){"package", package_group, package_text});
    label_rows(rows, &(struct label){"vulnerability", advisory_group, advisory_text});
    return rows;
}
