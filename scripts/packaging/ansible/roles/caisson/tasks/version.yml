# If the new version rejects the configuration, the package leaves the old process running, and still succeeds.
- name: Check that the node runs the installed version
  ansible.builtin.fail:
    msg: >-
      This machine has {{ caisson_machine.program }}, but its node still runs {{ caisson_machine.version }}. Correct what
      `caisson serve --check --config /etc/caisson/caisson.yaml` reports, run `systemctl restart caisson`, and run the
      playbook again.
  when: not caisson_machine.runs_program
