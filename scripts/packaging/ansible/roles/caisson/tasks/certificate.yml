# On a node of a cluster, `cluster init` only checks and installs the certificate.
- name: Check the certificate, and compare it with that of the node
  ansible.builtin.command: caisson cluster init --dry-run {{ caisson_tls_options }} -o json
  register: caisson_certificate_trial
  changed_when: false

- name: Install the certificate, on one node at a time
  ansible.builtin.include_tasks: certificate_node.yml
  loop: "{{ caisson_hosts }}"
  loop_control:
    loop_var: caisson_turn
  when:
    - inventory_hostname == caisson_turn
    - (caisson_certificate_trial.stdout | from_json).changes | map(attribute='action') | list == ['change']
