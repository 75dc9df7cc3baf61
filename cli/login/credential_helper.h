#ifndef CLI_LOGIN_CREDENTIAL_HELPER_H
#define CLI_LOGIN_CREDENTIAL_HELPER_H

/* docker-credential-caisson is this program under another name. Docker, podman, skopeo, helm, oras
 * and crane run it with one word and exchange JSON with it, as
 * github.com/docker/docker-credential-helpers describes:
 *
 * get     a host on standard input; {"ServerURL", "Username", "Secret"} on standard output
 * store   {"ServerURL", "Username", "Secret"} on standard input
 * erase   a host on standard input
 * list    {HOST: USER} on standard output
 *
 * Errors are printed on standard output with exit code 1, because clients show them. */

bool credential_helper_is_meant(const char *program);
int credential_helper_run(int argc, char **argv);

#endif
