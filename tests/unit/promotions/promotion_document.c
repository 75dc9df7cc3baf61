/* A pipeline with all settings, each of which has to have its own type. */

#include "tests/lib/member_trial.h"
#include "tests/lib/test.h"

#include <stdlib.h>
#include <string.h>

/* An apostrophe stands for a quotation mark. */
#define KEY                                                                                        \
    "'-----BEGIN PUBLIC KEY-----\\n"                                                               \
    "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEvS86ECLpGSvwqgvvvjG89a12VFP6\\n"                          \
    "qq5bXI4dTtiQXyO0rCkzjmzTBguMGp9c1zbp8NbOJQXLLTSoXk2dFZddpQ==\\n"                              \
    "-----END PUBLIC KEY-----\\n'"
#define CA                                                                                         \
    "'-----BEGIN CERTIFICATE-----\\n"                                                              \
    "MIIBhDCCASugAwIBAgIUflss+wb3zQo25V1JAGo9O5kus6UwCgYIKoZIzj0EAwIw\\n"                          \
    "DzENMAsGA1UEAwwEcm9vdDAgFw0yNjEyMjMyMjU0NDNaGA8yMTI2MTEyOTIyNTQ0\\n"                          \
    "M1owDzENMAsGA1UEAwwEcm9vdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABF+L\\n"                          \
    "DkvYfM0EtJKfGW+xHXkT/dyCqHoDAWQ3+1m3LmaT/I6Lf5OrkIusfROJngA8eisz\\n"                          \
    "eXVfv1pefYZNa3F+O4KjYzBhMB0GA1UdDgQWBBSK0xnVdR1XggmlIlAFHsQXZ/p3\\n"                          \
    "9jAfBgNVHSMEGDAWgBSK0xnVdR1XggmlIlAFHsQXZ/p39jAPBgNVHRMBAf8EBTAD\\n"                          \
    "AQH/MA4GA1UdDwEB/wQEAwIBBjAKBggqhkjOPQQDAgNHADBEAiBgliWMORHhc0aP\\n"                          \
    "VHouIeyJ8BXmmcTlsHDVWZRwEu7G5QIgbmtYb42+eBTshpb6xrmBxkwYCrooFMxm\\n"                          \
    "QINszHP4YSM=\\n"                                                                              \
    "-----END CERTIFICATE-----\\n'"

