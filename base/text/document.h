#ifndef BASE_TEXT_DOCUMENT_H
#define BASE_TEXT_DOCUMENT_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Strict reading of the JSON that Caisson defines: pipelines, settings and bodies of requests.
 * Unknown members and wrong types are refused with their place ("stage prod, gate soak"), since a
 * setting that is not understood must not seem to guard anything. All functions answer
 * ERROR_INVALID with a sentence, and leave the result unchanged if the member is absent.
 *
 * apply() uses them, so what they accept changes only with a feature level. */

constexpr int DOCUMENT_NAMES_MAX = 64;

/* Refuse members of object that are in neither list (each ends with NULL; others may be NULL). */
enum error document_check_members(const json_t *object, const char *place,
                                  const char *const *allowed, const char *const *others,
                                  struct reason *why);
/* Read a duration. ERROR_NOT_FOUND (no sentence) if it is absent. */
enum error document_duration(const json_t *object, const char *place, const char *key, uint64_t *ms,
                             struct reason *why);
/* The same under a set of enum duration_rule. Where zero is allowed, it needs no quotes. */
enum error document_duration_as(const json_t *object, const char *place, const char *key,
                                unsigned rules, uint64_t *ms, struct reason *why);
/* Read true or false. */
enum error document_bool(const json_t *object, const char *place, const char *key, bool *value,
                         struct reason *why);
/* Read a whole number from min to max. */
enum error document_number(const json_t *object, const char *place, const char *key, uint64_t min,
                           uint64_t max, uint64_t *value, struct reason *why);
/* Read a string that is not empty. Borrowed from object. */
enum error document_string(const json_t *object, const char *place, const char *key,
                           const char **value, struct reason *why);
/* Read one of the names of a list that ends with NULL; *choice becomes its index. */
enum error document_choice(const json_t *object, const char *place, const char *key,
                           const char *const *names, size_t *choice, struct reason *why);
/* Check for a list of 1 to DOCUMENT_NAMES_MAX distinct strings. what: a noun for them, such as
 * "user names". */
enum error document_names(const json_t *list, const char *place, const char *what,
                          struct reason *why);
/* Read a member with such a list, borrowed from object; *list is NULL if it is absent. */
enum error document_list(const json_t *object, const char *place, const char *key, const char *what,
                         const json_t **list, struct reason *why);

/* --- members for which null means the same as absent, as in what a GET shows --- */

/* Read a string, which may be empty. Borrowed from object. */
enum error document_text(const json_t *object, const char *place, const char *key,
                         struct bytes *out, struct reason *why);
/* Read an integer from least to most. */
enum error document_int(const json_t *object, const char *place, const char *key, int64_t least,
                        int64_t most, int64_t *out, struct reason *why);
/* The same for an integer that counts units of time, for which a duration may stand. */
enum error document_time_count(const json_t *object, const char *place, const char *key,
                               uint64_t unit_ms, int64_t least, int64_t most, int64_t *out,
                               struct reason *why);
/* Read an amount of data from least on: an integer, or a text such as "500GB". */
enum error document_size(const json_t *object, const char *place, const char *key, int64_t least,
                         int64_t *out, struct reason *why);

#endif
