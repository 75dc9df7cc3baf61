#include "promotion/evidence/payload.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/json_text.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/sbom.h"

static enum error parse(struct bytes text, size_t n, const char *what, json_t **out,
                        struct refusal *refusal)
{
    if (json_parse_foreign(text, EVIDENCE_ENVELOPE_MAX, n, out, &refusal->why) != OK) {
        refusal->code = "PAYLOAD_INVALID";
        reason_prefix(&refusal->why, "%s", what);
        return ERROR_DENIED;
    }
    return OK;
}

enum error evidence_json(struct bytes text, const char *what, json_t **out, struct refusal *refusal)
{
    return parse(text, EVIDENCE_VALUES_MAX, what, out, refusal);
}

enum error evidence_small_json(struct bytes text, const char *what, json_t **out,
                               struct refusal *refusal)
{
    return parse(text, JSON_TOKENS_MAX, what, out, refusal);
}

enum error evidence_envelope_json(struct bytes text, const char *what, json_t **out,
                                  struct refusal *refusal)
{
    return parse(text, text.size > EVIDENCE_BLOB_MAX ? JSON_TOKENS_MAX : EVIDENCE_VALUES_MAX, what,
                 out, refusal);
}

enum error evidence_base64(const json_t *text, const char *what, enum base64_form form,
                           struct buffer *out, struct refusal *refusal)
{
    return payload_decode(json_bytes(text), what, form, out, refusal);
}

enum error payload_decode(struct bytes text, const char *what, enum base64_form form,
                          struct buffer *out, struct refusal *refusal)
{
    enum error error = text.size == 0 ? ERROR_INVALID : base64_decode(text, form, out);

    if (error == ERROR_TOO_LARGE) {
        return evidence_refuse(refusal, "EVIDENCE_TOO_LARGE", "%s is over the limit of %zu bytes",
                               what, out->limit);
    }
    return error == OK ? OK
                       : evidence_refuse(refusal, "PAYLOAD_INVALID",
                                         "%s must be text in strict base64", what);
}

/* --- skipping lists --------------------------------------------------------------------------- */

/* Overwrite the text from start up to, but not including, end with spaces. */
static void blank(struct bytes text, size_t start, size_t end)
{
    memset((uint8_t *)(uintptr_t)text.data + start, ' ', end - start);
}

