# Sets caisson_status to what this machine's node reports. It is empty if the node does not answer.

# A node that cannot start would block systemctl forever.
- name: Start the service
  ansible.builtin.systemd:
    name: caisson
    enabled: true
    state: started
    no_block: true

- name: Give the node time to become ready
  ansible.builtin.command: caisson health --wait 30s
  changed_when: false
  failed_when: false

- name: Ask the node about its cluster
  ansible.builtin.command: caisson status -o json
  register: caisson_status_run
  changed_when: false
  failed_when: false

- name: Remember the answer
  ansible.builtin.set_fact:
    caisson_status: "{{ caisson_status_run.stdout | default('{}', true) | from_json }}"
