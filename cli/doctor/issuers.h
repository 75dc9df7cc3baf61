#ifndef CLI_DOCTOR_ISSUERS_H
#define CLI_DOCTOR_ISSUERS_H

struct cli_client;
struct findings;

/* Try each issuer as `caisson issuer test` does, except for its page: that depends on the address
 * by which people reach the registry. */
void issuers_ask(const struct cli_client *client, struct findings *out);

#endif
