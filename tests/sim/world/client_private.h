#ifndef TESTS_SIM_WORLD_CLIENT_PRIVATE_H
#define TESTS_SIM_WORLD_CLIENT_PRIVATE_H

#include "base/bytes.h"
#include "base/error.h"
#include "tests/sim/world/client.h"

/* Between client.c (what each client does next), client_attempt.c (its questions to hosts),
 * client_commands.c and client_admin.c. */

constexpr unsigned ADMIN = CLIENTS_MAX;
#define ACTOR    bytes_of_string("ci")
#define APPROVER bytes_of_string("alice")

struct catalog_txn;

struct clients *clients_of(void);
struct operation *operation_begin(unsigned client, enum operation_kind kind);
/* Ask a host; again when there is no answer, until operation_end(). */
void operation_send(struct operation *operation);
void operation_end(struct operation *operation, enum outcome_kind outcome, enum error error);
/* Encode the command once; every attempt says the same. False: the host shows nothing to approve.
 */
bool operation_build(struct operation *operation, struct host *host);
/* Encode a push of the operation's value. */
void operation_build_put(struct operation *operation, struct catalog_txn *txn,
                         const char *repository);
void clients_set_up_next(void);

/* Begin a command of the administrator, who must not be busy. It is repeated until it is done. */
void admin_begin(void (*build_command)(struct operation *operation), uint64_t argument);

#endif
