#ifndef CLI_DRILL_PROGRAM_H
#define CLI_DRILL_PROGRAM_H

#include "base/error.h"

#include <stdint.h>
#include <sys/types.h>

/* Runs other programs, without a shell in between. */

struct buffer;

/* Run a program to its end, for at most timeout_ms (then it and its group are killed). Its output
 * goes to stderr. environment: "NAME=value" added to ours, NULL at the end; may be NULL. */
enum error drill_run_program(const char *const *arguments, const char *const *environment,
                             uint64_t timeout_ms, struct reason *why);

/* The same, but its standard output is appended to *output, and with_errors, its standard error as
 * well. That also happens if the program fails. Output beyond the buffer's limit marks the buffer
 * as failed. */
enum error drill_read_program(const char *const *arguments, const char *const *environment,
                              uint64_t timeout_ms, bool with_errors, struct buffer *output,
                              struct reason *why);

/* Start a program and leave it running, in a session of its own, its output appended to a file. */
enum error drill_start_program(const char *const *arguments, const char *output, pid_t *pid,
                               struct reason *why);
/* Returns ERROR_IO, once, if a program of drill_start_program() has ended. why then has the name,
 * and the exit code or the signal. It does not block. */
enum error drill_check_program(pid_t pid, const char *name, struct reason *why);

#endif
