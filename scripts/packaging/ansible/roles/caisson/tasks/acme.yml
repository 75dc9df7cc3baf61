- name: Compare the settings for ACME
  ansible.builtin.import_tasks: acme_node.yml
  vars:
    caisson_is_comparison: true

- name: Remember the comparison
  ansible.builtin.set_fact:
    # With --check, the steps that prepare a node for its join have only reported their change.
    caisson_acme_differs: >-
      {{ caisson_acme_result.differs and not (ansible_check_mode and caisson_cluster.has_acme
         and inventory_hostname in caisson_cluster.joining + caisson_cluster.unconfigured) }}

# The leader orders the certificate as soon as it has the settings, and the CA may then ask any node. So the leader is
# the last to get them, and a new cluster gets them only when all nodes have joined.
- name: Configure ACME, on one node at a time
  ansible.builtin.include_tasks:
    file: acme_turn.yml
    apply:
      when: inventory_hostname == caisson_turn and caisson_acme_differs
  loop: "{{ caisson_cluster.leader_last }}"
  loop_control:
    loop_var: caisson_turn

# A node reports no certificate for clients until the CA has issued one.
- name: Wait for the certificate
  when: not ansible_check_mode and inventory_hostname == caisson_first.name
  block:
    - name: Wait until all nodes have the certificate
      ansible.builtin.command: caisson status -o json
      register: caisson_certified
      changed_when: false
      failed_when: caisson_certified.stdout == ''
      until: >-
        caisson_certified.stdout != '' and (caisson_certified.stdout | from_json).members | selectattr('reachable')
        | selectattr('certificates.clients', 'undefined') | list == []
      retries: "{{ caisson_wait_seconds | int // 3 }}"
      delay: 3
  rescue:
    - name: Ask why there is no certificate
      ansible.builtin.command: caisson doctor
      register: caisson_doctor
      changed_when: false
      failed_when: false

    - name: Report why there is no certificate
      ansible.builtin.fail:
        msg: "{{ caisson_doctor.stdout_lines + caisson_advice }}"
      vars:
        caisson_advice:
          - >-
            {{ caisson_acme.directory }} has not issued a certificate, so clients reject the nodes. The CA must reach
            {{ caisson_name }} on port 80, and a CA at a private address needs caisson_access_networks. For the cause,
            run `journalctl -u caisson` on the leader.
