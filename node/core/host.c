#include "node/core/host.h"

#include "base/bytes.h"
#include "base/error.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <string.h>
#include <strings.h>

constexpr int NAME_MOST = 253; /* Maximum length of a DNS name. */

static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

/* Read the text after the host: nothing, ":" or ":5000". */
static bool read_port(struct bytes text, unsigned *out)
{
    uint64_t port = 0;

    *out = 0;
    if (text.size == 0) {
        return true;
    }
    if (text.data[0] != ':') {
        return false;
    }
    if (text.size > 1 &&
        (bytes_to_uint(bytes_slice(text, 1, text.size), &port) != OK || port > 65535)) {
        return false;
    }
    *out = (unsigned)port;
    return true;
}

/* "::1", between brackets. */
static bool read_address(struct bytes text, uint8_t out[16])
{
    char copy[INET6_ADDRSTRLEN];

    if (text.size >= sizeof copy || bytes_find(text, '\0') >= 0) {
        return false;
    }
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    return inet_pton(AF_INET6, copy, out) == 1;
}

/* Read a name, or an IPv4 address in any form that resolvers accept: "127.1" is never a name. */
static bool read_name(struct bytes text, struct host *out)
{
    char copy[NAME_MOST + 1];
    struct in_addr address;
    size_t i;

    if (text.size > 0 && text.data[text.size - 1] == '.') {
        text.size--;
    }
    if (text.size == 0 || text.size > NAME_MOST || text.data[text.size - 1] == '.') {
        return false;
    }
    for (i = 0; i < text.size; i++) {
        if (!isalnum(text.data[i]) && bytes_find(BYTES_LITERAL("-._"), text.data[i]) < 0) {
            return false;
        }
    }
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    if (inet_aton(copy, &address) != 0) {
        memcpy(out->address, mapped, sizeof mapped);
        memcpy(out->address + sizeof mapped, &address, 4);
    } else {
        out->name = text;
    }
    return true;
}

bool host_read(struct bytes text, struct host *out)
{
    bool has_brackets = text.size > 0 && text.data[0] == '[';
    ptrdiff_t end = bytes_find(text, has_brackets ? ']' : ':');
    size_t size = end < 0 ? text.size : (size_t)end;

    *out = (struct host){.name = BYTES_NONE};
    if (has_brackets) {
        return end > 0 && read_address(bytes_slice(text, 1, size - 1), out->address) &&
               read_port(bytes_slice(text, size + 1, text.size), &out->port);
    }
    return read_name(bytes_slice(text, 0, size), out) &&
           read_port(bytes_slice(text, size, text.size), &out->port);
}

bool host_is_address(const struct host *host)
{
    return host->name.size == 0;
}

static bool ends_with(struct bytes name, const char *end)
{
    size_t size = strlen(end);

    return name.size >= size &&
           strncasecmp((const char *)name.data + name.size - size, end, size) == 0;
}

bool host_name_is_loopback(struct bytes name)
{
    return ends_with(name, ".localhost") ||
           (name.size == strlen("localhost") && ends_with(name, "localhost"));
}

bool host_is_loopback(const struct host *host)
{
    static const uint8_t one[16] = {[15] = 1};

    if (!host_is_address(host)) {
        return host_name_is_loopback(host->name);
    }
    return memcmp(host->address, one, sizeof one) == 0 ||
           (memcmp(host->address, mapped, sizeof mapped) == 0 && host->address[12] == 127);
}

bool host_is_same_name(const struct host *host, struct bytes name)
{
    return name.size > 0 && host->name.size == name.size &&
           strncasecmp((const char *)host->name.data, (const char *)name.data, name.size) == 0;
}

/* Remove the next word from a line; empty at its end. */
static struct bytes next_word(struct bytes *line)
{
    struct bytes word;
    size_t i = 0;

    while (i < line->size && isspace(line->data[i])) {
        i++;
    }
    *line = bytes_slice(*line, i, line->size);
    for (i = 0; i < line->size && !isspace(line->data[i]) && line->data[i] != '#'; i++) {
    }
    word = bytes_slice(*line, 0, i);
    *line = bytes_slice(*line, i, line->size);
    return word;
}

bool host_is_listed(const struct host *host, struct bytes hosts)
{
    while (hosts.size > 0) {
        ptrdiff_t end = bytes_find(hosts, '\n');
        struct bytes line = bytes_slice(hosts, 0, end < 0 ? hosts.size : (size_t)end);
        struct bytes word = next_word(&line); /* Skip the address. */

        while (word.size > 0) {
            word = next_word(&line);
            if (host_is_same_name(host, word)) {
                return true;
            }
        }
        hosts = end < 0 ? BYTES_NONE : bytes_slice(hosts, (size_t)end + 1, hosts.size);
    }
    return false;
}

static bool is_same(const struct host *a, const struct host *b)
{
    bool is_same_host = host_is_address(a) && host_is_address(b)
                            ? memcmp(a->address, b->address, sizeof a->address) == 0
                            : host_is_same_name(a, b->name);

    return is_same_host && a->port == b->port;
}

bool host_has_origin(struct bytes host, struct bytes origin)
{
    static const struct {
        const char *text;
        unsigned port;
    } schemes[] = {{"http://", 80}, {"https://", 443}};
    struct host ours, theirs;
    size_t i;

    for (i = 0; i < sizeof schemes / sizeof schemes[0]; i++) {
        size_t size = strlen(schemes[i].text);

        if (origin.size <= size ||
            strncasecmp((const char *)origin.data, schemes[i].text, size) != 0) {
            continue;
        }
        if (!host_read(host, &ours) ||
            !host_read(bytes_slice(origin, size, origin.size), &theirs)) {
            return false;
        }
        ours.port = ours.port == 0 ? schemes[i].port : ours.port;
        theirs.port = theirs.port == 0 ? schemes[i].port : theirs.port;
        return is_same(&ours, &theirs);
    }
    return false;
}
