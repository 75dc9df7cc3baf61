# The cluster cannot be healthy before this step, so it is enough that all nodes run.
- name: Wait until all nodes are reachable
  ansible.builtin.command: caisson status -o json
  register: caisson_reach
  changed_when: false
  failed_when: caisson_reach.stdout == ''
  until: caisson_reach.stdout != '' and (caisson_reach.stdout | from_json).members | rejectattr('reachable') | list == []
  retries: "{{ caisson_wait_seconds | int // 3 }}"
  delay: 3

# On a node of a cluster, `cluster init` only corrects the configuration. With -q, it prints no join token.
- name: Open the node to clients
  ansible.builtin.command: caisson cluster init {{ caisson_tls_options }} -q
  changed_when: true
