# A cluster that was set up by hand may have asked for plain HTTP, or be older than that choice.
- name: Check that the node serves TLS
  ansible.builtin.fail:
    msg: >-
      This node serves plain HTTP. Set caisson_certificate, or set `plain_http: false` in /etc/caisson/caisson.yaml
      and restart the nodes one at a time. Clients must then use HTTPS.
  when: caisson_machine.is_plain and caisson_machine.members | length > 1 and caisson_uses_own_ca

- name: Install the certificate, on one node at a time
  ansible.builtin.include_tasks:
    file: certificate_node.yml
    apply:
      when: inventory_hostname == caisson_turn
  loop: "{{ caisson_cluster.new_certificate }}"
  loop_control:
    loop_var: caisson_turn
