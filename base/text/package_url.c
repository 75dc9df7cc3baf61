#include "base/text/package_url.h"

#include "base/bytes.h"
#include "base/hex.h"
#include "base/nearest.h"

#include <ctype.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { LOWER_NAMESPACE = 1, LOWER_NAME = 2, LOWER_VERSION = 4, LOWER_BOTH = 3 };

/* The types for which the specification has rules. Tools write Go's standard library without the
 * namespace that it demands, so that type is not among them. */
static const struct type {
    const char *name;
    enum package_namespace namespace;
    unsigned lower; /* The parts that are not case sensitive. */
} types[] = {
    {"alpm", NAMESPACE_REQUIRED, LOWER_BOTH},
    {"apk", NAMESPACE_REQUIRED, LOWER_BOTH},
    {"bitbucket", NAMESPACE_REQUIRED, LOWER_BOTH},
    {"bitnami", NAMESPACE_PROHIBITED, LOWER_NAME},
    {"brew", NAMESPACE_OPTIONAL, LOWER_BOTH},
    {"cargo", NAMESPACE_PROHIBITED},
    {"cocoapods", NAMESPACE_PROHIBITED},
    {"composer", NAMESPACE_REQUIRED, LOWER_BOTH},
    {"conda", NAMESPACE_PROHIBITED},
    {"cran", NAMESPACE_PROHIBITED},
    {"deb", NAMESPACE_REQUIRED, LOWER_BOTH},
    {"gem", NAMESPACE_PROHIBITED},
    {"github", NAMESPACE_REQUIRED, LOWER_BOTH},
    {"hackage", NAMESPACE_PROHIBITED},
    {"hex", NAMESPACE_OPTIONAL, LOWER_BOTH},
    {"huggingface", NAMESPACE_REQUIRED, LOWER_VERSION},
    {"julia", NAMESPACE_PROHIBITED},
    {"luarocks", NAMESPACE_OPTIONAL, LOWER_BOTH},
    {"maven", NAMESPACE_REQUIRED},
    {"nuget", NAMESPACE_PROHIBITED},
    {"oci", NAMESPACE_PROHIBITED, LOWER_NAME | LOWER_VERSION},
    {"opam", NAMESPACE_PROHIBITED},
    {"otp", NAMESPACE_PROHIBITED, LOWER_NAME},
    {"pub", NAMESPACE_PROHIBITED, LOWER_NAME},
    {"pypi", NAMESPACE_PROHIBITED, LOWER_NAME | LOWER_VERSION},
    {"qpkg", NAMESPACE_REQUIRED, LOWER_NAMESPACE},
    {"rpm", NAMESPACE_REQUIRED, LOWER_NAMESPACE},
    {"swift", NAMESPACE_REQUIRED},
    {"vscode-extension", NAMESPACE_REQUIRED, LOWER_BOTH | LOWER_VERSION},
    {"yocto", NAMESPACE_OPTIONAL, LOWER_NAMESPACE},
};

static struct type type_of(const char *name)
{
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (strcmp(types[i].name, name) == 0) {
            return types[i];
        }
    }
    return (struct type){name, NAMESPACE_OPTIONAL};
}

enum package_namespace package_url_namespace(const char *type)
{
    return type_of(type).namespace;
}

bool package_url_is_of_system(const char *type)
{
    return name_is_listed(type, (const char *const[]){"alpm", "apk", "deb", "rpm", NULL});
}

static void to_lower(char *text, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        text[i] = (char)tolower((unsigned char)text[i]);
    }
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Decode n characters; false if they do not fit, or hold a NUL. Only ASCII is decoded: other bytes
 * might not be valid UTF-8. */
static bool decode(const char *text, size_t n, char *out, size_t size)
{
    size_t used = 0;

    for (size_t i = 0; i < n; i++) {
        char digits[2] = {};
        uint8_t byte = 0;

        if (text[i] == '%' && i + 2 < n) {
            digits[0] = (char)tolower((unsigned char)text[i + 1]);
            digits[1] = (char)tolower((unsigned char)text[i + 2]);
        }
        if (digits[0] != 0 && hex_parse(bytes_of(digits, 2), &byte, 1) && byte < 0x80) {
            i += 2;
        } else {
            byte = (uint8_t)text[i];
        }
        if (byte == 0 || used + 1 >= size) {
            return false;
        }
        out[used++] = (char)byte;
    }
    out[used] = '\0';
    return true;
}

bool package_url_decode(const char *text, char out[PACKAGE_URL_MAX])
{
    return decode(text, strlen(text), out, PACKAGE_URL_MAX);
}

