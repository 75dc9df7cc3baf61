#include "tests/lib/catalog_fuzz.h"

#include "store/catalog/content/deleted.h"
#include "store/catalog/repositories/removal.h"
#include "tests/lib/old_commands.h"

uint64_t fuzz_number(struct fuzz *fuzz, uint64_t below)
{
    fuzz->seed = fuzz->seed * 6364136223846793005u + 1442695040888963407u;
    return (fuzz->seed >> 33) % below;
}

/* One of a few contents of five bytes. Returns its digest. */
static struct digest fuzz_content(struct fuzz *fuzz, char text[16])
{
    snprintf(text, 16, "%05u", (unsigned)fuzz_number(fuzz, 24));
    return digest_of_text(text);
}

struct digest fuzz_digest(struct fuzz *fuzz)
{
    char text[16];

    return fuzz_content(fuzz, text);
}

static bool carries_content(struct fuzz *fuzz)
{
    return fuzz->carries_content && fuzz_number(fuzz, 4) > 0;
}

struct bytes fuzz_repository(struct fuzz *fuzz)
{
    static const char *const names[] = {"dev/a", "dev/b", "dev/a/c", "test/a", "prod", "Bad"};

    return text_of(names[fuzz_number(fuzz, 6)]);
}

struct bytes fuzz_tag(struct fuzz *fuzz)
{
    static const char *const names[] = {"v1", "v2", "latest", "v10", "-bad"};

    return text_of(names[fuzz_number(fuzz, 4) + (fuzz_number(fuzz, 50) == 0 ? 1 : 0)]);
}

/* Mostly recent: commands from before a drop of the content are refused. */
static uint64_t fuzz_as_of(struct fuzz *fuzz)
{
    return fuzz_number(fuzz, 4) == 0 ? fuzz_number(fuzz, 400000) : UINT64_MAX;
}

constexpr int FUZZ_MEMBERS = 12;
constexpr int FUZZ_HOLDERS = 8;

/* Mostly members: a push needs two of them. */
static void fuzz_holders(struct fuzz *fuzz, uint64_t holders[FUZZ_HOLDERS])
{
    for (size_t i = 0; i < FUZZ_HOLDERS; i++) {
        holders[i] = 1 + fuzz_number(fuzz, FUZZ_MEMBERS);
    }
}

static void fuzz_manifest(struct fuzz *fuzz, struct buffer *out, const struct command_id *id)
{
    struct reference references[4];
    struct bytes tags[3];
    uint64_t holders[FUZZ_HOLDERS];
    bool is_index = fuzz_number(fuzz, 4) == 0;
    struct manifest_put put = {.repository = fuzz_repository(fuzz),
                               .digest = fuzz_digest(fuzz),
                               .size = 5,
                               .media_type = text_of(is_index ? INDEX_TYPE : IMAGE_TYPE),
                               .artifact_type = text_of(""),
                               .annotations = text_of("{}"),
                               .references = references,
                               .n_references = fuzz_number(fuzz, 4),
                               .tags = tags,
                               .n_tags = fuzz_number(fuzz, 3),
                               .holders = holders,
                               .n_holders = FUZZ_HOLDERS,
                               .as_of_ms = fuzz_as_of(fuzz),
                               .allow_missing = fuzz_number(fuzz, 2) == 0,
                               .condition = fuzz_number(fuzz, 5) == 0 ? 1 : 0};
    char text[16];
    size_t i;

    if (carries_content(fuzz)) {
        put.digest = fuzz_content(fuzz, text);
        put.content = text_of(text);
    }
    fuzz_holders(fuzz, holders);
    for (i = 0; i < 4; i++) {
        references[i] = (struct reference){is_index ? REFERENCE_MANIFEST : REFERENCE_LAYER,
                                           fuzz_digest(fuzz),
                                           5,
                                           fuzz_number(fuzz, 9) == 0,
                                           "",
                                           0,
                                           i % 2 == 0};
    }
    for (i = 0; i < 3; i++) {
        tags[i] = fuzz_tag(fuzz);
    }
    if (fuzz_number(fuzz, 3) == 0) {
        put.subject = fuzz_digest(fuzz);
    }
    command_manifest_put(out, id, text_of("ci"), &put);
}

