#include "tests/lib/member_trial.h"

static bool trial_is_taken(const json_t *document, struct reason *why)
{
    struct pipeline *pipeline = NULL;
    struct buffer text;
    enum error error;

    buffer_init(&text, (size_t)PIPELINE_SIZE_MAX);
    json_write(&text, document);
    *why = (struct reason){""};
    error = pipeline_parse(buffer_view(&text), BYTES_NONE, &pipeline, why);
    buffer_release(&text);
    if (error == OK) {
        pipeline_release(pipeline);
    }
    return error == OK;
}

static bool trial_is_in(const char *name, const char *const *list)
{
    for (; *list != NULL; list++) {
        if (strcmp(name, *list) == 0) {
            return true;
        }
    }
    return false;
}

struct trial {
    json_t *document;
    unsigned n;
};

/* Some take a text or a list of texts. */
static bool trial_fits(const json_t *value, const json_t *other)
{
    bool is_text = json_is_string(value) || json_is_array(value);

    return json_typeof(value) == json_typeof(other) ||
           (is_text && (json_is_string(other) || json_is_array(other))) ||
           (json_is_boolean(value) && json_is_boolean(other));
}

static void trial_types(struct trial *trial, json_t *object, const char *name)
{
    static const char *const free_types[] = {"value", "by", NULL}; /* "by" is a note. */
    static const char *const sizes[] = {"maxImage", "maxLayer", NULL};
    json_t *others[] = {json_null(),  json_true(),   json_integer(5),
                        json_array(), json_object(), json_string("x")};
    json_t *value = json_incref(json_object_get(object, name));
    struct reason why;

    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        if (!trial_fits(value, others[i]) && !trial_is_in(name, free_types)) {
            bool is_bytes = json_is_integer(others[i]) && trial_is_in(name, sizes);

            json_object_set(object, name, others[i]);
            if (trial_is_taken(trial->document, &why) != is_bytes) {
                fail_msg("%s of type %d is %s", name, (int)json_typeof(others[i]),
                         is_bytes ? "refused" : "taken");
            }
            trial->n++;
        }
        json_decref(others[i]);
    }
    json_object_set_new(object, name, value);
}

static void trial_unknown(struct trial *trial, json_t *object, const char *name)
{
    char unknown[64], wanted[96];
    struct reason why;

    snprintf(unknown, sizeof unknown, "%sq", name);
    snprintf(wanted, sizeof wanted, "did you mean %s?", name);
    json_object_set(object, unknown, json_object_get(object, name));
    if (trial_is_taken(trial->document, &why) || strstr(why.text, wanted) == NULL) {
        fail_msg("%s: %s", unknown, why.text);
    }
    json_object_del(object, unknown);
}

static void trial_members(struct trial *trial, json_t *value, const char *name)
{
    static const char *const free_names[] = {"groups", "keys",        "identities",  "roots",
                                             "logs",   "require",     "timestamps",  "deny",
                                             "max",    "annotations", "x509Subject", NULL};
    const char *names[32];
    json_t *item;
    const char *key;
    size_t n = 0, i;

    json_array_foreach(value, i, item)
    {
        trial_members(trial, item, "");
    }
    json_object_foreach(value, key, item)
    {
        assert_true(n < sizeof names / sizeof names[0]);
        names[n++] = key;
    }
    for (i = 0; i < n; i++) {
        trial_types(trial, value, names[i]);
        if (!trial_is_in(name, free_names)) {
            trial_unknown(trial, value, names[i]);
        }
        trial_members(trial, json_object_get(value, names[i]), names[i]);
    }
}

unsigned member_trial(const char *text)
{
    struct trial trial = {.n = 0};
    struct reason why;

    if (json_parse(bytes_of_string(text), PIPELINE_SIZE_MAX, &trial.document, &why) != OK ||
        !trial_is_taken(trial.document, &why)) {
        fail_msg("%s", why.text);
    }
    trial_members(&trial, trial.document, "");
    json_decref(trial.document);
    return trial.n;
}
