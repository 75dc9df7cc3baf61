# If the new version rejects the configuration, the package leaves the old process running, and still succeeds.
- name: Ask the installed program and the running node for their versions
  ansible.builtin.command: caisson {{ item }}
  loop: [--version, status -o json]
  register: caisson_versions
  changed_when: false
  failed_when: caisson_versions.stdout == ''

- name: Check that the node runs the installed version
  ansible.builtin.assert:
    that: caisson_own.version in caisson_installed and caisson_own.build | default('') in caisson_installed
    fail_msg: >-
      This machine has {{ caisson_installed }}, but its node still runs {{ caisson_own.version }}. Correct what
      `caisson serve --check --config /etc/caisson/caisson.yaml` reports, run `systemctl restart caisson`, and run the
      playbook again.
    quiet: true
  vars:
    caisson_installed: "{{ caisson_versions.results[0].stdout }}"
    caisson_answer: "{{ caisson_versions.results[1].stdout | from_json }}"
    caisson_own: "{{ caisson_answer.members | selectattr('id', 'equalto', caisson_answer.node.id) | first }}"
