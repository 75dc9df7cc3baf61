# An earlier run may have stopped at a node that did not restart.
- name: Check the earlier upgrades
  ansible.builtin.import_tasks: version.yml

- name: Upgrade the nodes, one at a time
  ansible.builtin.include_tasks: upgrade_node.yml
  loop: "{{ caisson_cluster.outdated }}"
  loop_control:
    loop_var: caisson_turn
