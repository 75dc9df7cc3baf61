/* Lists, counts, searches and gates agree with a plain model of the manual's rules. Each seed
 * invents a report of Trivy or Grype, and statements about it. The model knows packages and IDs as
 * numbers, so it reads no text and calls nothing of the product. */

#include "base/assert.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/vex.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/record/scan_search.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/severity.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/scans/exceptions.h"
#include "tests/lib/catalog_fuzz.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/registry_scan_fixture.h"
#include "tests/lib/report_fixture.h"
#include "tests/lib/seeds.h"

#define TARGET      "prod/shop/web"
#define TEST_EXCEPT ((enum command_kind)900)

constexpr size_t RECORDS_MAX = 14;
constexpr size_t STATEMENTS_MAX = 6;
constexpr int ANY = -1;

/* --- what there is to choose from ------------------------------------------------------------- */

static const struct product {
    const char *purl;  /* Without a version. */
    const char *name;  /* As Trivy writes it. */
    const char *brief; /* Its last part. */
    enum { PLAIN, DEB, RPM, GO, MAVEN } kind;
} products[] = {
    {"pkg:deb/debian/sqlite3", "sqlite3", "sqlite3", DEB},
    {"pkg:rpm/redhat/sqlite3", "sqlite3", "sqlite3", RPM},
    {"pkg:gem/sqlite3", "sqlite3", "sqlite3", PLAIN},
    {"pkg:npm/sqlite3", "sqlite3", "sqlite3", PLAIN},
    {"pkg:npm/%40acme/parser", "@acme/parser", "parser", PLAIN},
    {"pkg:npm/parser", "parser", "parser", PLAIN},
    {"pkg:maven/com.acme/parser", "com.acme:parser", "parser", MAVEN},
    {"pkg:maven/org.other/parser", "org.other:parser", "parser", MAVEN},
    {"pkg:golang/example.com/parser", "example.com/parser", "parser", GO},
    {"pkg:pypi/jupyter-core", "jupyter_core", "jupyter_core", PLAIN},
};

/* A set of IDs, places or fixes has one bit for each. */
static const char *const ids[] = {"CVE-2026-1", "CVE-2026-12", "CVE-2026-3",
                                  "GHSA-aaaa",  "DSA-7-1",     "TEMP-9"};
static const char *const ids_in_lower_case[] = {"cve-2026-1", "cve-2026-12", "cve-2026-3",
                                                "ghsa-aaaa",  "dsa-7-1",     "temp-9"};
constexpr unsigned CVES = 0b111;
static const char *const versions[] = {"1.2.0", "1.2.0-1+b1"};
static const char *const places[] = {"app/a", "app/b", "opt/c"};
static const char *const fixes[] = {"2.0.0", "3.0.1"};
static const char *const ratings[SEVERITIES] = {"CRITICAL", "HIGH", "MEDIUM", "LOW", "UNKNOWN"};

struct package {
    int product, version; /* In a statement, either may be ANY. */
    int epoch;            /* 0: none is stated. */
};

/* One entry of the scanner's output. */
struct record {
    struct package package;
    unsigned id, aliases, place, fixes; /* Sets; the first and the third have one member. */
    size_t severity;
};

/* An entry of deny or ignore, an exception, or an OpenVEX statement. */
struct statement {
    unsigned id, aliases;
    struct package package;
    bool is_void;     /* It has expired, or is for another repository. */
    bool is_affected; /* Only OpenVEX can say this. */
};

struct statements {
    struct statement all[STATEMENTS_MAX]; /* From the oldest. */
    size_t n;
};

struct world {
    unsigned seed;
    struct fuzz fuzz;
    bool is_grype, has_urls, is_attached;
    struct record records[RECORDS_MAX];
    size_t n_records;
    struct package sound; /* Trivy lists it, whether or not it has a record. */
    struct statements denied, ignored, exceptions, vex;
};

static unsigned draw(struct world *world, size_t below)
{
    return (unsigned)fuzz_number(&world->fuzz, below);
}

static int draw_epoch(struct world *world, int product)
{
    return products[product].kind == DEB || products[product].kind == RPM ? (int)draw(world, 3) : 0;
}

