#ifndef PROMOTION_POLICY_STAGE_SOURCES_H
#define PROMOTION_POLICY_STAGE_SOURCES_H

#include "promotion/policy/pipeline.h"

/* The order of a pipeline's stages. The sources of a stage are the stages in its "from", which is a
 * name or a list of names. Images are copied from the first source, but must be in all of them
 * (promotion/evaluation/source_check.h). So use stage->from to find an image's repository, and
 * these functions to find out which stages come before or after a stage. */

/* Returns the sources from 0 on, and NULL after the last. */
const struct stage *stage_source_at(const struct stage *stage, size_t i);
/* Lists each direct or indirect source once, and returns their number. */
size_t stage_list_earlier(const struct stage *stage, const struct stage *out[STAGES_MAX]);
/* Returns true if `earlier` is a direct or indirect source of the stage. */
bool stage_comes_after(const struct stage *stage, const struct stage *earlier);
/* Returns the number of promotions on the longest path from the stage to a final stage. */
unsigned stage_steps_to_end(const struct pipeline *pipeline, const struct stage *stage);
/* Returns true if the stage is not a source of any stage. */
bool stage_is_final(const struct pipeline *pipeline, const struct stage *stage);

/* Adds "also_from", the names of the sources after the first, to the JSON view of a stage that has
 * several. */
void stage_add_also_from(const struct stage *stage, json_t *view);

/* What a stage's "write" and "from" mean if they are omitted. A stage without either follows the
 * one before it, and is promotion-only; the first one is open. A stage that states "open" or
 * "remote" has only the sources that it names. node/serve/page/gates.js has the same rule.
 *
 * stages: the list in a pipeline's document, which need not be valid. i: the stage's index in it.
 * The results are borrowed from the document, or static. */

/* NULL if "write" is no string. */
const char *stage_document_write(const json_t *stages, size_t i);
/* A name or a list of names, or NULL if the stage has no source. */
const json_t *stage_document_sources(const json_t *stages, size_t i);
/* The name of the first source, or NULL if there is none. */
const char *stage_document_from(const json_t *stages, size_t i);

#endif
