#include "promotion/evidence/scan_text.h"

#include "base/json.h"
#include "base/json_span.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/json_text.h"
#include "promotion/evidence/refusal.h"

/* For the text, the parser's copy of its longest string, and the tree. In bytes. */
constexpr size_t MEMORY_MAX = 300 * 1024 * 1024;

/* A reader that starts to use one of these members must remove it here. The parent is the member
 * whose value is the object, or a list of such objects. A worker knows its tool, and lists what to
 * keep (scan_trim.c). Here the tool is not known yet, so only what no tool's reader uses can go. */
static const struct unused {
    const char *parent, *const *members;
} unused[] = {
    /* Trivy. */
    {"Vulnerabilities",
     (const char *const[]){"References", "PkgID", "Status", "DataSource", "Layer", "CweIDs",
                           "Fingerprint", "PublishedDate", "LastModifiedDate", NULL}},
    {"Packages", (const char *const[]){"InstalledFiles", "DependsOn", "Licenses", "Layer",
                                       "Locations", "Maintainer", "Digest", NULL}},
    {"PkgIdentifier", (const char *const[]){"UID", NULL}},
    /* Grype. */
    {"matches", (const char *const[]){"matchDetails", NULL}},
    {"vulnerability",
     (const char *const[]){"urls", "namespace", "epss", "cwes", "knownExploited", "risk", NULL}},
    {"relatedVulnerabilities",
     (const char *const[]){"urls", "namespace", "epss", "cwes", "knownExploited", "dataSource",
                           "severity", NULL}},
    {"cvss", (const char *const[]){"vendorMetadata", "source", "type", NULL}},
    {"metrics", (const char *const[]){"exploitabilityScore", "impactScore", NULL}},
    {"advisories", (const char *const[]){"link", NULL}},
    {"fix", (const char *const[]){"available", NULL}},
    {"artifact", (const char *const[]){"id", "type", "cpes", "upstreams", "licenses", "language",
                                       "metadataType", NULL}},
    {"locations", (const char *const[]){"layerID", "accessPath", "annotations", NULL}},
    {"metadata", (const char *const[]){"files", "goBuildSettings", NULL}},
};

/* name: without its quotes. Returns NULL if all members are kept. */
static const char *const *unused_in(struct bytes name)
{
    for (size_t i = 0; i < sizeof unused / sizeof unused[0]; i++) {
        if (bytes_equal_string(name, unused[i].parent)) {
            return unused[i].members;
        }
    }
    return NULL;
}

static bool is_among(struct bytes name, const char *const *names)
{
    while (names != NULL && *names != NULL && !bytes_equal_string(name, *names)) {
        names++;
    }
    return names != NULL && *names != NULL;
}

struct shortening {
    struct bytes text;
    struct buffer *out;
    size_t depth;
    const char *const *unused[JSON_DEPTH_MAX + 1]; /* In the open objects and lists. */
    const char *const *next;                       /* In the one that opens next. */
};

/* The position after the value at i. */
static size_t value_end(struct bytes text, size_t i)
{
    if (text.data[i] == '"') {
        return json_text_string_end(text, i);
    }
    if (text.data[i] == '[' || text.data[i] == '{') {
        i = json_text_list_end(text, i);
        return i + (i < text.size);
    }
    do {
        i++;
    } while (i < text.size && text.data[i] > ' ' && strchr(",]}\"", text.data[i]) == NULL);
    return i;
}

/* Leave out the member whose value is at i, and one comma. Returns the next position. */
static size_t skip_member(struct shortening *state, size_t i)
{
    i = json_text_skip_space(state->text, value_end(state->text, i));
    if (i < state->text.size && state->text.data[i] == ',') {
        return i + 1;
    }
    state->out->size -= bytes_ends_with(buffer_view(state->out), BYTES_LITERAL(","));
    return i;
}

/* Returns the next position, like take_sign(). */
static size_t take_string(struct shortening *state, size_t i)
{
    size_t end = json_text_string_end(state->text, i), value = json_text_value_of(state->text, end);

    if (value < state->text.size) {
        struct bytes name = bytes_slice(state->text, i + 1, end - i - 2);

        if (is_among(name, state->unused[state->depth])) {
            return skip_member(state, value);
        }
        state->next = unused_in(name);
    }
    buffer_append(state->out, bytes_slice(state->text, i, end - i));
    return end;
}

/* Too deep a text is copied from there on, for the parser to refuse. */
static size_t take_sign(struct shortening *state, size_t i)
{
    uint8_t c = state->text.data[i];
    size_t end = i + 1;

    if ((c == '{' || c == '[') && state->depth == JSON_DEPTH_MAX) {
        end = state->text.size;
    } else if (c == '{' || c == '[') {
        state->unused[++state->depth] = state->next;
    } else if ((c == '}' || c == ']') && state->depth > 0) {
        state->next = state->unused[--state->depth];
    } else if (c != ',' && c != ':') {
        /* A space stays after a number or a word, so that two do not become one. */
        end = value_end(state->text, i);
        end += json_text_skip_space(state->text, end) > end;
    }
    buffer_append(state->out, bytes_slice(state->text, i, end - i));
    return end;
}

void scan_text_shorten(struct bytes text, struct buffer *out)
{
    struct shortening state = {.text = text, .out = out};
    size_t i = 0;

    while ((i = json_text_skip_space(text, i)) < text.size) {
        i = text.data[i] == '"' ? take_string(&state, i) : take_sign(&state, i);
    }
}

enum error scan_text_parse(struct bytes text, json_t **out, struct refusal *refusal)
{
    *out = NULL;
    if (2 * text.size + json_tree_size(text) > MEMORY_MAX) {
        return evidence_refuse(refusal, "EVIDENCE_TOO_LARGE",
                               "the report has so many values that reading it would take more than "
                               "%zu MiB of memory",
                               MEMORY_MAX >> 20);
    }
    if (json_parse_foreign(text, EVIDENCE_REPORT_MAX, SIZE_MAX, out, &refusal->why) != OK) {
        refusal->code = "PAYLOAD_INVALID";
        reason_prefix(&refusal->why, "the statement");
        return ERROR_DENIED;
    }
    return OK;
}