/* Neighbors in the table are namesakes, and a report has a few of them. */
static struct package draw_package(struct world *world)
{
    int product = (int)((world->seed + draw(world, 3)) % COUNT(products));
    int version = (int)draw(world, COUNT(versions));

    return (struct package){product, version, draw_epoch(world, product)};
}

static unsigned draw_id(struct world *world)
{
    return 1u << draw(world, COUNT(ids));
}

static void draw_record(struct world *world, struct record *out)
{
    bool repeats = out != world->records && draw(world, 3) == 0;

    out->package = repeats ? out[-1].package : draw_package(world);
    out->id = repeats && draw(world, 2) == 0 ? out[-1].id : draw_id(world);
    for (unsigned n = draw(world, 4); n > 0; n--) {
        out->aliases |= draw_id(world) & ~out->id;
    }
    out->place = 1u << draw(world, COUNT(places));
    out->fixes = draw(world, world->is_grype ? 4 : 3); /* Trivy has one text for all fixes. */
    out->severity = draw(world, SEVERITIES);
}

/* Most statements are near misses or hits of one of the records. */
static void draw_statements(struct world *world, size_t most, struct statements *out)
{
    out->n = draw(world, most + 1);
    for (struct statement *statement = out->all; statement < out->all + out->n; statement++) {
        const struct record *record = &world->records[draw(world, world->n_records)];

        statement->id = draw(world, 3) > 0 ? record->id : draw_id(world);
        statement->aliases = draw(world, 4) == 0 ? draw_id(world) & ~statement->id : 0;
        statement->package = draw(world, 3) == 0 ? record->package : draw_package(world);
        if (draw(world, 2) == 0) {
            statement->package =
                (struct package){draw(world, 4) > 0 ? statement->package.product : ANY, ANY};
        }
        statement->is_void = draw(world, 5) == 0;
        statement->is_affected = draw(world, 4) == 0;
    }
}

static void invent(unsigned seed, struct world *world)
{
    *world = (struct world){.seed = seed};
    fuzz_init(&world->fuzz, seed);
    world->is_grype = draw(world, 2) == 0;
    world->has_urls = world->is_grype || draw(world, 2) == 0;
    world->is_attached = draw(world, 2) == 0;
    world->n_records = 1 + draw(world, RECORDS_MAX);
    for (size_t i = 0; i < world->n_records; i++) {
        draw_record(world, &world->records[i]);
    }
    world->sound = draw_package(world);
    draw_statements(world, draw(world, 3) == 0, &world->denied);
    draw_statements(world, 2, &world->ignored);
    draw_statements(world, 3, &world->exceptions);
    draw_statements(world, STATEMENTS_MAX, &world->vex);
}

/* Grype leaves out the group of a Java package. */
static const char *name_of(const struct world *world, int product)
{
    return world->is_grype && products[product].kind == MAVEN ? products[product].brief
                                                              : products[product].name;
}

/* --- the model -------------------------------------------------------------------------------- */

static size_t size_of(unsigned set)
{
    return (size_t)__builtin_popcount(set);
}

struct finding {
    struct package package;
    unsigned key, owns, ids, fixes;
    size_t severity;
};

struct model {
    struct finding all[RECORDS_MAX];
    size_t n;
};

/* Without package URLs, a name is all that is known of a product. */
static bool is_same_product(const struct world *world, int a, int b)
{
    return world->has_urls ? a == b : strcmp(products[a].name, products[b].name) == 0;
}

static bool is_same_package(const struct world *world, struct package a, struct package b)
{
    return is_same_product(world, a.product, b.product) && a.version == b.version &&
           a.epoch == b.epoch;
}

/* A finding is a package with a CVE if there is exactly one, and otherwise with its own ID. Equal
 * findings become one, with the worst severity and all fixes. */
static void make_model(const struct world *world, struct model *out)
{
    *out = (struct model){};
    for (const struct record *one = world->records; one < world->records + world->n_records;
         one++) {
        unsigned cves = (one->id | one->aliases) & CVES;
        unsigned key = size_of(cves) == 1 ? cves : one->id;
        struct finding *finding = out->all;

        while (finding < out->all + out->n &&
               (finding->key != key || !is_same_package(world, finding->package, one->package))) {
            finding++;
        }
        if (finding == out->all + out->n) {
            out->all[out->n++] = (struct finding){one->package, key, .severity = one->severity};
        }
        finding->owns |= one->id;
        finding->ids |= one->id | one->aliases;
        finding->fixes |= one->fixes;
        finding->severity = one->severity < finding->severity ? one->severity : finding->severity;
    }
}

