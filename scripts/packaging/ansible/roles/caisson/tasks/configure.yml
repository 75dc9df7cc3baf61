# The cluster cannot be healthy before this step, so it is enough that all nodes run.
- name: Wait until all nodes are reachable
  ansible.builtin.command: caisson status -o json
  register: caisson_reach
  changed_when: false
  failed_when: caisson_reach.stdout == ''
  until: caisson_reach.stdout != '' and (caisson_reach.stdout | from_json).members | rejectattr('reachable') | list == []
  retries: "{{ caisson_wait_seconds | int // 3 }}"
  delay: 3
  when: not ansible_check_mode

- name: Prepare the node for ACME
  ansible.builtin.import_tasks: acme_node.yml
  when: caisson_acme | length > 0 and caisson_cluster.has_acme
  vars:
    caisson_restart: false

# On a node of a cluster, `cluster init` only corrects the configuration.
- name: Open the node to clients
  caisson_change:
    commands: ["caisson cluster init {{ caisson_name_option }}"]
    tls: "{{ caisson_tls }}"
