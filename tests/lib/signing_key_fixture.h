#ifndef TESTS_LIB_SIGNING_KEY_FIXTURE_H
#define TESTS_LIB_SIGNING_KEY_FIXTURE_H

#include "node/http/handler/cluster_key.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/signing_key.h"
#include "tests/lib/promotion_fixture.h"

/* Applies a command with a new signing key, whose private half goes to private_key. */
static inline enum error fixture_signing_key(struct catalog_fixture *fixture, key_encoder encode,
                                             uint8_t private_key[SIGNATURE_KEY_SIZE])
{
    uint8_t public_key[SIGNATURE_KEY_SIZE];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    signature_make_key(private_key, public_key);
    encode(&command, &id, text_of("admin"), bytes_of(private_key, SIGNATURE_KEY_SIZE),
           bytes_of(public_key, sizeof public_key));
    return fixture_apply(fixture, &command);
}

static inline enum error fixture_forget_signing_keys(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_signing_key_forget(&command, &id, text_of("admin"));
    return fixture_apply(fixture, &command);
}

#endif