static unsigned places_of(const struct world *world, struct package package)
{
    unsigned set = 0;

    for (size_t i = 0; i < world->n_records; i++) {
        set |= is_same_package(world, world->records[i].package, package) ? world->records[i].place
                                                                          : 0;
    }
    return set;
}

/* Does a package URL mean this package? An epoch counts if both state one. In doubt, a statement
 * against the image or a search also means a package that has only the last part of the name. */
static bool is_meant(const struct world *world, struct package url, struct package package,
                     bool doubt_includes)
{
    bool may_be = doubt_includes && !world->has_urls &&
                  strcmp(products[url.product].brief, products[package.product].name) == 0;

    return (may_be || is_same_product(world, url.product, package.product)) &&
           (url.version == ANY ||
            (url.version == package.version &&
             (url.epoch == 0 || package.epoch == 0 || url.epoch == package.epoch)));
}

enum verdict { SILENT, AFFECTED, EXEMPT };
typedef enum verdict (*ask_fn)(const struct world *world, unsigned ids, struct package package);

/* An exception names its package exactly as the report does. */
static enum verdict ask_exceptions(const struct world *world, unsigned asked,
                                   struct package package)
{
    for (size_t i = 0; i < world->exceptions.n; i++) {
        const struct statement *one = &world->exceptions.all[i];

        if (!one->is_void && (one->id & asked) != 0 &&
            (one->package.product == ANY ||
             strcmp(name_of(world, one->package.product), name_of(world, package.product)) == 0)) {
            return EXEMPT;
        }
    }
    return SILENT;
}

static enum verdict ask_settings(const struct world *world, unsigned asked, struct package package)
{
    for (size_t i = 0; i < world->ignored.n; i++) {
        if (!world->ignored.all[i].is_void && (world->ignored.all[i].id & asked) != 0) {
            return EXEMPT;
        }
    }
    return ask_exceptions(world, asked, package);
}

/* The newest OpenVEX statement takes precedence. It cannot undo ignore or an exception. */
static enum verdict ask_all(const struct world *world, unsigned asked, struct package package)
{
    enum verdict verdict = SILENT;

    for (const struct statement *one = world->vex.all; one < world->vex.all + world->vex.n; one++) {
        if (!one->is_void && ((one->id | one->aliases) & asked) != 0 &&
            (one->package.product == ANY ||
             is_meant(world, one->package, package, one->is_affected))) {
            verdict = one->is_affected ? AFFECTED : EXEMPT;
        }
    }
    return ask_settings(world, asked, package) == EXEMPT ? EXEMPT : verdict;
}

/* Any ID will do, but an advisory about several CVEs needs its own ID or all of them. */
static bool is_exempt(const struct world *world, const struct finding *finding, ask_fn ask)
{
    bool is_advisory = size_of(finding->ids & CVES) > 1, has_all = true;
    enum verdict verdict = ask(world, is_advisory ? finding->key : finding->ids, finding->package);

    if (!is_advisory || verdict != SILENT) {
        return verdict == EXEMPT;
    }
    for (unsigned cve = 1; cve <= CVES; cve *= 2) {
        has_all &= (finding->ids & cve) == 0 || ask(world, cve, finding->package) == EXEMPT;
    }
    return has_all;
}

static bool is_denied(const struct world *world, const struct model *model)
{
    for (size_t i = 0; i < model->n; i++) {
        if (world->denied.n > 0 && (world->denied.all[0].id & model->all[i].ids) != 0) {
            return true;
        }
    }
    return false;
}

static const char *const limit_names[] = {"maxUnfixable", "maxFixable", "max"};

struct limits {
    int max[COUNT(limit_names)][SEVERITIES];
};

/* The lowest limits that the image passes. */
static struct limits count_for_gate(const struct world *world, const struct model *model)
{
    struct limits counts = {};

    for (const struct finding *one = model->all; one < model->all + model->n; one++) {
        if (!is_exempt(world, one, ask_settings) && !is_exempt(world, one, ask_all)) {
            counts.max[one->fixes != 0][one->severity]++;
            counts.max[2][one->severity]++;
        }
    }
    return counts;
}