static void fuzz_blob(struct fuzz *fuzz, struct buffer *out, const struct command_id *id)
{
    struct digest digests[] = {fuzz_digest(fuzz), fuzz_digest(fuzz)};
    uint64_t holders[FUZZ_HOLDERS];
    struct bytes repository = fuzz_repository(fuzz);
    char text[16];

    fuzz_holders(fuzz, holders);
    switch (fuzz_number(fuzz, 7)) {
    case 0:
        command_blob_mount(out, id, text_of("ci"), repository, fuzz_repository(fuzz), digests);
        return;
    case 1:
        command_blob_unlink(out, id, text_of("ci"), repository, digests);
        return;
    case 2:
        command_blob_holders(out, id, holders[0], digests, 2, fuzz_number(fuzz, 2) == 0,
                             fuzz_as_of(fuzz));
        return;
    case 3:
        command_blob_release(out, id, holders[0], digests, 2);
        return;
    case 4:
        command_blob_copies(out, id, text_of("node/1"));
        return;
    default:
        if (carries_content(fuzz)) {
            digests[0] = fuzz_content(fuzz, text);
            command_blob_commit_content(out, id, text_of("ci"), repository, digests,
                                        (unsigned)fuzz_number(fuzz, 3), text_of(text));
            return;
        }
        command_blob_commit(out, id, text_of("ci"), repository, digests, 5,
                            (unsigned)fuzz_number(fuzz, 3), holders, FUZZ_HOLDERS,
                            fuzz_as_of(fuzz));
        return;
    }
}

/* Short grace periods, so that some expire. */
static void fuzz_collection(struct fuzz *fuzz, struct buffer *out, const struct command_id *id)
{
    struct digest digests[] = {fuzz_digest(fuzz), fuzz_digest(fuzz)};
    struct content_name names[] = {{fuzz_repository(fuzz), digests[0]}, {BYTES_NONE, digests[1]}};
    struct collection_setting setting = {500 * (1 + fuzz_number(fuzz, 8))};

    switch (fuzz_number(fuzz, 6)) {
    case 0:
        command_collection_put(out, id, text_of("admin"), &setting);
        return;
    case 1:
        command_grace_renew(out, id, text_of("ci"), names, 2);
        return;
    case 2:
        command_drop_unknown(out, id, text_of("node/1"), digests, 2);
        return;
    default:
        command_collect(out, id, text_of("node/1"), fuzz_as_of(fuzz), fuzz_number(fuzz, 8));
        return;
    }
}

static void fuzz_retention(struct fuzz *fuzz, struct buffer *out, const struct command_id *id)
{
    static const char *const globs[] = {"", "dev/**", "prod"};
    struct bytes glob = text_of(globs[fuzz_number(fuzz, 3)]);
    const struct lease lease = {.repository = fuzz_repository(fuzz),
                                .holder = text_of("cluster/eu"),
                                .digest = fuzz_digest(fuzz),
                                .until_ms = fuzz_number(fuzz, 2) * fuzz_number(fuzz, 400000)};

    switch (fuzz_number(fuzz, 5)) {
    case 0:
        command_untagged_lifetime_put(out, id, text_of("admin"), glob, fuzz_number(fuzz, 3000));
        return;
    case 1:
        command_untagged_lifetime_delete(out, id, text_of("admin"), glob);
        return;
    case 2:
        command_lease_delete(out, id, text_of("cd"), &lease);
        return;
    case 3:
        command_history_lifetimes_put(
            out, id, text_of("admin"),
            &(struct history_lifetimes){
                {fuzz_number(fuzz, 3) * HISTORY_LIFETIME_MIN_MS, HISTORY_UNCHANGED}});
        return;
    default:
        command_lease_put(out, id, text_of("cd"), &lease);
        return;
    }
}

static void fuzz_removal(struct fuzz *fuzz, struct buffer *out, const struct command_id *id)
{
    struct bytes repository = fuzz_repository(fuzz);
    struct undeletion items[3];

    for (size_t i = 0; i < 3; i++) {
        items[i].tag = fuzz_number(fuzz, 2) == 0 ? fuzz_tag(fuzz) : text_of("");
        items[i].digest = fuzz_digest(fuzz);
    }
    switch (fuzz_number(fuzz, 16)) {
    case 0:
        command_repository_delete(out, id, text_of("ci"), repository, &items[0].digest);
        return;
    case 1:
        command_repository_delete(out, id, text_of("ci"), repository, &(struct digest){});
        return;
    case 2:
    case 3:
    case 4:
    case 5:
        command_undelete_all(out, id, text_of("ci"), repository, items, 1 + fuzz_number(fuzz, 3));
        return;
    default:
        command_manifest_delete(out, id, text_of("ci"), repository, &items[0].digest);
        return;
    }
}

static void fuzz_user(struct fuzz *fuzz, struct buffer *out, const struct command_id *id)
{
    static const uint8_t zeros[32];
    static const char *const names[] = {"ann", "bob", "eve"};
    struct bytes name = text_of(names[fuzz_number(fuzz, 3)]);
    struct user_record user = {
        .name = name, .salt = bytes_of(zeros, 16), .hash = bytes_of(zeros, 32)};
    struct buffer bindings;

    if (fuzz_number(fuzz, 3) == 0) {
        command_user_delete(out, id, text_of("admin"), name);
        return;
    }
    if (fuzz_number(fuzz, 8) == 0) {
        command_token_key_put(out, id, name, bytes_of(zeros, 32), bytes_of(zeros, 32));
        return;
    }
    buffer_init(&bindings, 256);
    pack_array(&bindings, 1);
    pack_array(&bindings, 2);
    pack_text(&bindings, fuzz_number(fuzz, 2) == 0 ? "**" : "dev/*");
    pack_uint(&bindings, fuzz_number(fuzz, 16));
    user.bindings = buffer_view(&bindings);
    user.person = fuzz_number(fuzz, 2) == 0 ? BYTES_NONE : text_of(names[fuzz_number(fuzz, 3)]);
    user.revision = fuzz_number(fuzz, 4) == 0 ? USER_NEW : USER_ANY;
    command_user_put(out, id, text_of("admin"), &user);
    buffer_release(&bindings);
}

