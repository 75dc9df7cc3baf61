# Sets caisson_status to what this machine's node reports. It is empty if the node does not answer.
- name: Ask the node about its cluster
  ansible.builtin.command: caisson status -o json
  register: caisson_status_run
  changed_when: false
  failed_when: false

- name: Remember the answer
  ansible.builtin.set_fact:
    caisson_status: "{{ caisson_status_run.stdout | default('{}', true) | from_json }}"
