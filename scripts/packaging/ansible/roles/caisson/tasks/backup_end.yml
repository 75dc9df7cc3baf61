# A timer that somebody has enabled by hand stays.
- name: Look for a timer of the playbook
  ansible.builtin.stat:
    path: "{{ caisson_cache }}/backup-timer"
  register: caisson_own_timer

- name: Disable the timer
  ansible.builtin.systemd:
    name: caisson-backup.timer
    enabled: false
    state: stopped
  when: caisson_own_timer.stat.exists

- name: Forget the timer
  ansible.builtin.file:
    path: "{{ caisson_cache }}/backup-timer"
    state: absent
  when: caisson_own_timer.stat.exists
