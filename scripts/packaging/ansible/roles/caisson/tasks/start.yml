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
