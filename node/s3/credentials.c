#include "node/s3/credentials.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/controls.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/files/operator_file.h"
#include "node/core/secret_program.h"
#include "node/s3/keys.h"
#include "node/s3/roles.h"
#include "node/s3/s3.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The life of keys that name no end. Each request takes its keys from the last copy of a file; the
 * earlier keys only bridge the moment in which the file is rewritten. */
constexpr uint64_t FILE_LIFE_MS = 5000;
constexpr uint64_t LIFE_MS = 20 * 60 * 1000;
/* A program or service is asked at most this often; and while the old keys last, or the bucket
 * refuses all, this often. */
constexpr uint64_t SOON_MS = 1000;
constexpr uint64_t LATER_MS = 10000;
constexpr int PLACE_MAX = 512;
/* The pause between two reads of the file. */
constexpr int FILE_AGAIN_MS = 1000;

struct s3_credentials {
    const struct s3_options *options;
    void (*ready_cb)(void *data);
    void *data;
    struct s3_role *role;           /* NULL: none is configured. */
    struct secret_program *program; /* NULL: none is running. */
    /* Without a role, the file is read again and again, and requests use its last copy. */
    uv_timer_t file_timer;
    struct file_read file_read;
    struct file_copy file;
    bool has_file;
    struct sign_keys keys;
    char file_place[PLACE_MAX]; /* The ENDPOINT/BUCKET for which they were read from a file. */
    uint64_t end_ms, renew_ms, doubt_ms; /* Monotonic. doubt_ms: no doubt counts before. */
    bool do_end; /* end_ms is the source's word, not only when we stop using them. */
    bool is_renewing, is_doubted;
    bool awaits_file; /* The renewal is a read of the file. */
    bool is_file_new; /* That read has ended, and no request has used it yet. */
    enum error error; /* The result of the last renewal. */
    struct reason why;
};

/* The node keeps using `instance` credentials even after they expire, because S3 may still accept
 * them while the metadata service is down. */
static bool outlast_their_end(const struct s3_credentials *credentials)
{
    return strcmp(credentials->options->role, "instance") == 0 && credentials->keys.id[0] != '\0';
}

static void note_failure(struct s3_credentials *credentials, enum error error,
                         const struct reason *why)
{
    uint64_t now = clock_monotonic_ms();
    bool is_news = credentials->error == OK;
    bool do_last = now + LATER_MS < credentials->end_ms || outlast_their_end(credentials);

    credentials->error = error;
    credentials->why = *why;
    credentials->renew_ms = now + (do_last ? LATER_MS : SOON_MS);
    if (credentials->role != NULL) {
        reason_prefix(&credentials->why, "bucket_role %s", credentials->options->role);
    } else {
        reason_prefix(&credentials->why, "bucket_credentials");
    }
    controls_hide(credentials->why.text);
    if (is_news) {
        LOG_WARN("the credentials for the bucket cannot be renewed: %s", credentials->why.text);
    }
}

static void note_success(struct s3_credentials *credentials)
{
    if (credentials->error != OK) {
        LOG_INFO("the credentials for the bucket are renewed again");
    }
    credentials->error = OK;
    credentials->why.text[0] = '\0';
}

static void renewed_cb(void *data, enum error error, const struct s3_keys *keys,
                       const struct reason *why)
{
    struct s3_credentials *credentials = data;
    uint64_t now = clock_monotonic_ms(), wall_ms = clock_wall_ms();
    struct reason late;

    if (error != OK) {
        note_failure(credentials, error, why);
    } else if (keys->end_wall_ms != 0 && keys->end_wall_ms <= wall_ms) {
        if (now >= credentials->end_ms) { /* See outlast_their_end(). */
            credentials->keys = keys->keys;
        }
        note_failure(
            credentials,
            fail(&late, ERROR_DENIED,
                 "the credentials that it returns have expired, or this node's clock is wrong"),
            &late);
    } else {
        uint64_t life_ms = keys->end_wall_ms != 0 ? keys->end_wall_ms - wall_ms : LIFE_MS;

        note_success(credentials);
        credentials->keys = keys->keys;
        credentials->do_end = keys->end_wall_ms != 0;
        credentials->end_ms = now + life_ms;
        credentials->renew_ms = now + (life_ms / 2 > SOON_MS ? life_ms / 2 : SOON_MS);
    }
    credentials->is_renewing = credentials->is_doubted = false;
    credentials->ready_cb(credentials->data);
}

static void program_cb(void *data, enum error error, struct bytes text,
                       const struct reason *failure)
{
    struct s3_credentials *credentials = data;
    struct reason why = *failure;
    struct s3_keys keys = {};

    credentials->program = NULL;
    if (error == OK) {
        error = s3_keys_of_json(text, &keys, &why);
    }
    renewed_cb(credentials, error, &keys, &why);
    memory_wipe(&keys, sizeof keys);
}

static void file_cb(struct file_read *read, struct file_copy *copy);

static void read_file_cb(uv_timer_t *timer)
{
    struct s3_credentials *credentials = timer->data;
    const struct operator_file file = {.kind = FILE_SECRET_OR_PROGRAM,
                                       .name = credentials->options->credentials,
                                       .limit = S3_KEYS_TEXT_MAX};

    if (credentials->file_read.request == NULL) {
        file_read_start(timer->loop, &credentials->file_read, &file, file_cb);
    }
}

static void await_file(struct s3_credentials *credentials)
{
    credentials->is_renewing = credentials->awaits_file = true;
    read_file_cb(&credentials->file_timer);
}