static void fuzz_member(struct fuzz *fuzz, struct buffer *out, const struct command_id *id)
{
    static const char *const names[] = {"node-1", "node-2", "node-3", "node-4"};
    static const uint8_t tokens[2][32] = {{1}, {2}};
    struct bytes token = bytes_of(tokens[fuzz_number(fuzz, 2)], 32);
    struct member_record member = {.id = 1 + fuzz_number(fuzz, FUZZ_MEMBERS),
                                   .name = text_of(names[fuzz_number(fuzz, 4)]),
                                   .raft_address = text_of("h:1"),
                                   .data_address = text_of("h:2"),
                                   .client_address = text_of("h:3")};

    switch (fuzz_number(fuzz, 4)) {
    case 0:
        if (fuzz_number(fuzz, 8) == 0) {
            command_join_token_delete(out, id, text_of("admin"), token);
            return;
        }
        command_join_token_put(out, id, text_of("admin"), token, fuzz_number(fuzz, 400000), 3);
        return;
    case 1:
        command_member_remove(out, id, text_of("admin"), member.id,
                              fuzz_number(fuzz, 4) == 0 ? fuzz_number(fuzz, FUZZ_MEMBERS)
                                                        : UINT64_MAX);
        return;
    default:
        command_member_put(out, id, text_of("joining"), &member, token, NULL);
        return;
    }
}

/* Where the body begins. The envelope stays intact, because an unknown version stops the node. */
constexpr int FUZZ_BODY = 30;

void fuzz_damage(struct fuzz *fuzz, struct buffer *out)
{
    if (out->size > FUZZ_BODY) {
        out->data[FUZZ_BODY + fuzz_number(fuzz, out->size - FUZZ_BODY)] ^=
            (uint8_t)(1 + fuzz_number(fuzz, 255));
    }
}

void fuzz_next(struct fuzz *fuzz, struct buffer *out)
{
    struct command_id id = {};
    uint64_t which = fuzz_number(fuzz, 100);

    if (which == 0 && fuzz->last.size > 0) {
        buffer_append(out, buffer_view(&fuzz->last));
        return;
    }
    fuzz->ids++;
    memcpy(id.bytes, &fuzz->ids, sizeof fuzz->ids);
    if (which < 40) {
        fuzz_manifest(fuzz, out, &id);
    } else if (which < 75) {
        fuzz_blob(fuzz, out, &id);
    } else if (which < 82) {
        fuzz_removal(fuzz, out, &id);
    } else if (which < 90) {
        struct digest expected = fuzz_digest(fuzz);

        command_tag_delete(out, &id, text_of("ci"), fuzz_repository(fuzz), fuzz_tag(fuzz),
                           which % 2 == 0 ? &expected : NULL);
    } else if (which < 93) {
        fuzz_user(fuzz, out, &id);
    } else if (which < 96) {
        fuzz_collection(fuzz, out, &id);
    } else if (which < 98) {
        fuzz_retention(fuzz, out, &id);
    } else {
        fuzz_member(fuzz, out, &id);
    }
    if (fuzz_number(fuzz, 20) == 0) {
        fuzz_damage(fuzz, out);
    }
    buffer_clear(&fuzz->last);
    buffer_append(&fuzz->last, buffer_view(out));
}

void fuzz_init(struct fuzz *fuzz, uint64_t seed)
{
    *fuzz = (struct fuzz){.seed = seed};
    buffer_init(&fuzz->last, (size_t)512 * 1024);
}

void fuzz_release(struct fuzz *fuzz)
{
    buffer_release(&fuzz->last);
}

void fuzz_apply(struct catalog *catalog, uint64_t index, uint64_t time_ms,
                const struct buffer *commands, size_t n, struct buffer *all)
{
    struct bytes views[FUZZ_ENTRY_MAX];
    struct buffer results[FUZZ_ENTRY_MAX];
    struct catalog_entry entry = {
        .index = index, .term = 1, .time_ms = time_ms, .commands = views, .n = n};
    size_t i;

    for (i = 0; i < n; i++) {
        views[i] = buffer_view(&commands[i]);
        buffer_init(&results[i], (size_t)256 * 1024);
    }
    catalog_apply(catalog, &entry, results);
    for (i = 0; i < n; i++) {
        if (all != NULL) {
            buffer_append(all, buffer_view(&results[i]));
        }
        buffer_release(&results[i]);
    }
}