/* --- the documents ---------------------------------------------------------------------------- */

static const char *first_of(const char *const *texts, unsigned set)
{
    return set != 0 ? texts[__builtin_ctz(set)] : "";
}

static json_t *list_of(const char *const *texts, unsigned set)
{
    json_t *list = json_array();

    for (; set != 0; set &= set - 1) {
        json_array_append_new(list, json_string(first_of(texts, set)));
    }
    return list;
}

/* Returns 0 if the text is none of them. */
static unsigned member_of(const char *const *texts, size_t n, const json_t *text)
{
    for (size_t i = 0; i < n; i++) {
        if (bytes_equal_string(json_bytes(text), texts[i])) {
            return 1u << i;
        }
    }
    return 0;
}

static json_t *version_json(struct package package)
{
    return json_sprintf("%s%.0d%s%s", products[package.product].kind == GO ? "v" : "",
                        package.epoch, package.epoch > 0 ? ":" : "", versions[package.version]);
}

/* Trivy writes every epoch as a qualifier, and Grype only that of RPM. */
static json_t *url_json(struct package package, bool is_of_grype)
{
    const struct product *product = &products[package.product];
    const char *version = package.version == 0 ? versions[0] : "1.2.0-1%2Bb1";

    if (package.version == ANY) {
        return json_string(product->purl);
    }
    if (package.epoch == 0) {
        return json_sprintf("%s@%s%s", product->purl, product->kind == GO ? "v" : "", version);
    }
    return is_of_grype && product->kind == DEB
               ? json_sprintf("%s@%d%%3A%s", product->purl, package.epoch, version)
               : json_sprintf("%s@%s?epoch=%d", product->purl, version, package.epoch);
}

static json_t *reported_url(const struct world *world, struct package package)
{
    return world->has_urls ? url_json(package, world->is_grype) : NULL;
}

static json_t *trivy_record(const struct world *world, const struct record *one)
{
    return json_pack(
        "{s:s, s:o, s:s, s:{s:o*}, s:o, s:s, s:s, s:s}", "VulnerabilityID", first_of(ids, one->id),
        "VendorIDs", list_of(ids, one->aliases), "PkgName", name_of(world, one->package.product),
        "PkgIdentifier", "PURL", reported_url(world, one->package), "InstalledVersion",
        version_json(one->package), "PkgPath", first_of(places, one->place), "FixedVersion",
        first_of(fixes, one->fixes), "Severity", ratings[one->severity]);
}

/* Trivy's list of packages has the epoch apart from the version. */
static json_t *trivy_package(const struct world *world, struct package package)
{
    return json_pack("{s:s, s:{s:o*}, s:o, s:i}", "Name", name_of(world, package.product),
                     "Identifier", "PURL", reported_url(world, package), "Version",
                     version_json((struct package){package.product, package.version}), "Epoch",
                     package.epoch);
}

static json_t *grype_record(const struct world *world, const struct record *one)
{
    json_t *related = json_array();

    for (unsigned set = one->aliases; set != 0; set &= set - 1) {
        json_array_append_new(related, json_pack("{s:s}", "id", first_of(ids, set)));
    }
    return json_pack(
        "{s:{s:s, s:s, s:{s:s, s:o}}, s:o, s:{s:s, s:o, s:o, s:[{s:s}]}}", "vulnerability", "id",
        first_of(ids, one->id), "severity", severity_names[one->severity], "fix", "state",
        one->fixes != 0 ? "fixed" : "not-fixed", "versions", list_of(fixes, one->fixes),
        "relatedVulnerabilities", related, "artifact", "name", name_of(world, one->package.product),
        "version", version_json(one->package), "purl", reported_url(world, one->package),
        "locations", "path", first_of(places, one->place));
}

static void insert_anywhere(struct world *world, json_t *list, json_t *item)
{
    json_array_insert_new(list, draw(world, json_array_size(list) + 1), item);
}

