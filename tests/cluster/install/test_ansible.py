"""Runs the real playbook over SSH, with sudo, against machines with systemd and the real packages.

The tests run in the order of this file, and each continues with the cluster that the one before has left. The manual's
command runs without pipelining, which is Ansible's default. Every other run has the highest verbosity, and fails if its
output or a machine's journal has a secret."""
import pytest

import caisson
import manual
import rights
from workstation import open_workstation, output_or_skip

pytestmark = [pytest.mark.long, rights.needs_namespaces]
PROGRAMS = ("/usr/bin/ansible-playbook", "/usr/sbin/sshd", "ssh", "sudo", "pebble")


@pytest.fixture(scope="module", name="shell")
def _shell(tmp_path_factory):
    with open_workstation(tmp_path_factory.mktemp("ansible"), *PROGRAMS) as opened:
        opened.follow("docs/install/ansible.md")
        yield lambda commands: opened.run(
            [manual.Block(0, "hidden", "", f". tests/manual/machines/ansible.sh\n{commands}")])


def test_a_finished_cluster_needs_no_change(shell):
    shell("""
        echo secret-in-the-configuration secret-of-the-service >>$secrets
        on 1 'echo "# secret-in-the-configuration" >>/etc/caisson/caisson.yaml
            printf "[Service]\\nEnvironment=KEY=secret-of-the-service\\n" |
                install -D -m 600 /dev/stdin /etc/systemd/system/caisson.service.d/key.conf
            systemctl daemon-reload'
        changes_nothing
        playbook_program=$checkout/build/python/bin/ansible-playbook
        changes_nothing --check
        grep -F "executable location = $playbook_program" /tmp/playbook""")


def test_mistakes_stop_it_before_any_change(shell):
    shell("""
        refuses 'without --limit, which leaves out node-3' --limit node-1,node-2
        refuses 'caisson_zone must have' -e caisson_zone=a/b -e caisson_settings=missing \\
            -e "'{caisson_acme: {directory: ftp, eab_key_id: a}}'"
        for message in 'do not exist: /tmp/workstation/missing' 'with https://' 'both eab_key_id'; do
            grep -F -m 1 "$message" /tmp/playbook
        done
        on 1 'mkdir /mnt/shared; touch /mnt/shared/other'
        repack packages/caisson_*.deb 0.12.0~earlier earlier
        refuses 'has other files' -e caisson_backup_place=/mnt/shared -e caisson_backup_host=node-1 \\
            -e caisson_witness=true -e caisson_packages=earlier
        for message in 'cannot become a witness' 'two machines must store' 'does not downgrade'; do
            grep -F -m 1 "$message" /tmp/playbook
        done
        make_certificate
        refuses 'not valid for other.example' -e caisson_name=other.example
        refuses 'the key of another certificate' -e caisson_key=ca.key
        rm registry.crt""")


def test_check_foretells_a_certificate_settings_and_zones(shell):
    shell("""
        serves prometheus/ca.crt 1
        grep 'ca_file: ca.crt' prometheus/prometheus.yml
        start_clients
        make_certificate
        mkdir settings
        echo secret-of-the-webhook secret-of-the-backup >>$secrets
        on 1 'echo KEY=secret-of-the-backup >>/etc/caisson/backup.env'
        printf 'kind: group\\nname: web\\n' >settings/web.yaml
        printf '%s\\n' 'kind: webhook' 'name: chat' 'url: https://chat.example/secret-of-the-webhook' \\
            'events: [image.tagged]' 'repositories: [none]' >settings/chat.yaml
        printf '    %s\\n' 'caisson_settings: settings' 'caisson_ca: ca.crt' 'caisson_backup_keep: 7' \\
            'caisson_zone: "rack-{{ inventory_hostname[-1] }}"' >>inventory.yml
        pipelining=false check_and_run
        grep -x 'add group web' /tmp/check
        grep -x 'caisson node update node-2 --zone rack-2 --yes' /tmp/check
        serves ca.crt 1 2 3
        caisson group show web
        caisson node show node-3 -o json | jq -e '.zone == "rack-3"'
        cmp prometheus/caisson.rules.yml $checkout/scripts/packaging/monitoring/caisson.rules.yml
        cmp prometheus/dashboard.json $checkout/scripts/packaging/monitoring/dashboard.json
        cp prometheus/* .
        echo 'global: {scrape_interval: 1s}' >>prometheus.yml
        start_prometheus
        within 30 ask_prometheus 'count(caisson_metrics_complete{job="caisson"} == 1) == 3'""")


