- name: Upgrade one node
  when: inventory_hostname == caisson_turn
  block:
    - name: Wait before the upgrade
      ansible.builtin.import_tasks: healthy.yml

    - name: Install the newer packages
      ansible.builtin.import_tasks: packages.yml

    - name: Wait until the node has caught up
      ansible.builtin.command: caisson health --safe --wait {{ caisson_wait_seconds | int }}s
      changed_when: false
      when: not ansible_check_mode

- name: Ask the nodes after the upgrade
  ansible.builtin.include_tasks: state.yml
  when: not ansible_check_mode

- name: Check the upgrade
  ansible.builtin.import_tasks: version.yml
