/* The addresses of roles, only as strings: no test may send anything to a default one. */

#include "node/s3/role_url.h"
#include "tests/lib/test.h"

#include <string.h>

#define FULL     "AWS_CONTAINER_CREDENTIALS_FULL_URI"
#define RELATIVE "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
#define MODE     "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"

static const struct row {
    const char *role, *region;
    const char *url;          /* NULL: refused. */
    const char *variables[5]; /* Names and values. */
} rows[] = {
    {"web-identity", "eu-west-1", "https://sts.eu-west-1.amazonaws.com", {}},
    {"web-identity", "cn-north-1", "https://sts.cn-north-1.amazonaws.com.cn", {}},
    {"web-identity", "eusc-de-east-1", "https://sts.eusc-de-east-1.amazonaws.eu", {}},
    {"web-identity", "us-gov-west-1", "https://sts.us-gov-west-1.amazonaws.com", {}},
    {"web-identity", "us-iso-east-1", "https://sts.us-iso-east-1.c2s.ic.gov", {}},
    {"web-identity", "us-isob-east-1", "https://sts.us-isob-east-1.sc2s.sgov.gov", {}},
    {"web-identity", "eu-isoe-west-1", "https://sts.eu-isoe-west-1.cloud.adc-e.uk", {}},
    {"web-identity", "us-isof-south-1", "https://sts.us-isof-south-1.csp.hci.ic.gov", {}},
    {"web-identity", "r", "https://sts.b.amazonaws.com", {"AWS_DEFAULT_REGION", "b"}},
    {"web-identity",
     "r",
     "https://sts.a.amazonaws.com",
     {"AWS_DEFAULT_REGION", "b", "AWS_REGION", "a"}},
    {"web-identity", "r", "https://b", {"AWS_ENDPOINT_URL", "https://b"}},
    {"web-identity",
     "r",
     "https://a",
     {"AWS_ENDPOINT_URL", "https://b", "AWS_ENDPOINT_URL_STS", "https://a/"}},
    {"web-identity", "example.com/", NULL, {}},
    {"web-identity", "", NULL, {}},
    {"container", "r", "http://169.254.170.2/v2/keys", {RELATIVE, "/v2/keys"}},
    {"container", "r", "http://a/keys/", {FULL, "http://a/keys/"}},
    {"container", "r", "http://a/keys", {FULL, "http://a/", RELATIVE, "/keys"}},
    {"container", "r", NULL, {RELATIVE, "@example.com/"}},
    {"container", "r", NULL, {}},
    {"instance", "r", "http://169.254.169.254", {}},
    {"instance", "r", "http://[fd00:ec2::254]", {MODE, "ipv6"}},
    {"instance", "r", "http://a", {MODE, "IPv6", "AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://a/"}},
    {"instance", "r", NULL, {"AWS_EC2_METADATA_DISABLED", "true"}},
};

static const struct row *row;

static const char *variable(const char *name)
{
    for (const char *const *at = row->variables; *at != NULL; at += 2) {
        if (strcmp(at[0], name) == 0) {
            return at[1];
        }
    }
    return "";
}

static void test_role_url__is_the_given_one_or_the_default(void **)
{
    for (row = rows; row < rows + sizeof rows / sizeof rows[0]; row++) {
        struct buffer url;

        buffer_init(&url, 100);
        assert_int_equal(s3_role_url(row->role, row->region, variable, &url, NULL),
                         row->url != NULL ? OK : ERROR_INVALID);
        assert_string_equal(buffer_string(&url), row->url != NULL ? row->url : "");
        buffer_release(&url);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_role_url__is_the_given_one_or_the_default),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
