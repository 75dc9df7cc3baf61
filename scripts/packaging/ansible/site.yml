# Installs, repairs and upgrades the Caisson cluster of an inventory. See docs/install/ansible.md in the manual.
- name: Caisson cluster
  hosts: caisson
  become: true
  gather_subset: [network] # The facts about hardware take long, and hang with the storage of the backups.
  any_errors_fatal: true
  roles: [caisson]
