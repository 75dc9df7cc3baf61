#include "node/core/network.h"

#include "base/error.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

/* The address as 16 bytes; false: an unknown address family. */
static bool address_bytes(const struct sockaddr *address, uint8_t out[16])
{
    if (address->sa_family == AF_INET) {
        struct sockaddr_in four;

        memcpy(&four, address, sizeof four);
        memcpy(out, mapped, sizeof mapped);
        memcpy(out + 12, &four.sin_addr, 4);
        return true;
    }
    if (address->sa_family == AF_INET6) {
        struct sockaddr_in6 six;

        memcpy(&six, address, sizeof six);
        memcpy(out, &six.sin6_addr, 16);
        return true;
    }
    return false;
}

static bool has_prefix(const uint8_t address[16], const uint8_t network[16], unsigned prefix)
{
    unsigned whole = prefix / 8, rest = prefix % 8;

    return memcmp(address, network, whole) == 0 &&
           (rest == 0 || (address[whole] ^ network[whole]) >> (8 - rest) == 0);
}

enum error network_parse(const char *text, struct network *out, struct reason *why)
{
    const char *slash = strchr(text, '/');
    size_t size = slash != NULL ? (size_t)(slash - text) : strlen(text);
    char address[INET6_ADDRSTRLEN] = "", *end = NULL;
    unsigned long prefix, most;
    bool is_four;

    if (size < sizeof address) {
        snprintf(address, sizeof address, "%.*s", (int)size, text);
    }
    memcpy(out->bytes, mapped, sizeof mapped);
    is_four = inet_pton(AF_INET, address, out->bytes + 12) == 1;
    most = is_four ? 32 : 128;
    if (!is_four && inet_pton(AF_INET6, address, out->bytes) != 1) {
        return fail(why, ERROR_INVALID,
                    "'%.64s' is not a valid network, such as 10.1.0.0/16 or fd00::/8", text);
    }
    prefix = slash != NULL ? strtoul(slash + 1, &end, 10) : most;
    if (prefix > most || (slash != NULL && (slash[1] < '0' || slash[1] > '9' || *end != '\0'))) {
        return fail(why, ERROR_INVALID, "'%.64s': the prefix length must be from 0 to %lu", text,
                    most);
    }
    out->prefix = (unsigned)prefix + (is_four ? 96 : 0);
    return OK;
}

bool network_has_bytes(const struct network *network, const uint8_t address[16])
{
    return has_prefix(address, network->bytes, network->prefix);
}

bool network_has(const struct network *network, const struct sockaddr *address)
{
    uint8_t bytes[16];

    return address_bytes(address, bytes) && network_has_bytes(network, bytes);
}

static bool four_is_public(const uint8_t address[4])
{
    /* RFC 6890 and later assignments. */
    static const struct {
        uint8_t bytes[4];
        unsigned prefix;
    } reserved[] = {{{}, 8},
                    {{10}, 8},
                    {{100, 64}, 10},
                    {{127}, 8},
                    {{169, 254}, 16},
                    {{172, 16}, 12},
                    {{192, 0, 0}, 24},
                    {{192, 0, 2}, 24},
                    {{192, 88, 99}, 24},
                    {{192, 168}, 16},
                    {{198, 18}, 15},
                    {{198, 51, 100}, 24},
                    {{203, 0, 113}, 24},
                    {{224}, 3}}; /* Multicast and reserved addresses. */
    uint8_t wide[16] = {}, network[16] = {};
    size_t i;

    memcpy(wide, address, 4);
    for (i = 0; i < sizeof reserved / sizeof reserved[0]; i++) {
        memcpy(network, reserved[i].bytes, 4);
        if (has_prefix(wide, network, reserved[i].prefix)) {
            return false;
        }
    }
    return true;
}

bool address_is_public(const struct sockaddr *address)
{
    /* Exceptions within 2000::/3, the only assigned part: documentation, and tunnels that lead to
     * any IPv4 address. */
    static const struct {
        uint8_t bytes[16];
        unsigned prefix;
    } reserved[] = {{{0x20, 0x01}, 23}, {{0x20, 0x01, 0x0d, 0xb8}, 32}, {{0x20, 0x02}, 16}};
    static const uint8_t global[16] = {0x20};
    uint8_t bytes[16];
    size_t i;

    if (!address_bytes(address, bytes)) {
        return false;
    }
    if (memcmp(bytes, mapped, sizeof mapped) == 0) {
        return four_is_public(bytes + 12);
    }
    for (i = 0; i < sizeof reserved / sizeof reserved[0]; i++) {
        if (has_prefix(bytes, reserved[i].bytes, reserved[i].prefix)) {
            return false;
        }
    }
    return has_prefix(bytes, global, 3);
}

bool address_is_link_local(const struct sockaddr *address)
{
    static const uint8_t four[16] = {[10] = 0xff, [11] = 0xff, [12] = 169, [13] = 254};
    static const uint8_t six[16] = {0xfe, 0x80};
    uint8_t bytes[16];

    return address_bytes(address, bytes) &&
           (has_prefix(bytes, four, 112) || has_prefix(bytes, six, 10));
}

static uint16_t port_of(const struct sockaddr *address)
{
    struct sockaddr_in four;

    memcpy(&four, address, sizeof four); /* At the same offset in both structs. */
    return four.sin_port;
}

bool address_is_same(const struct sockaddr *a, const struct sockaddr *b)
{
    uint8_t x[16], y[16];

    return address_bytes(a, x) && address_bytes(b, y) && memcmp(x, y, sizeof x) == 0 &&
           port_of(a) == port_of(b);
}
