#include "promotion/reports/scan_gaps.h"

#include "base/json.h"

#include <stdio.h>
#include <string.h>

const char *const scan_gap_names[SCAN_GAP_N + 1] = {
    [SCAN_GAP_UNIDENTIFIED_ARCHIVES] = "unidentified_archives",
    [SCAN_GAP_UNREAD_SYSTEM] = "unread_system",
    [SCAN_GAP_UNSUPPORTED_SYSTEM] = "unsupported_system",
    [SCAN_GAP_END_OF_LIFE] = "end_of_life",
    [SCAN_GAP_UNKNOWN_LAYERS] = "unknown_layers",
    [SCAN_GAP_UNSUPPORTED_LANGUAGE] = "unsupported_language",
    [SCAN_GAP_OLD_WORKER] = "old_worker",
};

static const char *const default_texts[SCAN_GAP_N] = {
    [SCAN_GAP_UNIDENTIFIED_ARCHIVES] = "the scanner could not identify some Java archives",
    [SCAN_GAP_UNREAD_SYSTEM] = "the scanner did not read the packages of the operating system",
    [SCAN_GAP_UNSUPPORTED_SYSTEM] = "the scanner has no advisories for the operating system",
    [SCAN_GAP_END_OF_LIFE] = "the operating system gets no more security updates",
    [SCAN_GAP_UNKNOWN_LAYERS] = "the scanner could not open some layers",
    [SCAN_GAP_UNSUPPORTED_LANGUAGE] = "the scanner could not match the packages of a language",
    [SCAN_GAP_OLD_WORKER] = "a worker of an earlier version did not record what it could not judge",
};

bool scan_gap_parse(struct bytes name, enum scan_gap *out)
{
    for (enum scan_gap gap = 0; gap < SCAN_GAP_N; gap++) {
        if (bytes_equal(name, bytes_of_string(scan_gap_names[gap]))) {
            *out = gap;
            return true;
        }
    }
    return false;
}

/* NULL if the list does not have the gap. */
static const json_t *entry_of(const json_t *list, enum scan_gap gap)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *reason = json_member_string(json_array_get(list, i), "reason");

        if (reason != NULL && strcmp(reason, scan_gap_names[gap]) == 0) {
            return json_array_get(list, i);
        }
    }
    return NULL;
}

unsigned scan_gaps_of(const json_t *details, bool is_of_registry)
{
    const json_t *list = json_object_get(details, "incomplete");
    unsigned gaps = 0;

    if (!json_is_array(list)) {
        return is_of_registry ? SCAN_GAP_BIT(SCAN_GAP_OLD_WORKER) : 0;
    }
    for (enum scan_gap gap = 0; gap < SCAN_GAP_N; gap++) {
        gaps |= entry_of(list, gap) != NULL ? SCAN_GAP_BIT(gap) : 0;
    }
    return gaps;
}

const char *scan_gap_text(const json_t *details, enum scan_gap gap)
{
    const char *text =
        json_member_string(entry_of(json_object_get(details, "incomplete"), gap), "text");

    return text != NULL && *text != '\0' ? text : default_texts[gap];
}

json_t *scan_gaps_json(const json_t *details, bool is_of_registry)
{
    unsigned gaps = scan_gaps_of(details, is_of_registry);
    json_t *list = json_array();

    for (enum scan_gap gap = 0; gap < SCAN_GAP_N; gap++) {
        if ((gaps & SCAN_GAP_BIT(gap)) != 0) {
            scan_gaps_add(list, gap, scan_gap_text(details, gap));
        }
    }
    return list;
}

void scan_gaps_add(json_t *list, enum scan_gap gap, const char *text)
{
    char plain[SCAN_GAP_TEXT_MAX + 1];

    if (entry_of(list, gap) != NULL) {
        return;
    }
    /* The text quotes names from the image, and ends up in terminals and in messages of gates. */
    snprintf(plain, sizeof plain, "%s", text);
    for (char *at = plain; *at != '\0'; at++) {
        if (*at < ' ' || *at > '~') {
            *at = '?';
        }
    }
    json_array_append_new(list,
                          json_pack("{s:s, s:s}", "reason", scan_gap_names[gap], "text", plain));
}

static void add_end_of_life(json_t *list, const char *name, const char *version)
{
    char text[SCAN_GAP_TEXT_MAX + 1];

    snprintf(text, sizeof text,
             "%.40s%s%.40s has reached its end of life, and gets no more security advisories",
             name != NULL ? name : "the operating system", version != NULL ? " " : "",
             version != NULL ? version : "");
    scan_gaps_add(list, SCAN_GAP_END_OF_LIFE, text);
}

void scan_gaps_add_reported(json_t *list, const json_t *report)
{
    const json_t *of_trivy = json_object_get(json_object_get(report, "Metadata"), "OS");
    const json_t *of_grype = json_object_get(report, "distro"), *package, *alert;
    size_t i, k;

    if (json_is_true(json_object_get(of_trivy, "EOSL"))) {
        add_end_of_life(list, json_member_string(of_trivy, "Family"),
                        json_member_string(of_trivy, "Name"));
    }
    json_array_foreach(json_object_get(report, "alertsByPackage"), i, package)
    {
        json_array_foreach(json_object_get(package, "alerts"), k, alert)
        {
            if (bytes_equal_string(json_member_bytes(alert, "type"), "distro-eol")) {
                add_end_of_life(list, json_member_string(of_grype, "name"),
                                json_member_string(of_grype, "version"));
            }
        }
    }
}