/* Each call gives another order. */
static json_t *report_json(struct world *world)
{
    json_t *records = json_array(), *packages = json_array();

    for (const struct record *one = world->records; one < world->records + world->n_records;
         one++) {
        insert_anywhere(world, records,
                        (world->is_grype ? grype_record : trivy_record)(world, one));
        insert_anywhere(world, packages, trivy_package(world, one->package));
    }
    insert_anywhere(world, packages, trivy_package(world, world->sound));
    if (world->is_grype) {
        json_decref(packages);
        return json_pack("{s:{s:s}, s:o}", "distro", "name", "debian", "matches", records);
    }
    return json_pack("{s:i, s:[{s:s, s:o, s:o}]}", "SchemaVersion", 2, "Results", "Class",
                     "os-pkgs", "Vulnerabilities", records, "Packages", packages);
}

/* A void statement is about another image. */
static json_t *vex_statement(struct world *world, size_t i, const json_t *image)
{
    const struct statement *statement = &world->vex.all[i];
    json_t *product =
        json_pack("{s:o}", "@id",
                  json_sprintf("pkg:oci/web@sha256:%s",
                               statement->is_void ? "0000" : json_string_value(image)));

    if (statement->package.product != ANY) {
        json_object_set_new(
            product, "subcomponents",
            json_pack("[{s:o}]", "@id", url_json(statement->package, draw(world, 2) == 0)));
    }
    return json_pack("{s:{s:s, s:o}, s:[o], s:s, s:s, s:s, s:o}", "vulnerability", "name",
                     first_of(ids, statement->id), "aliases", list_of(ids, statement->aliases),
                     "products", product, "status",
                     statement->is_affected ? "affected" : "not_affected", "justification",
                     "component_not_present", "action_statement", "upgrade", "timestamp",
                     json_sprintf("2020-01-0%zuT00:00:00Z", i + 1));
}

static const char *in_any_case(struct world *world, unsigned id)
{
    return first_of(draw(world, 2) == 0 ? ids : ids_in_lower_case, id);
}

static json_t *gate_json(struct world *world, const struct limits *limits)
{
    json_t *gate = quoted_json("{'id': 'g', 'type': 'vulnerabilities', 'vex': ['ci']}");
    json_t *ignored = json_array();

    json_object_set_new(gate, "signers", json_pack("[s]", world->is_attached ? "ci" : "registry"));
    for (size_t i = 0; i < COUNT(limit_names); i++) {
        json_t *max = json_object();

        for (size_t k = 0; k < SEVERITIES; k++) {
            json_object_set_new(max, severity_names[k],
                                limits->max[i][k] == ANY ? json_string("unlimited")
                                                         : json_integer(limits->max[i][k]));
        }
        json_object_set_new(gate, limit_names[i], max);
    }
    for (const struct statement *one = world->ignored.all;
         one < world->ignored.all + world->ignored.n; one++) {
        json_array_append_new(
            ignored, json_pack("{s:s, s:s, s:s, s:s}", "cve", in_any_case(world, one->id), "until",
                               one->is_void ? "1970-01-01T00:00:01Z" : "2099-01-01T00:00:00Z",
                               "reason", "not reachable", "by", "ann"));
    }
    json_object_set_new(gate, "ignore", ignored);
    if (world->denied.n > 0) {
        json_object_set_new(gate, "deny",
                            json_pack("[s]", in_any_case(world, world->denied.all[0].id)));
    }
    return gate;
}

/* --- the product ------------------------------------------------------------------------------ */

struct trial {
    struct world world;
    struct model model;
    struct catalog_fixture fixture;
    struct digest image;
    struct scan_report *report;
    struct scan_source source;
};

