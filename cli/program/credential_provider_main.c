/* caisson-credential-provider: for Kubernetes nodes, which lack our libraries. It is linked
 * statically, and needs neither a network nor a file, because a node accepts a pod's token as a
 * password. `caisson credential-provider` exchanges the token for a key instead. */

#include "cli/cli.h"
#include "cli/login/kubelet.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>

#define USER "kubelet" /* Any name will do: the token says who it is. */

static const char usage[] =
    "Usage: caisson-credential-provider [--help | --version]\n"
    "\n"
    "The kubelet runs this program to pull images with the permissions of a pod's\n"
    "service account. It reads a CredentialProviderRequest from standard input, and\n"
    "returns the request's token as the password for the image's registry. In the\n"
    "kubelet's configuration, set \"cacheType: Token\" and do not set \"args\".\n";

int main(int argc, char **argv)
{
    struct kubelet_request request;
    int code;

    if (argc == 2 && strcmp(argv[1], "--help") == 0) {
        return fputs(usage, stdout) != EOF && fflush(stdout) == 0 ? CLI_OK : CLI_FAILED;
    }
    if (argc == 2 && strcmp(argv[1], "--version") == 0) {
        return puts("caisson-credential-provider " CAISSON_VERSION) != EOF && fflush(stdout) == 0
                   ? CLI_OK
                   : CLI_FAILED;
    }
    if (argc > 1) {
        return cli_fail(CLI_USAGE, "caisson-credential-provider takes no arguments: remove "
                                   "\"args\" from the kubelet's configuration");
    }
    code = kubelet_read(&request);
    /* Not kept: the kubelet knows when the token ends, and renews it in time. */
    code = code == CLI_OK ? kubelet_answer(&request, USER, request.token, 0) : code;
    kubelet_release(&request);
    return code;
}
