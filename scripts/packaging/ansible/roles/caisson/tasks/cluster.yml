- name: Stop if the data needs a decision
  ansible.builtin.include_tasks: decision.yml
  when: caisson_cluster.needs_decision and not caisson_machine.is_empty

# Nobody needs the join token of this command, because each machine gets its own.
- name: Create the cluster, or open a single node to the others
  caisson_change:
    commands:
      - >-
        caisson cluster init --address {{ caisson_machine.host | quote }} {{ caisson_zone_option }}
        {{ caisson_name_option }} --token-ttl 1m
    tls: "{{ caisson_tls }}"
  when: inventory_hostname == caisson_first.name and (caisson_first.is_empty or caisson_first.members | length == 1)

# All machines include each turn, because Ansible would otherwise choose the order.
- name: Join the other machines, one at a time
  ansible.builtin.include_tasks:
    file: join.yml
    apply:
      when: inventory_hostname == caisson_turn
  loop: "{{ caisson_cluster.joining }}"
  loop_control:
    loop_var: caisson_turn

# A node whose disk was kept when its system was reinstalled has its vote, but listens for clients only on loopback.
- name: Give nodes their configuration back, one at a time
  ansible.builtin.include_tasks:
    file: configure.yml
    apply:
      when: inventory_hostname == caisson_turn
  loop: "{{ caisson_cluster.unconfigured }}"
  loop_control:
    loop_var: caisson_turn

- name: Ask the nodes that have joined
  ansible.builtin.include_tasks: state.yml
  when: not ansible_check_mode and caisson_cluster.joining + caisson_cluster.unconfigured != []