static const char whole[] =
    "{'pipeline':'shop','groups':{'sre':['bob','al']},'changes':{'group':'sre','min':2,"
    "'expire':'168h'},'keys':{'ci':{'pem':" KEY
    ",'hash':'sha256','notAfter':'2030-01-01T00:00:00Z','revoked':false,"
    "'builders':['https://b'],'verifiers':['https://v'],'scanners':['https://s']}},"
    "'identities':{'rel':{'root':'acme','issuer':'https://i','subject':'https://s/x',"
    "'notAfter':'2030-01-01T00:00:00Z','revoked':false,'builders':['https://b'],"
    "'verifiers':['https://v'],'scanners':['https://s']},'pk':{'root':'acme',"
    "'x509Subject':{'O':'Acme'}}},'roots':{'acme':{'pem':" CA "}},'timestamps':{'tsa':{'pem':" CA
    "}},'logs':{'rekor':{'pem':" KEY
    "}},'stages':[{'name':'dev','repos':'dev/shop/*','write':'open'},{'name':'test',"
    "'repos':'test/shop/*','write':'promotion-only','from':'dev','gates':[{'id':'a1',"
    "'type':'approvals','mode':'enforce','mandatory':false,'rules':[{'group':'sre',"
    "'min':1},{'users':['bob','al'],'min':1}],'requesterMayApprove':false,"
    "'builderMayApprove':false,'expire':'72h'},{'id':'a2','type':'soak','min':'24h',"
    "'basis':'current-continuous'},{'id':'a3','type':'status','contexts':[{'name':'e2e',"
    "'reporter':'ci','maxAge':'1h'},{'name':'e3','reporters':['ci','cj']}]},{'id':'a4',"
    "'type':'size','maxImage':'1GiB','maxLayer':'1GiB','maxGrowthVsCurrent':'20%'},"
    "{'id':'a5','type':'age','minAge':'1h','maxAge':'30d'},{'id':'a6','type':'version',"
    "'scheme':'semver'},{'id':'a7','type':'annotations','require':{'a':'b'},"
    "'deny':{'c':'d'}},{'id':'a8','type':'drill','kinds':['handover'],'maxAge':'7d',"
    "'maxWriteGap':'5s'},{'id':'a9','type':'shape',"
    "'mediaTypes':['application/vnd.oci.image.index.v1+json'],'artifactTypes':['x/y'],"
    "'platforms':{'require':['linux/amd64'],'exact':true},'topLevelOnly':true,"
    "'noForeignLayers':true,'maxLayers':10},{'id':'b1','type':'signature','keys':['ci'],"
    "'annotations':{'a':'b'},'level':'root','format':'any','min':1,'maxAge':'30d',"
    "'onMissing':'fail'},{'id':'b2','type':'attestation','predicateType':'https://x/y',"
    "'conditions':[{'pointer':'/a','op':'>=','value':80}],'signers':['ci'],'min':1,"
    "'maxAge':'30d','onMissing':'fail'},{'id':'b3','type':'provenance',"
    "'builderIds':['https://b'],'buildTypes':['https://t'],'sourceUri':'git+https://x',"
    "'ref':'refs/heads/main','signers':['ci'],'min':1,'maxAge':'30d',"
    "'onMissing':'fail'}],'auto':'newest','lateReferrers':'include',"
    "'tags':{'version':'semver','channels':['stable'],'keepRevisions':5},"
    "'supersede':'supersede-pending','rollback':{'gates':['a1']},'sync':{'gates':['a1']},"
    "'override':{'group':'sre','min':2,'ttl':'1h'}},{'name':'prod','repos':'prod/shop/*',"
    "'write':'promotion-only','from':'test','gates':[{'id':'b4','type':'vsa',"
    "'verifierIds':['https://v'],'resourceUri':'https://r',"
    "'levels':['SLSA_BUILD_LEVEL_2'],'signers':['ci'],'min':1,'maxAge':'30d',"
    "'onMissing':'fail'},{'id':'b5','type':'sbom','formats':['spdx'],'signed':true,"
    "'perPlatform':false,'denyLicenses':['GPL-3.0-only'],"
    "'denyPackages':[{'purl':'pkg:npm/event-stream','versions':['3.3.6']}],"
    "'signers':['ci'],'min':1,'maxAge':'30d','onMissing':'fail'},{'id':'b6',"
    "'type':'vulnerabilities','signers':['ci'],'min':1,'onMissing':'fail',"
    "'max':{'critical':0,'high':1},'maxFixable':{'medium':3},'maxUnfixable':{'low':3},"
    "'ignore':[{'cve':'CVE-2026-1111','until':'2027-12-01T00:00:00Z','reason':'x',"
    "'by':'bob'}],'deny':['CVE-2021-44228'],'scanners':['https://s'],'dbMaxAge':'48h',"
    "'allPlatforms':true,'scannedWithin':'24h'},{'id':'b7','type':'test-result',"
    "'allowWarnings':true,'signers':['ci'],'min':1,'maxAge':'30d','onMissing':'fail'},"
    "{'id':'b8','type':'human-review','signers':['ci'],'min':1,'maxAge':'30d',"
    "'onMissing':'fail'},{'id':'b9','type':'replicated','nodes':2,'verify':'rehash',"
    "'verifiedWithin':'7d'},{'id':'c1','type':'window','allow':[{'days':['mon','fri'],"
    "'from':'09:00','to':'17:00'}],'deny':[{'since':'2026-12-24T00:00:00Z',"
    "'until':'2026-12-27T00:00:00Z'}],'tz':'Europe/Zurich','tzRule':'CET-1CEST,M3.5.0,"
    "M10.5.0/3'},{'id':'c2','type':'base-image','bases':['base/debian:12'],"
    "'maxAge':'30d'},{'id':'c3','type':'checklist','questions':[{'id':'ticket',"
    "'text':'which','answer':'CHG-#'}]},{'id':'c4','type':'webhook',"
    "'url':'https://gates.example/x','secret':'hook','timeout':'10s','retries':5,"
    "'backoff':'1s','answer':'callback','deadline':'1h','cacheFor':'1h'},{'id':'c5',"
    "'type':'any','gates':[{'id':'x1','type':'soak','min':'1h'},{'id':'x2','type':'age',"
    "'maxAge':'1d'}]}]}]}";

static void test_pipeline__each_member_has_one_type(void **)
{
    char *text = strdup(whole);

    for (char *c = text; *c != '\0'; c++) {
        *c = *c == '\'' ? '"' : *c;
    }
    assert_true(member_trial(text) > 500);
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pipeline__each_member_has_one_type),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
