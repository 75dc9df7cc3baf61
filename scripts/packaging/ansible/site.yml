# Installs, repairs and upgrades the Caisson cluster of an inventory. See docs/install/ansible.md in the manual.
- name: Caisson cluster
  hosts: caisson
  become: true
  any_errors_fatal: true
  roles: [caisson]
