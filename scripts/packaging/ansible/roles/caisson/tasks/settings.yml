# Each run gets a new directory, so that a file that was deleted from the folder is not applied again. It is in memory,
# and is deleted again, also with --check.
- name: Create a directory for the settings
  ansible.builtin.tempfile:
    path: /run
    prefix: caisson-ansible.
    state: directory
  register: caisson_settings_copy
  check_mode: false
  changed_when: false

- name: Apply the settings
  block:
    - name: Copy the settings
      ansible.builtin.copy:
        src: "{{ caisson_paths.settings }}/"
        dest: "{{ caisson_settings_copy.path }}/"
        mode: "0600"
      diff: false
      check_mode: false
      changed_when: false

    - name: Run caisson apply
      caisson_apply:
        folder: "{{ caisson_settings_copy.path }}"
        cluster: "{{ 'missing' if caisson_machine.is_empty else 'outdated' if caisson_machine.outdated else 'ready' }}"
  always:
    - name: Delete the copy of the settings
      ansible.builtin.file:
        path: "{{ caisson_settings_copy.path }}"
        state: absent
      diff: false
      check_mode: false
      changed_when: false
