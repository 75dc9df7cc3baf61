- name: Ask whether this machine has data
  ansible.builtin.command: caisson cluster init --dry-run --address {{ caisson_host | quote }} -o json
  register: caisson_trial
  changed_when: false
  failed_when: false

# A machine counts as empty only if `cluster init` would create a new registry there. Any doubt counts as data.
- name: Remember the state of this machine
  ansible.builtin.set_fact:
    caisson_machine:
      name: "{{ inventory_hostname }}"
      host: "{{ caisson_host }}"
      cluster: "{{ caisson_status.cluster | default('') }}"
      is_empty: >-
        {{ caisson_trial.rc == 0 and (caisson_trial.stdout | from_json).changes | map(attribute='action') | list == ['add'] }}
      has_quorum: "{{ caisson_status.has_quorum | default(false) }}"

- name: Compare the machines
  ansible.builtin.set_fact:
    caisson_empty: "{{ caisson_machines | selectattr('is_empty') | list }}"
    caisson_working: "{{ caisson_machines | rejectattr('is_empty') | selectattr('has_quorum') | list }}"
    caisson_broken: "{{ caisson_machines | rejectattr('is_empty') | rejectattr('has_quorum') | list }}"
  vars:
    caisson_machines: "{{ caisson_hosts | map('extract', hostvars, 'caisson_machine') | list }}"

- name: Stop if the data needs a decision
  when:
    - caisson_empty | length < caisson_hosts | length
    - caisson_working | map(attribute='cluster') | unique | list | length != 1
    - not caisson_machine.is_empty
  block:
    - name: Ask for advice
      ansible.builtin.command: caisson doctor
      register: caisson_doctor
      changed_when: false
      failed_when: false

    - name: Stop, because no cluster has a quorum
      ansible.builtin.fail:
        msg: "{{ caisson_doctor.stdout_lines + caisson_doctor.stderr_lines + caisson_advice }}"
      when: caisson_working == []
      vars:
        caisson_advice:
          - ""
          - This machine has data, but no cluster has a quorum. No cluster was created. Do not rebuild this machine.
          - If the other nodes are permanently lost, run these commands on one machine that has data, as root.
          - "  systemctl stop caisson"
          - "  caisson cluster recover --data-dir /var/lib/caisson"
          - Then run the playbook again. The manual's page "In an emergency" says how to choose the machine.

    - name: Stop, because the machines have different registries
      ansible.builtin.fail:
        msg:
          - This machine has a registry that has been used, with the cluster ID {{ caisson_machine.cluster }}.
          - Other machines have another one, so nothing was joined.
          - Decide which to keep, and rebuild the machines of the other one, or remove them from the inventory.
          - "{{ caisson_trial.stderr }}"

- name: Choose the node that admits the others
  ansible.builtin.set_fact:
    caisson_first: "{{ (caisson_working + caisson_empty) | first }}"

# The output has a join token.
- name: Create the cluster, or open a single node to the others
  ansible.builtin.command: caisson cluster init --address {{ caisson_host | quote }} {{ caisson_tls_options }} -o json
  when: inventory_hostname == caisson_first.name and (caisson_first.is_empty or caisson_status.members | length == 1)
  register: caisson_init
  changed_when: caisson_init.rc == 0 and (caisson_init.stdout | from_json).changed
  failed_when: false
  no_log: true

- name: Report why the cluster was not created
  ansible.builtin.fail:
    msg: "{{ caisson_init.stderr }}"
  when: caisson_init.rc | default(0) != 0

# Machines with data come first, because their refusal may show that the working cluster is the wrong one.
- name: Join the other machines, one at a time
  ansible.builtin.include_tasks: join.yml
  loop: "{{ (caisson_broken + caisson_empty) | map(attribute='name') | reject('equalto', caisson_first.name) | list }}"
  loop_control:
    loop_var: caisson_turn
  when: inventory_hostname == caisson_turn
