# The upgrade from a package whose configuration has `open: loopback`, for test_production.py. Machines 1 to 3 are a
# cluster, so `cluster init` and `cluster join` have edited their configurations. Nothing has edited that of machine 4.
# shellcheck shell=bash disable=SC2046
warning='open: every user of this machine is an administrator'

upgrade() { # NUMBER: the node stays open, and everything warns of it
    on "$1" "cp /etc/caisson/caisson.yaml before.yaml
        { $(block operate/upgrades.md 'apt install'); } 2>&1"
    grep "$warning" /tmp/printed
    on "$1" 'cmp /etc/caisson/caisson.yaml before.yaml; caisson health --wait 60s'
    [[ $(anonymous_status "$1") == 200 ]]
    on "$1" 'journalctl --unit caisson' | grep "$warning"
    fails 1 on "$1" 'caisson doctor'
    grep "^warning  *configuration: $warning" /tmp/printed
}

destroy $(running)
boot 1 2 3 4
point_name_to 1 2 3
for number in 1 2 3 4; do on $number 'apt install /given/released.deb'; done

on 4 'systemctl stop caisson' # That release cannot tell the package that the node is alone.
upgrade 4
# Every client of this proxy looks local.
on 4 'systemd-run systemd-socket-activate -l 8000 /lib/systemd/systemd-socket-proxyd 127.0.0.1:5000
    cat /etc/caisson/admin-password' >admin.pw
doctor() { caisson doctor --server http://10.0.0.4:8000 --user admin --password-file admin.pw >findings; }
within 20 curl -fsS http://10.0.0.4:8000/readyz
fails 1 doctor
grep '^ERROR  *access: anyone who can reach' findings
close_node 4
on 4 'caisson health --wait 60s'
doctor
only_root_needs_no_login 4
destroy 4

on 1 'caisson cluster init'
command=$(printed_join)
on 2 "$command"
on 3 "$command"
within 60 on 1 'caisson status'

# The cluster is too old to be upgraded node by node. The package says so, and leaves the old process running.
close_node 2
within 60 on 1 'caisson status'
on 1 "systemctl show --property MainPID caisson >before
    { $(block operate/upgrades.md 'apt install'); } 2>&1"
grep 'stop all its nodes, upgrade them all' /tmp/printed
on 1 'systemctl show --property MainPID caisson | cmp - before'
for number in 1 2 3; do on $number 'systemctl stop caisson'; done
on 1 'systemctl start caisson'
on 2 "$(block operate/upgrades.md 'apt install')"
upgrade 3
within 60 on 1 'caisson status'
on 1 'caisson gc run --yes; caisson backup create backups'
for number in 1 3; do
    within 60 on 1 'caisson status'
    close_node $number
done
within 60 on 1 'caisson status'
only_root_needs_no_login 1 2 3