#define EXPECT(trial, condition)                                                                   \
    do {                                                                                           \
        if (!(condition)) {                                                                        \
            fail_msg("seed %u: %s", (trial)->world.seed, #condition);                              \
        }                                                                                          \
    } while (0)

static const struct world *excepting; /* For except_apply(), which gets no argument of the test. */

static void except_apply(const struct command_context *context, struct unpacker *body,
                         struct outcome *)
{
    (void)unpack_nil(body);
    for (size_t i = 0; i < excepting->exceptions.n; i++) {
        const struct statement *statement = &excepting->exceptions.all[i];
        int product = statement->package.product;
        char id[EXCEPTION_TEXT_MAX];

        snprintf(id, sizeof id, "%s", first_of(ids, statement->id));
        letters_to_capitals(id);
        exception_save(
            context->txn,
            &(struct exception_record){
                .name = text_of(ids_in_lower_case[i]),
                .vulnerability = text_of(id),
                .repositories = text_of(statement->is_void && i % 2 == 0 ? "prod/other/*" : TARGET),
                .package = text_of(product != ANY ? name_of(excepting, product) : ""),
                .reason = text_of("not reachable"),
                .until_ms = statement->is_void && i % 2 == 1 ? 1 : context->stamp_ms + HOUR_MS,
                .author = text_of("ann")});
    }
}

static void add_exceptions(struct trial *trial)
{
    static const struct command_row row = {TEST_EXCEPT, "test.except", except_apply};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&trial->fixture);

    catalog_close(trial->fixture.catalog);
    fixture_add_rows(&trial->fixture, &row, 1);
    fixture_open(&trial->fixture);
    excepting = &trial->world;
    command_begin(&command, TEST_EXCEPT, &id, text_of("ann"));
    pack_nil(&command);
    assert_int_equal(fixture_apply(&trial->fixture, &command), OK);
}

static void add_vex(struct trial *trial)
{
    json_t *statements = json_array(), *details = json_object(), *document, *subject, *hex;
    char digest[DIGEST_TEXT_MAX], *text;

    digest_format(&trial->image, digest);
    hex = json_string(strchr(digest, ':') + 1);
    for (size_t i = 0; i < trial->world.vex.n; i++) {
        insert_anywhere(&trial->world, statements, vex_statement(&trial->world, i, hex));
    }
    document =
        json_pack("{s:s, s:i, s:o}", "@id", "urn:vex", "version", 1, "statements", statements);
    subject = json_pack("{s:s, s:{s:o}}", "name", QUERY_WEB, "digest", "sha256", hex);
    vex_read(document, subject, EVIDENCE_VERIFIER_REVISION, details);
    text = json_dumps(details, JSON_COMPACT | JSON_SORT_KEYS);
    (void)evidence_attach(&trial->fixture, "vex", &trial->image,
                          &(struct found){.signer = "ci",
                                          .predicate_type = "https://openvex.dev/ns/v0.2.0",
                                          .details = text,
                                          .is_as_given = true});
    free(text);
    json_decref(details);
    json_decref(subject);
    json_decref(document);
}

static void check_order(struct trial *trial)
{
    struct buffer blobs[2];

    for (size_t i = 0; i < COUNT(blobs); i++) {
        json_t *result = report_json(&trial->world), *summary = json_object();
        struct scan_builder builder;

        scan_builder_open(&builder);
        report_vulnerabilities(result, result, &builder, summary);
        assert_int_equal(scan_builder_close(&builder, &blobs[i], summary, NULL), OK);
        json_decref(summary);
        json_decref(result);
    }
    EXPECT(trial, bytes_equal(buffer_view(&blobs[0]), buffer_view(&blobs[1])));
    buffer_release(&blobs[0]);
    buffer_release(&blobs[1]);
}

static void add_report(struct trial *trial)
{
    json_t *details = json_pack("{s:[], s:{}, s:o}", "incomplete", "vulnerabilities", "result",
                                report_json(&trial->world));
    char *text = json_dumps(details, JSON_COMPACT);

    if (trial->world.is_attached) {
        attach(&trial->fixture, "report", &trial->image, "ci",
               "https://cosign.sigstore.dev/attestation/vuln/v1", text);
    } else {
        scanner_find(&trial->fixture, &trial->image, text);
    }
    trial->report = report_open(&trial->fixture, text);
    assert_non_null(trial->report);
    free(text);
    json_decref(details);
}

static const struct scan_report *give_report(struct scan_source *source, const struct scan_stored *)
{
    return container_of(source, struct trial, source)->report;
}

static bool answer(void *data, const struct scan_question *question, struct buffer *excerpt)
{
    scan_judge_answer(question->text, ((const struct trial *)data)->report, excerpt);
    return true;
}

/* --- comparisons ------------------------------------------------------------------------------ */

/* Takes expected, which may be NULL for null. */
static bool has_member(const json_t *row, const char *key, json_t *expected)
{
    bool is_equal =
        json_equal(json_object_get(row, key), expected != NULL ? expected : json_null());

    json_decref(expected);
    return is_equal;
}

