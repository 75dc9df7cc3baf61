#ifndef TESTS_LIB_NESTED_FIXTURE_H
#define TESTS_LIB_NESTED_FIXTURE_H

#include "tests/lib/catalog_fixture.h"

/* Nested indexes. Each manifest has a number, which in decimal is also its content. */

struct digest nested_digest(unsigned number);

/* Push an index of n children, which are given by their numbers. tag may be NULL. */
enum error nested_put(struct catalog_fixture *fixture, const char *repository, unsigned number,
                      const unsigned *children, size_t n, const char *tag);

/* Push the image 0, and the indexes 1 to depth, each of which lists the one before. The last index
 * gets the tag "nested". Returns the first error. */
enum error nested_chain(struct catalog_fixture *fixture, const char *repository, unsigned depth);

/* Push a chain of 8 indexes and the index 9, with the tag "deep", which lists the chain and then
 * the image 0. A cluster below LEVEL_8 can promote it, but no walk sees all of it. */
void nested_beyond_limit(struct catalog_fixture *fixture, const char *repository);

#endif
