#include "node/api/lists/chart_version.h"

#include "base/json.h"
#include "base/text/version.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"

#define VERSION_ANNOTATION "org.opencontainers.image.version"

json_t *chart_version_of_tag(struct bytes tag)
{
    char text[TAG_MAX_SIZE + 1] = "";

    for (size_t i = 0; i < tag.size; i++) {
        text[i] = tag.data[i] == '_' ? '+' : (char)tag.data[i];
    }
    return json_stringn(text, tag.size);
}

/* A tag such as 1.2, 4711 or 2026.1.15 may also be a moving tag, a build number or a date on a
 * chart with another version, which Helm would then take for the newest. A full version needs only
 * the chart's numbers, because a promotion may release 1.2.3-rc.1 as 1.2.3. */
bool chart_version_is_own(struct bytes tag, const struct version *version, const json_t *notes)
{
    const json_t *own = json_object_get(notes, VERSION_ANNOTATION);
    json_t *tagged = chart_version_of_tag(tag);
    bool is_same = own == NULL || json_equal(own, tagged);
    struct bytes text = json_member_bytes(notes, VERSION_ANNOTATION);
    ptrdiff_t build = bytes_find(text, '+');
    struct version of_chart;

    json_decref(tagged);
    text = build < 0 ? text : bytes_slice(text, 0, (size_t)build);
    return is_same || (version->n == 3 && version_parse_chart(text, &of_chart) &&
                       version_compare_numbers(version, &of_chart) == 0);
}

bool chart_version_read(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                        const struct digest *digest, struct version *out)
{
    struct manifest_record manifest;
    json_t *notes;
    bool is_own;

    if (!version_parse_chart(tag, out) ||
        catalog_manifest(txn, repository, digest, &manifest) != OK ||
        !bytes_equal_string(manifest.artifact_type, ARTIFACT_CHART)) {
        return false;
    }
    notes = json_loadb((const char *)manifest.annotations.data, manifest.annotations.size, 0, NULL);
    is_own = chart_version_is_own(tag, out, notes);
    json_decref(notes);
    return is_own;
}

json_t *chart_version_json(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest)
{
    constexpr unsigned TAGS_MAX = 50;
    struct version version;
    struct bytes tag;
    unsigned n = 0;

    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        if (n++ == TAGS_MAX) {
            break;
        }
        if (chart_version_read(txn, repository, tag, digest, &version)) {
            return chart_version_of_tag(tag);
        }
    }
    return NULL;
}