/* text: what follows "pkg:". */
static bool read_parts(const char *text, struct package_url *out)
{
    size_t size, type, name;

    text += strspn(text, "/");
    size = strcspn(text, "?#");
    type = strcspn(text, "/");
    if (type == 0 || type >= size || !decode(text, type, out->type, sizeof out->type)) {
        return false;
    }
    to_lower(out->type, strlen(out->type));
    text += type + 1;
    size -= type + 1;
    /* The version follows the last "@": a scope starts with one, which some tools do not encode. */
    for (name = size; name > 0 && text[name - 1] != '@'; name--) {
    }
    name = name > 1 && text[name - 2] != '/' ? name - 1 : size;
    return name > 0 && decode(text, name, out->name, sizeof out->name) &&
           decode(text + name + (name < size), size - name - (name < size), out->version,
                  sizeof out->version);
}

bool package_url_read(const char *text, struct package_url *out)
{
    return text != NULL && strncmp(text, "pkg:", 4) == 0 && read_parts(text + 4, out);
}

bool package_url_qualifier(const char *text, const char *key, char out[PACKAGE_URL_MAX])
{
    size_t size = strlen(key);

    text = strchr(text, '?');
    while (text != NULL) {
        text++;
        if (strncasecmp(text, key, size) == 0 && text[size] == '=') {
            text += size + 1;
            return decode(text, strcspn(text, "&#"), out, PACKAGE_URL_MAX);
        }
        text = strchr(text, '&');
    }
    return false;
}

bool package_url_arch(const char *text, char out[PACKAGE_URL_MAX])
{
    return package_url_qualifier(text, "arch", out) && strcmp(out, "all") != 0 &&
           strcmp(out, "noarch") != 0;
}

/* --- normalizing ------------------------------------------------------------------------------ */

/* Replace each run of these characters by one of the first of them. */
static void squeeze(char *text, const char *characters)
{
    char *out = text;

    while (*text != '\0') {
        size_t n = strspn(text, characters);

        *out++ = n > 0 ? characters[0] : *text;
        text += n > 0 ? n : 1;
    }
    *out = '\0';
}

static void drop_empty_segments(char *name)
{
    size_t size;

    squeeze(name, "/");
    if (name[0] == '/') {
        memmove(name, name + 1, strlen(name));
    }
    size = strlen(name);
    if (size > 0 && name[size - 1] == '/') {
        name[size - 1] = '\0';
    }
}

void package_url_normalize_name(const char *type, char *name)
{
    unsigned lower = type_of(type).lower;
    char *own;

    drop_empty_segments(name);
    own = strrchr(name, '/') != NULL ? strrchr(name, '/') + 1 : name;
    to_lower(name, (lower & LOWER_NAMESPACE) != 0 ? (size_t)(own - name) : 0);
    to_lower(own, (lower & LOWER_NAME) != 0 ? strlen(own) : 0);
    if (strcmp(type, "pypi") == 0) {
        squeeze(own, "-_.");
    }
    for (char *c = own; strcmp(type, "pub") == 0 && *c != '\0'; c++) {
        *c = isalnum((unsigned char)*c) || *c == '*' || (*c & 0x80) != 0 ? *c : '_';
    }
}

bool package_url_read_normal(const char *text, struct package_url *out)
{
    if (text == NULL || strncasecmp(text, "pkg:", 4) != 0 || !read_parts(text + 4, out)) {
        return false;
    }
    package_url_normalize_name(out->type, out->name);
    if ((type_of(out->type).lower & LOWER_VERSION) != 0) {
        to_lower(out->version, strlen(out->version));
    }
    return out->name[0] != '\0';
}

/* --- writing ---------------------------------------------------------------------------------- */

/* Returns the new end of the text. */
static char *encode(char *out, const char *text, const char *reserved)
{
    for (; *text != '\0'; text++) {
        if ((unsigned char)*text <= ' ' || strchr(reserved, *text) != NULL) {
            out += snprintf(out, sizeof "%20", "%%%02X", (unsigned char)*text);
        } else {
            *out++ = *text;
        }
    }
    *out = '\0';
    return out;
}

void package_url_write(const struct package_url *url, char out[PACKAGE_URL_TEXT_MAX])
{
    out = encode(stpcpy(out, "pkg:"), url->type, "%@?#/");
    out = encode(stpcpy(out, "/"), url->name, "%@?#");
    if (url->version[0] != '\0') {
        (void)encode(stpcpy(out, "@"), url->version, "%@?#");
    }
}