static bool has_text(struct bytes text, const char *part)
{
    return memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* Is this CycloneDX component a file that says nothing about packages or licences? An escape could
 * spell the name of any member. */
static bool is_plain_file(struct bytes component)
{
    static const char *const signs[] = {"\"purl\"", "\"version\"", "\"licenses\"", "\"components\"",
                                        "\\u00"};
    bool is_file = false;
    size_t i = 1;

    while (i < component.size && !is_file) {
        uint8_t c = component.data[i];
        size_t end = c == '"'               ? json_text_string_end(component, i)
                     : c == '[' || c == '{' ? json_text_list_end(component, i)
                                            : i + 1;

        is_file =
            bytes_equal_string(bytes_slice(component, i, end - i), "\"type\"") &&
            bytes_starts_with(bytes_slice(component, json_text_value_of(component, end), SIZE_MAX),
                              BYTES_LITERAL("\"file\""));
        i = end;
    }
    for (size_t k = 0; k < sizeof signs / sizeof signs[0] && is_file; k++) {
        is_file = !has_text(component, signs[k]);
    }
    return is_file;
}

/* Remove the plain files from the list of components at i. The first only loses its name, which
 * tells the reader that names are missing. */
static void remove_files(struct bytes text, size_t i)
{
    static const char nameless[] = "{\"type\":\"file\"}"; /* No plain file is shorter. */
    size_t comma = 0; /* The one after the last component that stays; 0: none. */
    bool is_first = true;

    for (i = json_text_skip_space(text, i + 1); i < text.size && text.data[i] == '{';) {
        size_t end = json_text_list_end(text, i), next = json_text_skip_space(text, end + 1);
        bool has_next;

        if (next >= text.size) {
            break;
        }
        has_next = text.data[next] == ',';
        if (!is_plain_file(bytes_slice(text, i, end + 1 - i))) {
            comma = next;
        } else if (is_first) {
            blank(text, i, end + 1);
            memcpy((uint8_t *)(uintptr_t)text.data + i, nameless, sizeof nameless - 1);
            is_first = false;
            comma = next;
        } else {
            blank(text, i, has_next ? next + 1 : next);
            if (!has_next) {
                blank(text, comma, comma + 1);
            }
        }
        i = has_next ? json_text_skip_space(text, next + 1) : text.size;
    }
}

/* As json_parse_foreign() counts them. */
static size_t count_values(struct bytes text)
{
    size_t n = 0;

    for (size_t i = 0; i < text.size;) {
        uint8_t c = text.data[i];

        n += c == '{' || c == '[' || c == ',' || c == ':';
        i = c == '"' ? json_text_string_end(text, i) : i + 1;
    }
    return n;
}

/* In CycloneDX, the files of an image are components, like its packages. */
static void skip_files(struct bytes text)
{
    size_t i = 0, end, value;

    while (i < text.size) {
        if (text.data[i] != '"') {
            i++;
            continue;
        }
        end = json_text_string_end(text, i);
        value = json_text_value_of(text, end);
        if (bytes_equal_string(bytes_slice(text, i, end - i), "\"components\"") &&
            value < text.size && text.data[value] == '[') {
            remove_files(text, value);
            /* Nested lists stay, since reading each again would take quadratic time. */
            end = json_text_list_end(text, value);
        }
        i = end;
    }
}

void payload_skip_lists(struct bytes text)
{
    static const char *const names[] = {"\"files\"", "\"relationships\"", "\"snippets\"",
                                        "\"hasFiles\"", "\"dependencies\""};
    size_t i = 0, end, value, k;

    while (i < text.size) {
        if (text.data[i] != '"') {
            i++;
            continue;
        }
        end = json_text_string_end(text, i);
        value = json_text_value_of(text, end);
        for (k = 0; k < sizeof names / sizeof names[0] &&
                    !bytes_equal_string(bytes_slice(text, i, end - i), names[k]);
             k++) {
        }
        i = end;
        if (k < sizeof names / sizeof names[0] && value < text.size && text.data[value] == '[') {
            i = json_text_list_end(text, value);
            blank(text, value + 1, i < text.size ? i : value + 1);
        }
    }
    /* They stay while they fit, so that a gate can deny a file by its name. */
    if (count_values(text) > EVIDENCE_VALUES_MAX) {
        skip_files(text);
    }
}

struct bytes payload_predicate_type(struct bytes statement)
{
    size_t i = 0, end, value, depth = 0;

    while (i < statement.size) {
        uint8_t c = statement.data[i];

        if (c != '"') {
            depth += c == '{' || c == '[';
            depth -= depth > 0 && (c == '}' || c == ']');
            i++;
            continue;
        }
        end = json_text_string_end(statement, i);
        if (depth == 1 &&
            bytes_equal_string(bytes_slice(statement, i, end - i), "\"predicateType\"")) {
            value = json_text_value_of(statement, end);
            end = json_text_string_end(statement, value);
            return end >= value + 2 && statement.data[value] == '"'
                       ? bytes_slice(statement, value + 1, end - value - 2)
                       : BYTES_NONE;
        }
        i = end;
    }
    return BYTES_NONE;
}

void payload_set_claim(struct bytes type, struct evidence_claim *out)
{
    *out = (struct evidence_claim){.is_known = false};
    if (type.size == 0 || type.size > EVIDENCE_CLAIM_MAX) {
        return;
    }
    for (size_t i = 0; i < type.size; i++) {
        if (type.data[i] < ' ' || type.data[i] > '~' || type.data[i] == '\\') {
            return;
        }
    }
    memcpy(out->type, type.data, type.size);
    out->is_known = true;
}

bool payload_is_sbom(struct bytes statement)
{
    return sbom_is_type(payload_predicate_type(statement));
}
