# An earlier run may have stopped at a node that did not restart.
- name: Check the earlier upgrades
  ansible.builtin.import_tasks: version.yml

- name: Look for newer packages
  ansible.builtin.apt:
    deb: "{{ item }}"
  loop: "{{ caisson_cached_packages }}"
  check_mode: true
  register: caisson_newer

- name: Upgrade the nodes, one at a time
  ansible.builtin.include_tasks: upgrade_node.yml
  loop: "{{ caisson_hosts }}"
  loop_control:
    loop_var: caisson_turn
  when: inventory_hostname == caisson_turn and caisson_newer is changed