def test_a_certificate_is_renewed_without_a_restart_and_refused_settings_stay_secret(shell):
    shell("""
        refuses 'Set caisson_certificate' -e caisson_certificate=
        processes >/tmp/before
        make_certificate
        sed -i 's|url: https|url: gopher|' settings/chat.yaml
        fails 2 playbook
        grep -m 1 'caisson apply has exited with' /tmp/playbook
        rm settings/chat.yaml
        processes | diff /tmp/before -
        serves ca.crt 1 2 3""")


def test_check_foretells_a_rebuilt_machine_a_fourth_one_and_newer_packages(shell):
    shell("""
        cp prometheus/prometheus.key earlier.key
        rebuild 1
        boot_with_ssh 4
        sed -i 's/^    node-3:/&\\n    node-4:/' inventory.yml
        version=$(dpkg-deb --field packages/caisson_*.deb Version)
        repack packages/caisson_*.deb $version.1 newer
        cp packages/caisson-cli_*.deb newer
        echo '    caisson_packages: newer' >>inventory.yml
        check_and_run
        grep -Fx "caisson: $version -> $version.1" /tmp/check
        grep '^caisson cluster join .* --address 10.0.0.4 --zone rack-4' /tmp/check
        is_healthy 4
        cmp earlier.key prometheus/prometheus.key
        on 1 'caisson backup verify /mnt/backup/caisson'
        on 1 'caisson node delete node-4 --yes'
        within 60 is_healthy
        destroy 4
        sed -i '/node-4/d; /caisson_settings/d' inventory.yml
        stop_clients""")


def test_a_system_is_reinstalled_around_its_data_disk_and_the_backup_moves(shell):
    shell("""
        on 2 'systemctl stop caisson; tar -cC /var/lib/caisson .' >/tmp/disk.tar
        rebuild 2
        copy_to 2 /tmp/disk.tar
        on 2 'tar -xf disk.tar -C /var/lib/caisson'
        playbook -e caisson_backup_host=node-2
        is_healthy
        serves ca.crt 2
        on 2 'systemctl is-active caisson-backup.timer'
        fails 3 on 1 'systemctl is-active caisson-backup.timer'""")


def test_one_machine_is_restored_from_a_snapshot(shell):
    shell("""
        on 3 'systemctl stop caisson; cp -a /var/lib/caisson /root/snapshot; systemctl start caisson'
        within 60 is_healthy
        (cd $clients && release_image 2.0.0 caisson)
        sleep 3 # The leader notes how far each node is once a second.
        on 3 'systemctl stop caisson; find /var/lib/caisson -mindepth 1 -delete; cp -a snapshot/. /var/lib/caisson/'
        on 3 'rm -r snapshot'
        playbook
        is_healthy
        has_release 2.0.0""")


def test_after_a_recovery_the_old_cluster_does_not_start_again(shell):
    shell("""
        for number in 1 2 3; do on $number 'systemctl stop caisson'; done
        without_a_change playbook --check
        grep -m 1 'so the check ends here' /tmp/playbook
        [[ $(changes | grep -c 'Start the installed node') == 3 ]]
        on 3 'caisson cluster recover --data-dir /var/lib/caisson' >/dev/null
        fails 2 playbook
        for number in 1 2; do fails 3 on $number 'systemctl is-active caisson'; done
        on 3 'systemctl start caisson'
        playbook
        is_healthy""")


def test_with_two_machines_rebuilt_it_stops_and_its_advice_recovers_every_image(shell):
    shell("""
        within 60 is_healthy
        rebuild 1 2
        on 3 'systemctl stop ssh'
        fails 2 playbook
        grep -F 'fatal: [node-3]: UNREACHABLE' /tmp/playbook
        fails 1 on 1 'test -e /usr/bin/caisson'
        on 3 'systemctl start ssh'
        fails 2 playbook
        for number in 1 2; do fails 7 curl -s http://10.0.0.$number:5000/readyz; done
        follow_advice 3
        playbook
        is_healthy
        has_all_images""")


def test_its_advice_repairs_one_changed_address_and_then_all_of_them(shell):
    shell("""
        change_address 3 3 13
        on 3 'systemctl restart --no-block caisson'
        within 60 on 3 '(($(systemctl show --property NRestarts --value caisson) >= 3))'
        fails 2 playbook
        grep -F '"  caisson node move --address 10.0.0.13"' /tmp/playbook
        follow_advice 3
        within 60 is_healthy
        change_address 1 1 21
        change_address 2 2 22
        change_address 3 13 23
        refuses 'caisson node move --address 10.0.0.21 --peer 10.0.0.22:5200 --peer 10.0.0.23:5200'
        for number in 1 2 3; do follow_advice $number; done
        playbook
        is_healthy
        [[ $(grep -c '"10.0.0.2[123]:5000"' prometheus/prometheus.yml) == 3 ]]
        has_release 2.0.0""")


