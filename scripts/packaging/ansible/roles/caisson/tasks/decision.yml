- name: Ask for advice
  ansible.builtin.command: caisson doctor
  register: caisson_doctor
  check_mode: false
  changed_when: false
  failed_when: false

- name: Stop, because no cluster has a quorum
  ansible.builtin.fail:
    msg: >-
      {{ caisson_doctor.stdout_lines + caisson_doctor.stderr_lines
         + ['', 'This machine has data, but no cluster has a quorum. No cluster was created. Do not rebuild this machine.']
         + (caisson_server_advice if inventory_hostname in caisson_cluster.servers else caisson_witness_advice) }}
  when: caisson_cluster.working == []
  vars:
    caisson_server_advice:
      - If you have already recovered a node, start it. If the other nodes are permanently lost, run these commands on
      - one server that has data, as root. Do not choose a witness, which has no layers.
      - "  systemctl stop caisson"
      - "  caisson cluster recover --data-dir /var/lib/caisson"
      - "  systemctl start caisson"
      - Then run the playbook again. The manual's page "In an emergency" says how to choose the machine.
    caisson_witness_advice:
      - It is a witness, which has no layers. Recover the cluster on a server. If no server has data, restore a backup.

- name: Count the repositories
  ansible.builtin.command: caisson repository list -q
  register: caisson_repositories
  check_mode: false
  changed_when: false
  failed_when: false

- name: Stop, because the machines run different registries
  ansible.builtin.fail:
    msg:
      - >-
        This machine belongs to the cluster {{ caisson_machine.cluster }}, which has
        {{ caisson_repositories.stdout_lines | length if caisson_repositories.rc == 0 else 'an unknown number of' }}
        repositories. Other machines run another cluster, so nothing was joined. Do not rebuild any machine yet.
      - >-
        Run `systemctl stop caisson` on the machines of the cluster that you give up, and run the playbook again.
        After a recovery, give up the old cluster. The next run joins only nodes that the other cluster succeeds,
        and tells you what to do about the rest.