static bool shows(const struct world *world, const json_t *row, const struct finding *finding)
{
    const json_t *aliases = json_object_get(row, "aliases");
    unsigned own = member_of(ids, COUNT(ids), json_object_get(row, "vulnerability")), all = own;

    for (size_t i = 0; i < json_array_size(aliases); i++) {
        all |= member_of(ids, COUNT(ids), json_array_get(aliases, i));
    }
    return all == finding->ids && json_array_size(aliases) + 1 == size_of(all) &&
           (own & ((finding->owns & finding->key) != 0 ? finding->key : finding->owns)) != 0 &&
           has_member(row, "package", json_string(name_of(world, finding->package.product))) &&
           has_member(row, "version", version_json(finding->package)) &&
           has_member(row, "purl", reported_url(world, finding->package)) &&
           has_member(row, "paths", list_of(places, places_of(world, finding->package))) &&
           has_member(row, "severity", json_string(severity_names[finding->severity])) &&
           has_member(row, "is_fixable", json_boolean(finding->fixes != 0)) &&
           has_member(row, "fixed_in",
                      finding->fixes == 0b11 ? json_sprintf("%s, %s", fixes[0], fixes[1])
                      : finding->fixes != 0  ? json_string(first_of(fixes, finding->fixes))
                                             : NULL);
}

/* The one row that shows the finding; NULL: there is none, or there are several. */
static const json_t *row_of(const struct world *world, const json_t *rows,
                            const struct finding *finding)
{
    const json_t *found = NULL;
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (shows(world, json_array_get(rows, i), finding)) {
            found = json_array_get(rows, i);
            n++;
        }
    }
    return n == 1 ? found : NULL;
}

