# Ansible on the workstation of production.sh, and clients that keep using the registry. Each machine runs sshd, and has
# the user deploy, whose sudo asks for a password.
# shellcheck shell=bash disable=SC2154 # production.sh sets the variables.
. tests/manual/machines/production.sh
logins=$hardware/ssh
clients=/tmp/clients
secrets=/tmp/secrets # One a line. None may appear in Ansible's output, or in the journal of a machine.
sudo_password=what-sudo-asks-for
export ANSIBLE_SSH_COMMON_ARGS="-F $logins/config" ANSIBLE_SSH_CONTROL_PATH_DIR=$logins/masters ANSIBLE_NOCOLOR=true \
    ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3 LC_ALL=C.UTF-8

# The first Ansible in PATH is the newest, from build/python. Tests use Debian's unless they name another.
ansible-playbook() {
    local code=0 master
    "${playbook_program:-/usr/bin/ansible-playbook}" "$@" <<<$sudo_password || code=$?
    # The connections would outlive a machine that the test destroys.
    for master in "$logins"/masters/*; do ssh -F /dev/null -q -S "$master" -O exit any || true; done
    return $code
}

prepare_ansible() {
    rm /tmp/images/bin/ssh # It stands in for ssh in other pages.
    mkdir $logins
    ssh-keygen -q -t ed25519 -N '' -f $logins/user
    ssh-keygen -q -t ed25519 -N '' -f $logins/host
    echo "* $(<$logins/host.pub)" >$logins/known
    printf '%s\n' 'User deploy' "IdentityFile $logins/user" 'IdentitiesOnly yes' "UserKnownHostsFile $logins/known" \
        >$logins/config
    echo $sudo_password >$secrets
    ln -s "$checkout/scripts/packaging/ansible" caisson-ansible
    ln -s $given/packages packages
}

boot_with_ssh() { # NUMBER...: without sources of packages, which they could not reach
    local number
    boot "$@"
    for number; do
        on "$number" "rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/*
            rm -rf /etc/ssh/ssh_host_* /etc/ssh/sshd_config.d/* /etc/sudoers.d/* /root/.ansible
            useradd --create-home --groups sudo deploy
            echo deploy:$sudo_password | chpasswd
            install -d -o deploy -m 700 /home/deploy/.ssh
            echo '$(<$logins/user.pub)' >/home/deploy/.ssh/authorized_keys
            install -m 600 /dev/stdin /etc/ssh/ssh_host_ed25519_key
            echo 'PermitRootLogin no' >/etc/ssh/sshd_config.d/root.conf
            systemctl start systemd-user-sessions ssh" <$logins/host
    done
}

rebuild() { # NUMBER...: as an operator would, who first stops the service
    local number
    for number; do on "$number" 'systemctl stop caisson'; done
    destroy "$@"
    boot_with_ssh "$@"
}

start_anew() { # Three empty machines, and the manual's inventory.
    # shellcheck disable=SC2046
    destroy $(running)
    rm -rf registry.crt registry.key prometheus settings admin.pw $clients
    point_name_to 1 2 3
    block install/ansible.md caisson_name: >inventory.yml
    boot_with_ssh 1 2 3
}

change_address() { # NUMBER OLD NEW: the last bytes of the addresses
    on "$1" "ip address del 10.0.0.$2/24 dev eth0; ip address add 10.0.0.$3/24 dev eth0"
    sed "s/^10.0.0.$2 /10.0.0.$3 /" /etc/hosts >$given/hosts
    cp $given/hosts /etc/hosts
}

repack() { # PACKAGE VERSION FOLDER [COMMANDS]: builds it with another version. The commands change its files.
    local files
    files=$(mktemp -d)/files
    dpkg-deb --raw-extract "$1" "$files"
    sed -i "s/^Version: .*/Version: $2/" "$files/DEBIAN/control"
    (cd "$files" && eval "${4:-}")
    mkdir -p "$3"
    dpkg-deb --root-owner-group -Znone --build "$files" "$3" >/dev/null
    rm -r "$files"
}

