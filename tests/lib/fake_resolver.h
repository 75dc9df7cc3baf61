#ifndef TESTS_LIB_FAKE_RESOLVER_H
#define TESTS_LIB_FAKE_RESOLVER_H

#include "base/memory.h"
#include "tests/lib/test.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Replaces the system's resolver in the whole test: every name leads to the addresses of the test.
 * A program's own definitions come before those of the C library. */

/* Set the IPv4 addresses of all names; "": none. */
void fake_names_lead_to(const char *first, const char *second);

/* While true, lookups block. */
void fake_set_hanging(bool hangs);

/* The number of lookups so far. */
unsigned fake_times_asked(void);

#endif