static void file_cb(struct file_read *read, struct file_copy *copy)
{
    struct s3_credentials *credentials = container_of(read, struct s3_credentials, file_read);

    /* While the file hangs, the keys in its last copy stay in use, as long as they work. */
    if (copy->error != ERROR_TIMEOUT || credentials->awaits_file || credentials->file.is_program) {
        copy->is_program |= copy->error == ERROR_TIMEOUT && credentials->file.is_program;
        file_copy_move(copy, &credentials->file);
        credentials->has_file = true;
    }
    CHECK(uv_timer_start(&credentials->file_timer, read_file_cb, FILE_AGAIN_MS, 0) == 0);
    credentials->is_file_new = credentials->awaits_file;
    if (credentials->awaits_file) {
        credentials->is_renewing = credentials->awaits_file = false;
        credentials->ready_cb(credentials->data);
    }
}

/* No request fails because of an old copy: the file is read again first. */
static void use_file(struct s3_credentials *credentials, const struct file_copy *copy,
                     const struct s3_place *place)
{
    bool is_new = credentials->is_file_new;
    struct reason why = copy->why;
    enum error error = copy->error;
    char name[PLACE_MAX];
    struct s3_keys keys;

    credentials->is_file_new = false;
    snprintf(name, sizeof name, "%s/%s", place->endpoint, place->name);
    if (strcmp(name, credentials->file_place) != 0) {
        credentials->end_ms = 0;
        memcpy(credentials->file_place, name, sizeof name);
    }
    if (error == OK) {
        error = s3_keys_of_lines(buffer_view(&copy->text), place, &keys, &why);
    }
    if (!is_new && (error != OK || credentials->is_doubted)) {
        await_file(credentials);
    } else if (error == OK) {
        note_success(credentials);
        credentials->keys = keys.keys;
        credentials->do_end = false;
        credentials->end_ms = clock_monotonic_ms() + FILE_LIFE_MS;
    } else {
        note_failure(credentials, ERROR_INVALID, &why);
    }
    credentials->renew_ms = credentials->doubt_ms = 0; /* Reading a file again is cheap. */
    memory_wipe(&keys, sizeof keys);
}

static void renew(struct s3_credentials *credentials, const struct s3_place *place)
{
    const char *path = credentials->options->credentials;
    const struct file_copy *copy = &credentials->file;
    struct reason why;

    if (credentials->role != NULL) {
        credentials->is_renewing = s3_role_fetch(credentials->role, &why) == OK;
    } else if (!credentials->has_file) {
        await_file(credentials);
        return;
    } else if (copy->is_program && copy->error != OK) {
        why = copy->why; /* Starting a program that hangs would block the loop. */
    } else if (copy->is_program) {
        credentials->program =
            secret_program_start(credentials->options->loop,
                                 &(struct secret_program_ask){.path = path,
                                                              .name = path,
                                                              .limit = S3_KEYS_TEXT_MAX,
                                                              .done = program_cb,
                                                              .data = credentials},
                                 &why);
        credentials->is_renewing = credentials->program != NULL;
    } else {
        use_file(credentials, copy, place);
        return;
    }
    if (!credentials->is_renewing) {
        note_failure(credentials, ERROR_INVALID, &why);
    }
}

enum error s3_credentials_get(struct s3_credentials *credentials, const struct s3_place *place,
                              uint64_t least_ms, const struct sign_keys **out, struct reason *why)
{
    bool do_last;

    if (credentials->role == NULL && credentials->options->credentials[0] == '\0') {
        return fail(why, ERROR_INVALID, "this node has neither bucket_credentials nor bucket_role");
    }
    if (!credentials->is_renewing && clock_monotonic_ms() >= credentials->renew_ms) {
        renew(credentials, place);
    }
    credentials->is_doubted = credentials->is_doubted && credentials->is_renewing;
    do_last = clock_monotonic_ms() + (credentials->do_end ? least_ms : 0) < credentials->end_ms ||
              (least_ms == 0 && credentials->error != OK && outlast_their_end(credentials));
    /* While the file is read, the keys may be those of another place. */
    if (!credentials->is_doubted && !credentials->awaits_file && do_last) {
        *out = &credentials->keys;
        return OK;
    }
    if (credentials->is_renewing || credentials->error == OK) {
        return fail(why, ERROR_BUSY, "the credentials are being renewed");
    }
    return fail(why, credentials->error, "%s", credentials->why.text);
}

const struct reason *s3_credentials_failure(const struct s3_credentials *credentials)
{
    return &credentials->why;
}

void s3_credentials_doubt(struct s3_credentials *credentials)
{
    uint64_t now = clock_monotonic_ms();

    if (now >= credentials->doubt_ms) {
        credentials->doubt_ms = now + LATER_MS;
        credentials->renew_ms = 0;
        credentials->is_doubted = true;
    }
}

struct s3_credentials *s3_credentials_open(const struct s3_options *options,
                                           void (*ready_cb)(void *data), void *data)
{
    struct s3_credentials *credentials = memory_zero(sizeof *credentials);

    credentials->options = options;
    credentials->ready_cb = ready_cb;
    credentials->data = data;
    if (options->role[0] != '\0') {
        credentials->role = s3_role_open(options, renewed_cb, credentials);
    }
    CHECK(uv_timer_init(options->loop, &credentials->file_timer) == 0);
    credentials->file_timer.data = credentials;
    uv_unref((uv_handle_t *)&credentials->file_timer);
    return credentials;
}

static void closed_cb(uv_handle_t *timer)
{
    struct s3_credentials *credentials = timer->data;

    memory_wipe(credentials, sizeof *credentials);
    free(credentials);
}

void s3_credentials_close(struct s3_credentials *credentials)
{
    secret_program_cancel(credentials->program);
    file_read_cancel(&credentials->file_read);
    file_copy_release(&credentials->file);
    s3_role_close(credentials->role);
    uv_close((uv_handle_t *)&credentials->file_timer, closed_cb);
}
