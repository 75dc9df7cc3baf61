/* Tokens of an issuer checked per second on one core, beside OpenSSL's verification of the same
 * signature with a key that is ready, by turns.
 *
 *   bench_node_tokens KEYS TOKEN PEM SECONDS    files; PEM: the token's public key, RSA */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/json.h"
#include "node/access/issuers/jwk.h"
#include "node/access/issuers/jwt.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>

constexpr uint64_t TURN_NS = 200000000;

static struct bytes read_file(const char *path, char *text, size_t size)
{
    FILE *file = fopen(path, "re");
    size_t n;

    CHECK(file != NULL);
    n = fread(text, 1, size, file);
    (void)fclose(file);
    while (n > 0 && text[n - 1] <= ' ') {
        n--;
    }
    return bytes_of(text, n);
}

/* All that a login with the token does, but for reading the catalog. */
static void check(struct jwk_cache *cache, struct bytes token)
{
    const struct jwt_purpose purpose = {.audience = "caisson", .now_s = clock_wall_ms() / 1000};
    struct jwk_ready *key;
    struct reason why;
    struct jwt jwt;

    CHECK(jwt_read(token, &jwt, &why) == OK);
    key = jwk_cache_find(cache, jwt.key_id);
    CHECK(key != NULL &&
          jwk_verifies(key, jwt.algorithm, jwt.message, buffer_view(&jwt.signature)));
    CHECK(jwt_check(jwt.claims, &purpose, &why) == OK);
    jwk_release(key);
    jwt_release(&jwt);
}

/* With the key of the token, as after the first login. */
static struct jwk_cache *make_cache(struct bytes keys, struct bytes id)
{
    struct jwk_cache *cache = jwk_cache_open();
    json_t *set = NULL;
    struct jwk_ready *key;
    struct reason why;

    CHECK(jwk_set_read(keys, &set, &why) == OK);
    key = jwk_open(jwk_set_find(set, id));
    CHECK(key != NULL);
    jwk_cache_keep(cache, id, key);
    jwk_release(key);
    json_decref(set);
    return cache;
}

static void verify(EVP_PKEY *key, const struct jwt *jwt)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();

    CHECK(context != NULL &&
          EVP_DigestVerifyInit_ex(context, NULL, "sha256", NULL, NULL, key, NULL) == 1 &&
          EVP_DigestVerify(context, jwt->signature.data, jwt->signature.size, jwt->message.data,
                           jwt->message.size) == 1);
    EVP_MD_CTX_free(context);
}

int main(int argc, char **argv)
{
    static char texts[2][64 * 1024];
    uint64_t until_ns, begun_ns, spent_ns[2] = {}, n[2] = {};
    struct bytes keys, token;
    struct jwk_cache *cache;
    struct reason why;
    struct jwt jwt;
    EVP_PKEY *key;
    FILE *pem;

    if (argc != 5) {
        (void)fprintf(stderr, "bench_node_tokens KEYS TOKEN PEM SECONDS\n");
        return 64;
    }
    keys = read_file(argv[1], texts[0], sizeof texts[0]);
    token = read_file(argv[2], texts[1], sizeof texts[1]);
    pem = fopen(argv[3], "re");
    CHECK(pem != NULL);
    key = PEM_read_PUBKEY(pem, NULL, NULL, NULL);
    (void)fclose(pem);
    CHECK(key != NULL && jwt_read(token, &jwt, &why) == OK);
    cache = make_cache(keys, jwt.key_id);
    until_ns = clock_monotonic_ns() + (uint64_t)(strtod(argv[4], NULL) * 1e9);
    for (unsigned turn = 0; clock_monotonic_ns() < until_ns; turn = 1 - turn) {
        begun_ns = clock_monotonic_ns();
        while (clock_monotonic_ns() < begun_ns + TURN_NS) {
            if (turn == 0) {
                check(cache, token);
            } else {
                verify(key, &jwt);
            }
            n[turn]++;
        }
        spent_ns[turn] += clock_monotonic_ns() - begun_ns;
    }
    printf("%.0f %.0f\n", (double)n[0] * 1e9 / (double)spent_ns[0],
           (double)n[1] * 1e9 / (double)spent_ns[1]);
    jwk_cache_close(cache);
    jwt_release(&jwt);
    EVP_PKEY_free(key);
    return 0;
}
