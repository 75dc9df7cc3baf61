#ifndef NODE_API_LINT_H
#define NODE_API_LINT_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Warnings about valid settings that probably do not say what their author meant. Dry runs and
 * `caisson config lint` share them. Settings are in the words of the API. */

struct exchange;
struct pattern_scope;
struct worker;

/* Parses a pipeline, and appends sentences to warnings. ERROR_INVALID. */
enum error lint_pipeline(const json_t *document, json_t *warnings, struct reason *why);
/* Appends the sentences of lint_pipeline(), and those about unknown people if the scope has a
 * catalog. An invalid pipeline has none. */
void lint_pipeline_in(const struct pattern_scope *scope, const json_t *document, json_t *warnings);
/* ERROR_INVALID if a cluster would refuse the pipeline as a new one. It is apart from
 * lint_pipeline(), because a cluster accepts the same faults in a pipeline that has them already.
 */
enum error lint_new_pipeline(const json_t *document, struct reason *why);
/* Appends the sentences about a setting, each with its kind and name. kind is a list of
 * form_kinds[]; other kinds and invalid settings have no warnings. Only a scope with a
 * catalog can tell whether users and groups exist. */
void lint_setting(const struct pattern_scope *scope, const char *kind, struct bytes name,
                  const json_t *setting, json_t *warnings);
/* Would this node refuse to connect to the upstream? False if only a DNS lookup can tell. */
bool lint_upstream_is_barred(struct worker *worker, const char *upstream, struct reason *why);
/* In a dry run, adds those sentences to the answer, and those that depend on this node's settings.
 */
void lint_for_dry_run(struct exchange *exchange, const struct pattern_scope *scope,
                      const char *kind, struct bytes name, const json_t *setting);

#endif
