# Ansible on the workstation of production.sh, and clients that keep using the registry.
# shellcheck shell=bash disable=SC2154 # production.sh sets the variables.
. tests/manual/machines/production.sh
# The machines have no SSH server, so Ansible gets a program with the same arguments and exit codes.
export ANSIBLE_SSH_EXECUTABLE=$hardware/ssh ANSIBLE_SSH_TRANSFER_METHOD=piped ANSIBLE_PIPELINING=true \
    ANSIBLE_REMOTE_USER=root ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3 ANSIBLE_NOCOLOR=true LC_ALL=C.UTF-8

# The first Ansible in PATH is the newest, from build/python. Tests use Debian's unless they name another.
ansible-playbook() { "${playbook_program:-/usr/bin/ansible-playbook}" "$@"; }

prepare_ansible() {
    cat >$hardware/ssh <<END
#!/bin/bash
host=\${*: -2:1}
[[ -e $hardware/\${host#node-}.pid ]] || { echo "ssh: connect to host \$host port 22: No route to host" >&2; exit 255; }
exec nsenter --target "\$(<$hardware/\${host#node-}.pid)" --mount --uts --ipc --net --pid --root --wdns=/root \\
    env -i HOME=/root PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 sh -c "\${*: -1}"
END
    chmod +x $hardware/ssh
    ln -s "$checkout/scripts/packaging/ansible" caisson-ansible
    ln -s $given/packages packages
}

boot_offline() { # NUMBER...: without sources of packages, which they could not reach
    local number
    boot "$@"
    for number; do on "$number" 'rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/*'; done
}

rebuild() { # NUMBER...: as an operator would, who first stops the service
    local number
    for number; do on "$number" 'systemctl stop caisson'; done
    destroy "$@"
    boot_offline "$@"
}

# shellcheck disable=SC2120 # The tests pass options.
playbook() { # [OPTIONS]: keeps its output in /tmp/playbook, which must have no secret however much it prints
    local code=0
    eval "$(block install/ansible.md ansible-playbook) -vvv --diff $*" >/tmp/playbook 2>&1 </dev/null || code=$?
    grep -A 25 '^fatal:' /tmp/playbook | cut -c 1-300 | tail -n 60 || true
    tail -n 6 /tmp/playbook
    ! grep -E 'caisson-join-1|PRIVATE KEY|cai_[0-9a-f]{20}' /tmp/playbook || return 99
    [[ ! -s admin.pw ]] || ! grep -Ff admin.pw /tmp/playbook || return 99
    return $code
}

processes() { # Prints the process of each node, and when it started.
    local number
    for number in $(running); do on "$number" 'systemctl show -p MainPID -p ExecMainStartTimestampMonotonic caisson'; done
}

changes_nothing() {
    processes >/tmp/processes
    playbook
    fails 1 grep 'changed=[1-9]' /tmp/playbook
    processes | diff /tmp/processes -
}

log_in() {
    on 1 'cat /etc/caisson/admin-password' >admin.pw
    within 60 caisson login registry.example:5000 --user admin --password-file admin.pw
    skopeo login --username admin --password-stdin registry.example:5000 <admin.pw
}

# The tags that were acknowledged are in the file `acknowledged`.
start_clients() {
    rm -f stop-clients clients.code
    (
        until [[ -e stop-clients ]]; do
            tag=$(date +%s%N)
            mkdir -p "/tmp/image-$tag/layer"
            head -c 200000 /dev/urandom >"/tmp/image-$tag/layer/file"
            tar -cf "/tmp/image-$tag/layer.tar" -C "/tmp/image-$tag" layer
            skopeo copy -q "tarball:/tmp/image-$tag/layer.tar" "docker://registry.example:5000/prod/shop/web:$tag" &&
                echo "$tag" >>acknowledged &&
                skopeo copy -q "docker://registry.example:5000/prod/shop/web:$tag" "dir:/tmp/image-$tag/pulled" ||
                echo "FAILED: $tag"
            rm -r "/tmp/image-$tag"
            sleep 1
        done
        echo 0 >clients.code
    ) >clients.log 2>&1 &
    disown
}

stop_clients() { # None of their requests has failed.
    touch stop-clients
    within 60 test -s clients.code
    fails 1 grep -B 1 FAILED clients.log
    (($(wc -l <acknowledged) >= 10))
}

has_all_images() {
    local tag
    while read -r tag; do has_release "$tag"; done <acknowledged
}
