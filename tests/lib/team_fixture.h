#ifndef TESTS_LIB_TEAM_FIXTURE_H
#define TESTS_LIB_TEAM_FIXTURE_H

#include "store/catalog/config/owners.h"
#include "tests/lib/promotion_fixture.h"

/* Changes of settings, written as short lines. Lists have '+' between their items, and '-' is an
 * empty word. Grants are like "pull:dev/web", with a '!' before a deny rule.
 *
 *   group NAME GRANTS MEMBERS           map NAME           (to a group of the directory "corp")
 *   robot NAME GRANTS                   rotate NAME        regrant NAME GRANTS  (of a robot)
 *   user NAME GRANTS PERSON             key USER LIMITS
 *   webhook NAME PATTERNS secret|url    resend NAME
 *   retention NAME PATTERNS STAGE|all   exception NAME PATTERN DAYS
 *   pipeline NAME VOTERS JSON JSON      quota PATTERN      scanner NAME DATABASE
 *   delete KIND NAME                    own KIND NAME      (no command)
 *
 * A last word "@PATTERN" states the setting's owner. Lines with ';' between them are a bundle. A
 * pipeline has the stages dev and prod, for the repositories directly in dev/NAME and prod/NAME.
 * Its first JSON is added to the stage prod, and its second to the document; both use single
 * quotes. */

/* The command for these lines. It is delegated unless the actor is "root". "ann@key" is ann with
 * the key from her line "key". The caller releases the result. */
struct buffer team_command(struct catalog_fixture *fixture, const char *actor, const char *lines);
enum error team_apply(struct catalog_fixture *fixture, const char *actor, const char *lines);
/* Apply the lines as "root". They must succeed. */
[[gnu::format(printf, 2, 3)]]
void team_prepare(struct catalog_fixture *fixture, const char *format, ...);

/* Decide about the first change that waits in the pipeline. ERROR_NOT_FOUND: there is none. */
enum error team_vote(struct catalog_fixture *fixture, const char *voter, const char *pipeline,
                     bool is_approval);

#endif