static void check_list(struct trial *trial)
{
    const struct model *model = &trial->model;
    json_int_t counts[SEVERITIES] = {};
    struct pipeline *pipeline = NULL;
    struct catalog_txn txn;
    json_t *shown, *rows;

    catalog_read(trial->fixture.catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    shown = image_scan_json(&(struct image_scan){.txn = &txn,
                                                 .pipeline = pipeline,
                                                 .repository = text_of(QUERY_WEB),
                                                 .source = &trial->source,
                                                 .now_ms = trial->fixture.time_ms,
                                                 .has_list = true,
                                                 .target = text_of(TARGET)},
                            &trial->image);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    rows = json_object_get(shown, "list");
    EXPECT(trial, json_array_size(rows) == model->n);
    for (const struct finding *one = model->all; one < model->all + model->n; one++) {
        const json_t *row = row_of(&trial->world, rows, one);

        EXPECT(trial, row != NULL);
        EXPECT(trial, json_is_object(json_object_get(row, "exception")) ==
                          is_exempt(&trial->world, one, ask_exceptions));
        counts[one->severity]++;
    }
    for (size_t i = 0; i < SEVERITIES; i++) {
        EXPECT(trial, json_member_int(json_object_get(shown, "counts"), severity_names[i], -1) ==
                          counts[i]);
    }
    json_decref(shown);
}

/* id is 0 for any. The package is given by its URL, or else by its name. */
static void check_search(struct trial *trial, unsigned id, struct package package, bool is_by_url)
{
    struct world *world = &trial->world;
    bool is_any = package.product == ANY;
    json_t *rows = json_array(), *text = is_any      ? json_string("")
                                         : is_by_url ? url_json(package, draw(world, 2) == 0)
                                                     : json_string(name_of(world, package.product));
    struct scan_report *selected;
    struct scan_query query;
    size_t n = 0;

    assert_int_equal(
        scan_query_read(text_of(in_any_case(world, id)), json_bytes(text), &query, NULL), OK);
    selected = scan_query_select(&query, trial->report);
    for (size_t i = 0; i < selected->n_findings; i++) {
        json_array_append_new(rows, scan_finding_json(&selected->findings[i]));
    }
    for (const struct finding *one = trial->model.all; one < trial->model.all + trial->model.n;
         one++) {
        if ((id == 0 || (one->ids & id) != 0) &&
            (is_any || (is_by_url ? is_meant(world, package, one->package, true)
                                  : bytes_equal_string(json_bytes(text),
                                                       name_of(world, one->package.product))))) {
            EXPECT(trial, row_of(world, rows, one) != NULL);
            n++;
        }
    }
    EXPECT(trial, json_array_size(rows) == n);
    scan_report_close(selected);
    json_decref(rows);
    json_decref(text);
}

static void check_searches(struct trial *trial)
{
    for (size_t i = 0; i < COUNT(ids); i++) {
        struct package package = draw_package(&trial->world);

        check_search(trial, 1u << i, (struct package){ANY}, false);
        check_search(trial, 1u << i, package, i % 2 == 0);
        check_search(trial, 0, package, i % 2 == 1);
        check_search(trial, 0, (struct package){package.product, ANY}, true);
    }
}

/* A vulnerable package must not appear a second time, as one without findings. */
static void check_packages(const struct trial *trial)
{
    const struct world *world = &trial->world;
    size_t n = !world->is_grype && places_of(world, world->sound) == 0;

    for (size_t i = 0; i < world->n_records; i++) {
        size_t first = 0;

        while (!is_same_package(world, world->records[first].package, world->records[i].package)) {
            first++;
        }
        n += first == i;
    }
    EXPECT(trial, trial->report->n_packages == n);
}

static void check_gate(struct trial *trial, const struct limits *limits, const char *code)
{
    json_t *gate = gate_json(&trial->world, limits);
    char *text = json_dumps(gate, JSON_COMPACT);
    struct gate_outcome outcome;
    struct query_plan plan;

    if (evidence_guard(&trial->fixture, SCANNER_KEYS, text) != OK) {
        fail_msg("%s: %s", text, trial->fixture.result.why.text);
    }
    query_open(&trial->fixture, (struct query){}, &plan);
    plan.input.asker = &(struct scan_asker){.data = trial, .answer = answer};
    gate_answer(&plan.input, &outcome);
    query_close(&plan);
    if (outcome.result != (code[0] == '\0' ? GATE_PASS : GATE_FAIL) ||
        strcmp(outcome.code, code) != 0) {
        fail_msg("seed %u: expected '%s', but got '%s' from %s", trial->world.seed, code,
                 outcome.code, text);
    }
    free(text);
    json_decref(gate);
}

/* The gate passes at the limits that the model has counted, and fails just below any of them. */
static void check_gates(struct trial *trial)
{
    const struct limits exact = count_for_gate(&trial->world, &trial->model);

    if (is_denied(&trial->world, &trial->model)) {
        check_gate(trial, &exact, "VULNERABILITY_DENIED");
        trial->world.denied.n = 0;
    }
    check_gate(trial, &exact, "");
    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        size_t kind = draw(&trial->world, COUNT(limit_names));
        struct limits lower;

        kind = exact.max[kind][severity] > 0 ? kind : 2;
        for (size_t i = 0; i < COUNT(limit_names) * SEVERITIES; i++) {
            lower.max[i / SEVERITIES][i % SEVERITIES] =
                draw(&trial->world, 2) == 0 ? ANY : exact.max[i / SEVERITIES][i % SEVERITIES];
        }
        lower.max[kind][severity] = exact.max[kind][severity] - 1;
        if (exact.max[kind][severity] > 0) {
            check_gate(trial, &lower, "VULNERABILITY_THRESHOLD");
        }
    }
}

static void try_seed(unsigned seed)
{
    struct trial trial = {.source.report = give_report};

    invent(seed, &trial.world);
    make_model(&trial.world, &trial.model);
    shop_open(&trial.fixture);
    add_exceptions(&trial);
    scanner_cover(&trial.fixture, "**");
    assert_int_equal(evidence_guard(&trial.fixture, SCANNER_KEYS, ""), OK);
    trial.image = runnable_image(&trial.fixture, QUERY_WEB, "web", "1.0");
    add_report(&trial);
    add_vex(&trial);
    check_order(&trial);
    check_list(&trial);
    check_packages(&trial);
    check_searches(&trial);
    check_gates(&trial);
    scan_report_close(trial.report);
    fixture_release(&trial.fixture);
    fuzz_release(&trial.world.fuzz);
}

static void test_reports__are_listed_searched_and_judged_as_the_model_says(void **)
{
    for (unsigned seed = 1; seed <= SEEDS_OF(300u); seed++) {
        try_seed(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reports__are_listed_searched_and_judged_as_the_model_says),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
