# The environment of the pages on logins: the cluster of machines.sh at https://registry.example, and, if it is
# set, the real $DIRECTORY (openldap or samba) at 10.0.0.9 under the names in $NAMES. Its users are those of
# tests/support/programs. For the sandbox of manual.py.
# shellcheck shell=bash
checkout=$PWD
export PORT=443 settings="access_networks: [10.0.0.0/8]"
# shellcheck source=tests/manual/machines/machines.sh
. tests/manual/machines/machines.sh
printf '10.0.0.%d registry.example\n' 1 2 3 >hosts
mount --bind hosts /etc/hosts
export SSL_CERT_FILE=$CAISSON_CA_FILE CURL_CA_BUNDLE=$CAISSON_CA_FILE
mkdir work
cd work || exit

# add_host ADDRESS NAME...
add_host() {
    local name
    ip address add "$1/32" dev lo
    for name in "${@:2}"; do echo "$1 $name" >>../hosts; done
}

# start_directory openldap|samba ADDRESS NAME...
start_directory() {
    add_host "${@:2}"
    python3 "$checkout/tests/support/cluster/directory.py" "$@" >"$1.log" 2>&1 &
    for _ in {1..1200}; do
        ! grep -qs ready "$1.log" || return 0
        sleep 0.1
    done
    cat "$1.log"
    return 1
}

# shellcheck disable=SC2086 # Several names.
if [[ -n ${DIRECTORY:-} ]]; then
    start_directory "$DIRECTORY" 10.0.0.9 ${NAMES:-}
else
    add_host 10.0.0.9 ${NAMES:-}
fi
