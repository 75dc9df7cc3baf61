# Sets caisson_machine to the state of this machine, and caisson_cluster to what follows from the states of all machines.
- name: Read the state of the machine
  caisson_state:
    name: "{{ inventory_hostname }}"
    address: "{{ caisson_address }}"
    main_address: "{{ ansible_facts.default_ipv4.address | default(ansible_facts.all_ipv4_addresses[0]) | default('') }}"
    witness: "{{ caisson_witness }}"
    zone: "{{ '' if caisson_zone is none else caisson_zone | string }}"
    versions: "{{ (caisson_server_packages + caisson_cli_packages) | caisson_package_versions }}"
    tls: "{{ caisson_tls }}"
    tls_name: "{{ '' if caisson_certificate or caisson_acme else caisson_name }}"
    backup_place: "{{ caisson_backup_place }}"
    timer_mark: "{{ caisson_timer_mark }}"
    wait: "{{ caisson_cluster is defined }}"
  register: caisson_state

- name: Compare the machines
  ansible.builtin.set_fact:
    caisson_machine: "{{ caisson_state.machine }}"
    caisson_cluster: >-
      {{ caisson_hosts | map('extract', hostvars, ['caisson_state', 'machine']) | list | caisson_survey(ansible_check_mode) }}

# The playbook does not move the node itself, because a mistake in the inventory would then cut it off.
- name: Stop, because the address of a node has changed
  ansible.builtin.fail:
    msg:
      - >-
        The cluster knows {{ caisson_machine.node }} at {{ caisson_machine.stored_host }}, but its address is now
        {{ caisson_machine.host }}. If that is wrong, correct the machine's address or its caisson_address.
      - Otherwise, run this command as root on {{ inventory_hostname }}, and then run the playbook again.
      - "  {{ caisson_cluster.moves[inventory_hostname] }}"
  when: inventory_hostname in caisson_cluster.moves