# Makes the folder `released` with the packages, the playbook and the inventory of the last release.
prepare_release() { # PROGRAM: from tests/released/build-old
    local sources=$PWD/released/scripts/packaging
    mkdir released
    tar -xf "${1%/*}/source.tar" -C released scripts/packaging docs/install/ansible.md
    # shellcheck disable=SC2016
    sed -n '/^```yaml/,/^```$/{/^```/!p}' released/docs/install/ansible.md >inventory.yml
    repack packages/caisson-cli_*.deb 0.11.0 released/packages "install $1 usr/lib/caisson/cli/caisson-linux-*"
    repack packages/caisson_*.deb 0.11.0 released/packages "install $1 usr/bin/caisson
        cp $sources/debian/{postinst,prerm,postrm} DEBIAN
        cp $sources/caisson.yaml usr/share/caisson
        cp $sources/monitoring/* usr/share/doc/caisson/examples/monitoring
        for unit in $sources/*.in; do
            sed 's|@PROGRAM@|/usr/bin/caisson|' \$unit >usr/lib/systemd/system/\$(basename \$unit .in)
        done"
}

# --- runs of the playbook ---------------------------------------------------------------------------------------------

# Ansible's module slurp returns files in base64, so this also decodes what may be base64.
has_no_secret() { # FILE
    local number
    for number in $(running); do
        on "$number" 'cd /etc/caisson && grep -h . admin-password prometheus.key || true' >>$secrets 2>/dev/null
    done
    [[ ! -s registry.key ]] || grep -v '^-----' registry.key | grep -E '.{20}' >>$secrets
    python3 - "$1" $secrets <<'END'
import base64, re, sys
text = open(sys.argv[1], "rb").read()
text += b"\n".join(base64.b64decode(run + b"A" * (-len(run) % 4)) for run in re.findall(rb"[A-Za-z0-9+/]{24,}", text))
known = set(open(sys.argv[2], "rb").read().split())
for pattern in (rb"caisson-join-1|PRIVATE KEY|cai_[0-9a-f]{20}", *map(re.escape, known)):
    if found := re.search(pattern, text):
        sys.exit(f"{sys.argv[1]} has a secret: {text[max(found.start() - 300, 0):found.end()]}")
END
}

machines_keep_no_secret() { # Ansible has left nothing in their journals and temporary files.
    local number
    for number in $(running); do
        on "$number" 'journalctl --quiet --all --output export --cursor-file /run/ansible-cursor'
    done >/tmp/journals
    has_no_secret /tmp/journals || return
    for number in $(running); do
        on "$number" '! find /home/deploy/.ansible /root/.ansible /run/caisson-ansible.* /tmp/ansible* -type f \
            2>/dev/null | grep .' || return
    done
}

# shellcheck disable=SC2120 # The tests pass options.
playbook() { # [OPTIONS]: keeps its output in /tmp/playbook. Pipelining is on, unless pipelining=false.
    local code=0 began=$SECONDS
    ANSIBLE_PIPELINING=${pipelining:-true} eval "$(block install/ansible.md ansible-playbook) -vvvvvv --diff $*" \
        >/tmp/playbook 2>&1 || code=$?
    grep -A 12 -E '^(fatal:|failed:|ERROR|.ERROR)' /tmp/playbook | cut -c 1-300 | tail -n 40 || true
    grep -E ' : ok=' /tmp/playbook || true
    echo "playbook $*: $((SECONDS - began)) s"
    has_no_secret /tmp/playbook && machines_keep_no_secret || return 99
    return $code
}

changes() { # Prints each task of the last run that has reported a change, with the machine.
    awk '/^TASK \[/ { sub(/ \*+$/, ""); task = $0 }
        /^changed: \[/ { sub(/\]$/, "", $2); print task, $2 "]" }' /tmp/playbook | sort -u
}

processes() { # Prints the process of each node, and when it started.
    local number
    for number in $(running); do
        on "$number" 'systemctl show -p MainPID -p ExecMainStartTimestampMonotonic caisson'
    done
}

everything() { # Prints the state of all that the playbook could change.
    local number
    processes
    find . -printf '%p %m %s %T@\n' | sort
    for number in $(running); do
        # shellcheck disable=SC2016
        on "$number" 'places="/etc /mnt /usr/bin/caisson /usr/lib/caisson /var/backups /var/cache/caisson-ansible
                /var/lib/apt/lists /var/lib/dpkg/status /var/lib/caisson/node.json /var/lib/caisson/tls"
            find $places -printf "%p %m %u %s %T@\n" 2>/dev/null | sort
            ls -A /var/lib/caisson
            systemctl is-active caisson caisson-backup.timer || true
            caisson config export 2>/dev/null || true
            caisson node list -o json 2>/dev/null | jq -c ".members[] | [.id, .address, .zone]"'
    done
}

join_tokens() {
    local number
    for number in $(running); do on "$number" 'caisson join-token list -q 2>/dev/null || true'; done | sort -u
}

without_a_change() { # COMMAND...
    everything >/tmp/everything
    join_tokens >/tmp/tokens
    "$@"
    everything | diff /tmp/everything -
    [[ -z $(join_tokens | comm -13 /tmp/tokens -) ]] # Earlier ones may have expired.
}

refuses() { # MESSAGE [OPTIONS]: the playbook stops with that message, before it changes anything
    without_a_change fails 2 playbook "${@:2}"
    grep -A 20 '^fatal:' /tmp/playbook | grep -F -m 1 -- "$1"
}

changes_nothing() { # [OPTIONS]
    without_a_change playbook "$@"
    [[ -z $(changes | tee /dev/stderr) ]]
}

# --check changes nothing, and reports the changes of the real run that follows. Its output stays in /tmp/check.
check_and_run() { # [OPTIONS]
    without_a_change playbook --check "$@"
    cp /tmp/playbook /tmp/check
    changes >/tmp/foretold
    playbook "$@"
    changes | diff /tmp/foretold -
    [[ -s /tmp/foretold ]]
}

follow_advice() { # NUMBER: runs the commands that the last run has printed for that machine
    sed -n "/^fatal: \[node-$1\]/,/^}/"'s/^ *"  \(systemctl .*\|caisson .*\)",\?$/\1/p' /tmp/playbook >/tmp/advice
    grep . /tmp/advice
    on "$1" "$(</tmp/advice)"
}

# --- clients ----------------------------------------------------------------------------------------------------------

log_in() {
    on "${1:-1}" 'cat /etc/caisson/admin-password' >admin.pw
    within 60 caisson login registry.example:5000 --user admin --password-file admin.pw
    skopeo login --username admin --password-stdin registry.example:5000 <admin.pw
}

release_image() { # TAG PROGRAM: pushes it to dev, promotes it to prod, and pulls it from there
    mkdir -p layer
    head -c 200000 /dev/urandom >layer/file
    tar -cf layer.tar layer
    skopeo copy -q tarball:layer.tar "docker://registry.example:5000/dev/shop/web:$1" &&
        "$2" promote "dev/shop/web:$1" --wait 1m && "$2" promote "test/shop/web:$1" --wait 1m &&
        echo "$1" >>acknowledged && skopeo copy -q "docker://registry.example:5000/prod/shop/web:$1" dir:pulled
}

start_clients() { # [PROGRAM]: the command line with which they promote
    mkdir $clients
    # Release 0.11 has no defaults for `write` and `from`.
    cat >$clients/shop.yaml <<END
kind: pipeline
name: shop
stages:
- {name: dev, repositories: "dev/shop/*", write: open}
- {name: test, repositories: "test/shop/*", write: promotion-only, from: dev}
- {name: prod, repositories: "prod/shop/*", write: promotion-only, from: test}
END
    "${1:-caisson}" apply -f $clients/shop.yaml
    (
        cd $clients || exit
        until [[ -e stop ]]; do
            release_image "1.0.$(date +%s)" "${1:-caisson}" || echo FAILED
            sleep 2
        done
        touch stopped
    ) >$clients/log 2>&1 &
    disown
}

stop_clients() { # None of their requests has failed.
    touch $clients/stop
    within 60 test -e $clients/stopped
    fails 1 grep -B 3 FAILED $clients/log
    (($(wc -l <$clients/acknowledged) >= 10))
}

has_all_images() {
    local tag
    while read -r tag; do has_release "$tag"; done <$clients/acknowledged
}

# --- ACME -------------------------------------------------------------------------------------------------------------

start_pebble() { # It requires eab.key. Its own certificate is acme.crt, and the root of its CA is acme-root.crt.
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble \
        -addext subjectAltName=IP:10.0.0.9 -keyout /tmp/pebble.key -out acme.crt 2>/dev/null
    openssl rand -hex 22 | tee -a $secrets >eab.key
    jq -n --arg key "$(<eab.key)" '{pebble: {listenAddress: "10.0.0.9:14000", managementListenAddress: "10.0.0.9:15000",
        certificate: "/tmp/workstation/acme.crt", privateKey: "/tmp/pebble.key", httpPort: 80, tlsPort: 443,
        externalAccountBindingRequired: true, externalAccountMACKeys: {team: $key}}}' >/tmp/pebble.json
    PEBBLE_VA_NOSLEEP=1 pebble -config /tmp/pebble.json >/tmp/pebble.log 2>&1 &
    disown
    within 20 curl -fsS --cacert acme.crt -o acme-root.crt https://10.0.0.9:15000/roots/0
}

serves() { # CA NUMBER...: these nodes have a certificate of that CA
    local number
    for number in "${@:2}"; do
        curl -fsS --cacert "$1" --connect-to "::10.0.0.$number:" https://registry.example:5000/readyz
    done
}