def test_the_newest_ansible_foretells_and_builds_a_cluster_with_a_witness_zones_and_acme(shell):
    shell("""
        start_anew
        point_name_to 2 3
        start_pebble
        sed -i 's/node-1:/& {caisson_witness: true, caisson_zone: 1}/' inventory.yml
        sed -i 's/node-\\([23]\\):/& {caisson_zone: \\1}/' inventory.yml
        printf '    %s\\n' 'caisson_ca: acme-root.crt' 'caisson_access_networks: [10.0.0.0/24]' 'caisson_acme:' \\
            '  directory: https://10.0.0.9:14000/dir' '  ca_file: acme.crt' '  eab_key_id: team' \\
            '  eab_key_file: eab.key' >>inventory.yml
        playbook_program=$checkout/build/python/bin/ansible-playbook check_and_run
        grep -x 'caisson cluster init --address 10.0.0.2 --zone 2 .*' /tmp/check
        serves prometheus/ca.crt 1 2 3
        on 1 'caisson status -o json' |
            jq -e '.members | sort_by(.name) | map([.zone, .witness]) == [["1", true], ["2", null], ["3", null]]'
        on 2 'systemctl is-active caisson-backup.timer && caisson backup verify /mnt/backup/caisson'""")


def test_a_witness_and_acme_that_the_inventory_lacks_stay_and_a_rebuilt_node_gets_them(shell):
    shell("""
        cp inventory.yml /tmp/inventory.yml
        { block install/ansible.md caisson_name:; echo '    caisson_ca: acme-root.crt'; } >inventory.yml
        on 3 'sed -i "/^acme:/s/[{,] */\\n  /g; /^acme:/s/}//" /etc/caisson/caisson.yaml; systemctl restart caisson'
        within 60 on 3 'caisson status'
        changes_nothing
        rebuild 1
        refuses 'The other nodes use ACME'
        sed 's/caisson_witness: true, //' /tmp/inventory.yml >inventory.yml
        pipelining=false playbook
        serves acme-root.crt 1 2 3
        on 1 'caisson node show node-1 -o json' | jq -e .witness""")


def test_a_node_that_cannot_start_with_new_acme_settings_gets_the_old_ones_back(shell):
    shell("""
        echo '      listen: "[::]:22"' >>inventory.yml
        fails 2 playbook
        grep -m 1 'has its old configuration again' /tmp/playbook
        within 60 on 1 'caisson status'
        serves acme-root.crt 1 2 3""")


def test_the_last_playbook_installs_a_cluster_and_this_one_upgrades_it_under_load(shell):
    program = output_or_skip(caisson.ROOT / "tests/released/build-old", "previous")
    shell(f"""
        start_anew
        prepare_release {program}
        make_certificate
        ANSIBLE_PIPELINING=true ansible-playbook -i inventory.yml --ask-become-pass \\
            -e caisson_packages=released/packages released/scripts/packaging/ansible/site.yml >/tmp/playbook 2>&1 ||
            {{ tail -n 30 /tmp/playbook; false; }}
        on 1 'caisson status -o json | jq -e ".level == 11"'
        cp prometheus/prometheus.key earlier.key
        log_in
        start_clients {program}
        refuses 'So far, they go to /var/backups/caisson.'
        echo '    caisson_backup_place: /var/backups/caisson' >>inventory.yml""")
    shell("""
        # A fourth node, which the inventory lacks, is down.
        boot_with_ssh 4
        copy_to 4 registry.crt registry.key released/packages/caisson_*.deb
        on 4 'apt-get install ./caisson_0.11.0_*.deb' >/dev/null
        on 1 'caisson join-token create' | on 4 'caisson cluster join --peer 10.0.0.1:5200 --token-file - \\
            --tls-certificate registry.crt --tls-key registry.key'
        within 60 is_healthy 4
        on 4 'systemctl stop caisson'
        without_a_change fails 2 playbook -e caisson_wait_seconds=3
        grep 'TASK .*Wait until the cluster can spare a node' /tmp/playbook
        within 60 caisson node delete node-4 --yes
        destroy 4
        check_and_run
        stop_clients
        within 30 on 1 'caisson status -o json | jq -e ".level == 12"'
        fails 1 on 1 'test -e /var/cache/caisson-ansible/registry.key'
        cmp earlier.key prometheus/prometheus.key
        curl -fsS -u "ansible-prometheus:$(<earlier.key)" https://registry.example:5000/metrics |
            grep -x 'caisson_metrics_complete 1'
        has_all_images""")
