/* How many seeds a slow property test runs. */

#ifndef TESTS_LIB_SEEDS_H
#define TESTS_LIB_SEEDS_H

/* The release build runs all n seeds. With the address sanitizer a seed takes several times as
 * long, and further seeds seldom enter new code, so that build runs the first third. */
#ifdef __SANITIZE_ADDRESS__
#define SEEDS_OF(n) (((n) + 2u) / 3u)
#else
#define SEEDS_OF(n) (n)
#endif

#endif
