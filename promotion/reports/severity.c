#include "promotion/reports/severity.h"

#include "promotion/reports/cvss.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

const char *const severity_names[] = {"critical", "high", "medium", "low", "unknown", NULL};

constexpr int SEVERITY_UNREAD = SEVERITIES; /* The rating is not understood. */
constexpr int TEXT_MAX = 300; /* A vector of CVSS 4 with all metrics has less than 200. */

size_t severity_of_score(double score)
{
    return !(score >= 0 && score <= 10) ? SEVERITY_UNKNOWN
           : score >= 9                 ? 0
           : score >= 7                 ? 1
           : score >= 4                 ? 2
                                        : 3;
}

/* Other names for severities, used by distributions, databases and scanners. */
static const struct {
    const char *word;
    size_t severity;
} words[] = {
    {"important", 1},
    {"moderate", 2},
    {"negligible", 3},
    {"unimportant", 3},
    {"minor", 3},
    {"info", 3},
    {"informational", 3},
    {"information", 3},
    {"none", 3},
    {"not yet assigned", SEVERITY_UNKNOWN},
    {"undetermined", SEVERITY_UNKNOWN},
    {"end-of-life", SEVERITY_UNKNOWN},
    {"untriaged", SEVERITY_UNKNOWN},
    {"unassigned", SEVERITY_UNKNOWN},
    {"undefined", SEVERITY_UNKNOWN},
    {"unspecified", SEVERITY_UNKNOWN},
    {"not set", SEVERITY_UNKNOWN},
    {"n/a", SEVERITY_UNKNOWN},
};

static size_t read_text(const char *text)
{
    char *end;
    double score;
    size_t i;

    if (text == NULL || *text == '\0') {
        return SEVERITY_UNKNOWN;
    }
    for (i = 0; severity_names[i] != NULL; i++) {
        if (strcasecmp(text, severity_names[i]) == 0) {
            return i;
        }
    }
    for (i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcasecmp(text, words[i].word) == 0) {
            return words[i].severity;
        }
    }
    if (strnlen(text, TEXT_MAX + 1) > TEXT_MAX) {
        return SEVERITY_UNREAD;
    }
    score = strtod(text, &end);
    return *end == '\0' || cvss_score(text, &score) ? severity_of_score(score) : SEVERITY_UNREAD;
}

/* A rating is an object with a score, or the score alone. */
static size_t read_rating(const json_t *rating)
{
    const json_t *value = json_is_object(rating) ? json_object_get(rating, "score") : rating;

    return json_is_number(value) ? severity_of_score(json_number_value(value))
                                 : read_text(json_string_value(value));
}

size_t severity_of(const char *text)
{
    size_t severity = read_text(text);

    return severity == SEVERITY_UNREAD ? 0 : severity;
}

size_t severity_worst(const json_t *ratings)
{
    size_t worst = SEVERITY_UNKNOWN, i;
    bool is_unread = false;
    const json_t *rating;

    if (!json_is_array(ratings)) {
        worst = read_rating(ratings);
        return worst == SEVERITY_UNREAD ? 0 : worst;
    }
    json_array_foreach(ratings, i, rating)
    {
        size_t severity = read_rating(rating);

        is_unread = is_unread || severity == SEVERITY_UNREAD;
        worst = severity < worst ? severity : worst;
    }
    return worst == SEVERITY_UNKNOWN && is_unread ? 0 : worst;
}

static double score_of_rating(const json_t *rating)
{
    const json_t *value = json_is_object(rating) ? json_object_get(rating, "score") : rating;
    const char *text = json_string_value(value);
    double score;
    char *end;

    if (text == NULL) {
        return json_number_value(value);
    }
    if (json_string_length(value) > TEXT_MAX || strncmp(text, "CVSS:4", 6) == 0) {
        return 0;
    }
    score = strtod(text, &end);
    return *end == '\0' || cvss_score(text, &score) ? score : 0;
}

double severity_score(const json_t *ratings)
{
    double highest = score_of_rating(ratings);
    const json_t *rating;
    size_t i;

    json_array_foreach(ratings, i, rating)
    {
        double score = score_of_rating(rating);

        highest = score > highest ? score : highest;
    }
    return highest;
}
