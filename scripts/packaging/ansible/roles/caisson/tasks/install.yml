# A node that cannot start would block systemctl forever.
- name: Start the installed node
  caisson_change:
    commands: [systemctl enable --now --no-block caisson]
  when: inventory_hostname in caisson_cluster.to_start

- name: Give the nodes time to find each other
  ansible.builtin.include_tasks: state.yml
  when: not ansible_check_mode and not caisson_cluster.is_complete and caisson_cluster.has_program

- name: Install the packages on machines outside of a cluster
  ansible.builtin.include_tasks: packages.yml
  when: inventory_hostname in caisson_cluster.to_install

- name: Ask the new nodes
  ansible.builtin.include_tasks: state.yml
  when: not ansible_check_mode and caisson_cluster.to_install != []

- name: Say what --check cannot know
  ansible.builtin.debug:
    msg: >-
      This machine has data, but its node does not run. Only a real run can find out what else it needs.
      {{ '' if caisson_cluster.working else 'No cluster has a quorum without it, so the check ends here.' }}
  when: inventory_hostname in caisson_cluster.unknown

- name: End the check
  ansible.builtin.meta: end_host
  when: caisson_cluster.unknown != [] and caisson_cluster.working == []
