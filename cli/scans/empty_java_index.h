#ifndef CLI_SCANS_EMPTY_JAVA_INDEX_H
#define CLI_SCANS_EMPTY_JAVA_INDEX_H

#include <stdint.h>

/* Trivy asks its Java index about every archive that does not name itself. If that question fails,
 * it drops the archive with all libraries inside it. So a scanner without an index gets one that
 * answers, and knows nothing. */

constexpr int EMPTY_JAVA_INDEX_SIZE = 512;

/* Write the bytes of that file. */
void empty_java_index(uint8_t out[EMPTY_JAVA_INDEX_SIZE]);

#endif
