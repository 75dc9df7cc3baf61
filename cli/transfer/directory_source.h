#ifndef CLI_TRANSFER_DIRECTORY_SOURCE_H
#define CLI_TRANSFER_DIRECTORY_SOURCE_H

#include "base/error.h"
#include "cli/transfer/source.h"

/* The storage directory of a docker-registry (distribution, and the registries of Harbor and
 * GitLab), whether the registry runs or not. location is its rootdirectory, or a directory on the
 * path to docker/registry/v2. Parameters and errors as of source_open. */
enum error directory_source_open(const struct source_options *given, struct source **out,
                                 struct reason *why);

#endif
