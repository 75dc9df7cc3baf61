- name: Wait before the upgrade
  ansible.builtin.import_tasks: healthy.yml

- name: Install the newer packages
  ansible.builtin.apt:
    deb: "{{ item }}"
    update_cache: true
    cache_valid_time: 3600
  loop: "{{ caisson_cached_packages }}"

- name: Wait until the node has caught up
  ansible.builtin.command: caisson health --safe --wait {{ caisson_wait_seconds | int }}s
  changed_when: false

- name: Check the upgrade
  ansible.builtin.import_tasks: version.yml
