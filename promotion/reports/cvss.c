#include "promotion/reports/cvss.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

/* The weight of each value of a metric, as the specifications list them. */
struct weight {
    char value;
    double weight;
};

constexpr int VALUES_MAX = 4;

struct metric {
    const char *name;
    struct weight weights[VALUES_MAX];
};

/* The value of a metric in the vector, such as 'N' for "AV" in "AV:N/AC:L"; '\0' if it is
 * missing. */
static char value_of(const char *vector, const char *name)
{
    size_t size = strlen(name);

    while (vector != NULL) {
        if (strncmp(vector, name, size) == 0 && vector[size] == ':' && vector[size + 1] != '\0' &&
            (vector[size + 2] == '/' || vector[size + 2] == '\0')) {
            return vector[size + 1];
        }
        vector = strchr(vector, '/');
        vector = vector != NULL ? vector + 1 : NULL;
    }
    return '\0';
}

/* Look up the weights of the vector's values. Returns false if one is missing. */
static bool read_weights(const char *vector, const struct metric *metrics, size_t n, double *out)
{
    for (size_t i = 0; i < n; i++) {
        char value = value_of(vector, metrics[i].name);
        size_t k = 0;

        while (k < VALUES_MAX && metrics[i].weights[k].value != value) {
            k++;
        }
        if (value == '\0' || k == VALUES_MAX) {
            return false;
        }
        out[i] = metrics[i].weights[k].weight;
    }
    return true;
}

static double impact_of(const double *parts)
{
    return 1 - (1 - parts[0]) * (1 - parts[1]) * (1 - parts[2]);
}

/* Version 3.1, appendix A: round up to one decimal, free of the errors of binary fractions. */
static double round_up(double score)
{
    long units = (long)(score * 100000 + 0.5), tenths = units / 10000 + 1;

    return units % 10000 == 0 ? (double)units / 100000 : (double)tenths / 10;
}

/* The impact if other components than the vulnerable one are affected. */
static double changed_impact(double impact)
{
    double power = 1;

    for (int i = 0; i < 15; i++) {
        power *= impact - 0.02;
    }
    return 7.52 * (impact - 0.029) - 3.25 * power;
}

static bool score_3(const char *vector, double *score)
{
    static const struct metric metrics[] = {
        {"AV", {{'N', 0.85}, {'A', 0.62}, {'L', 0.55}, {'P', 0.2}}},
        {"AC", {{'L', 0.77}, {'H', 0.44}}},
        {"UI", {{'N', 0.85}, {'R', 0.62}}},
        {"C", {{'H', 0.56}, {'L', 0.22}, {'N', 0}}},
        {"I", {{'H', 0.56}, {'L', 0.22}, {'N', 0}}},
        {"A", {{'H', 0.56}, {'L', 0.22}, {'N', 0}}},
    };
    static const struct metric privileges[] = {
        {"PR", {{'N', 0.85}, {'L', 0.62}, {'H', 0.27}}},
        {"PR", {{'N', 0.85}, {'L', 0.68}, {'H', 0.5}}}, /* The scope changes. */
    };
    char scope = value_of(vector, "S");
    bool is_changed = scope == 'C';
    double weights[6], privilege, impact, base;

    if ((scope != 'U' && scope != 'C') || !read_weights(vector, metrics, 6, weights) ||
        !read_weights(vector, &privileges[is_changed], 1, &privilege)) {
        return false;
    }
    impact = impact_of(weights + 3);
    base = 8.22 * weights[0] * weights[1] * weights[2] * privilege;
    impact = is_changed ? changed_impact(impact) : 6.42 * impact;
    base = (base + impact) * (is_changed ? 1.08 : 1);
    *score = impact <= 0 ? 0 : round_up(base < 10 ? base : 10);
    return true;
}

static bool score_2(const char *vector, double *score)
{
    static const struct metric metrics[] = {
        {"AV", {{'N', 1}, {'A', 0.646}, {'L', 0.395}}},
        {"AC", {{'L', 0.71}, {'M', 0.61}, {'H', 0.35}}},
        {"Au", {{'N', 0.704}, {'S', 0.56}, {'M', 0.45}}},
        {"C", {{'C', 0.66}, {'P', 0.275}, {'N', 0}}},
        {"I", {{'C', 0.66}, {'P', 0.275}, {'N', 0}}},
        {"A", {{'C', 0.66}, {'P', 0.275}, {'N', 0}}},
    };
    double weights[6], impact, base;

    if (!read_weights(vector, metrics, 6, weights)) {
        return false;
    }
    impact = 10.41 * impact_of(weights + 3);
    base = 0.6 * impact + 0.4 * 20 * weights[0] * weights[1] * weights[2] - 1.5;
    *score = impact <= 0 ? 0 : (double)(long)(base * 1.176 * 10 + 0.5) / 10;
    return true;
}

/* The worse of the impacts on the vulnerable system and on subsequent ones. */
static char worst_impact(const char *vector, const char *vulnerable, const char *subsequent)
{
    char one = value_of(vector, vulnerable), other = value_of(vector, subsequent);

    return one == 'H' || other == 'H' ? 'H' : one == 'L' || other == 'L' ? 'L' : one;
}

static bool score_4(const char *vector, double *score)
{
    char access = value_of(vector, "AV"), interaction = value_of(vector, "UI"), text[64];
    bool is_changed = false;

    for (const char *const *name = (const char *const[]){"SC", "SI", "SA", NULL}; *name != NULL;
         name++) {
        is_changed = is_changed || value_of(vector, *name) == 'H' || value_of(vector, *name) == 'L';
    }
    if (interaction == '\0') {
        return false;
    }
    snprintf(text, sizeof text, "AV:%c/AC:L/PR:%c/UI:%c/S:%c/C:%c/I:%c/A:%c",
             access == 'P' ? 'L' : access, value_of(vector, "PR"), interaction == 'N' ? 'N' : 'R',
             is_changed ? 'C' : 'U', worst_impact(vector, "VC", "SC"),
             worst_impact(vector, "VI", "SI"), worst_impact(vector, "VA", "SA"));
    return score_3(text, score);
}

bool cvss_score(const char *vector, double *score)
{
    if (strncmp(vector, "CVSS:", 5) != 0) {
        return score_2(vector, score);
    }
    return strncmp(vector + 5, "4.", 2) == 0
               ? score_4(vector, score)
               : strncmp(vector + 5, "3.", 2) == 0 && score_3(vector, score);
}
