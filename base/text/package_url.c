#include "base/text/package_url.h"

#include "base/bytes.h"
#include "base/hex.h"

#include <ctype.h>
#include <stddef.h>
#include <string.h>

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

bool package_url_read(const char *text, struct package_url *out)
{
    size_t size, type, name;

    if (text == NULL || strncmp(text, "pkg:", 4) != 0) {
        return false;
    }
    text += 4 + strspn(text + 4, "/");
    size = strcspn(text, "?#");
    type = strcspn(text, "/");
    if (type == 0 || type >= size || !decode(text, type, out->type, sizeof out->type)) {
        return false;
    }
    for (char *c = out->type; *c != '\0'; c++) {
        *c = (char)tolower((unsigned char)*c);
    }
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

bool package_url_qualifier(const char *text, const char *key, char out[PACKAGE_URL_MAX])
{
    size_t size = strlen(key);

    text = strchr(text, '?');
    while (text != NULL) {
        text++;
        if (strncmp(text, key, size) == 0 && text[size] == '=') {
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
