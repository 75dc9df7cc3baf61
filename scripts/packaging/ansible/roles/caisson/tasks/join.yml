# A node that joins a cluster with ACME must not show its clients another certificate first.
- name: Prepare the node for ACME
  ansible.builtin.import_tasks: acme_node.yml
  when: caisson_acme | length > 0 and caisson_cluster.has_acme
  vars:
    caisson_restart: false

- name: Ask the cluster for its feature level
  ansible.builtin.command: caisson status -o json
  delegate_to: "{{ caisson_first.name }}"
  register: caisson_admitting
  changed_when: false
  failed_when: caisson_admitting.stdout == ''
  when: not ansible_check_mode

# A cluster that has yet to be upgraded has no tokens for a name.
- name: Create a join token for this machine
  caisson_change:
    commands:
      - >-
        caisson join-token create --for 10m --uses 1
        {{ '--node ' ~ caisson_machine.nodes | map('quote') | join(' --node ')
           if ansible_check_mode or (caisson_admitting.stdout | from_json).level >= 12 else '' }}
    returns_output: true
  delegate_to: "{{ caisson_first.name }}"
  register: caisson_token
  failed_when: false
  no_log: true

- name: Report why there is no token
  ansible.builtin.fail:
    msg: "{{ caisson_token.msg }}"
  when: caisson_token.rc != 0

# With --keep-content, `caisson` brings back a node of this cluster or of its predecessor, and refuses any other.
- name: Join the cluster
  caisson_change:
    commands:
      - >-
        caisson cluster join --peer {{ caisson_first.host | quote }}:5200 --token-file -
        --address {{ caisson_machine.host | quote }} {{ caisson_zone_option }} {{ caisson_name_option }}
        {{ '' if inventory_hostname in caisson_cluster.servers else '--witness' }}
        {{ '--keep-content' if caisson_cannot_return else '' }}
    stdin: "{{ caisson_token.output }}"
    tls: "{{ caisson_tls }}"
  vars:
    caisson_cannot_return: >-
      {{ not caisson_machine.is_empty and (caisson_machine.is_refused or caisson_machine.cluster != caisson_first.cluster) }}
  register: caisson_join

# After a recovery, they list the changes of this node that the cluster lacks.
- name: Show the notes of the join
  ansible.builtin.debug:
    msg: "{{ caisson_join.notes }}"
  when: caisson_join.notes != []
