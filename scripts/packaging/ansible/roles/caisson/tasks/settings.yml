# Each run gets a new directory, so that a file that was deleted from the folder is not applied again.
- name: Create a directory for the settings
  ansible.builtin.tempfile:
    path: "{{ caisson_cache }}"
    state: directory
  register: caisson_settings_copy
  changed_when: false

- name: Apply the settings
  block:
    - name: Copy the settings
      ansible.builtin.copy:
        src: "{{ [caisson_folder, caisson_settings | expanduser] | path_join }}/"
        dest: "{{ caisson_settings_copy.path }}/"
        mode: "0600"
      diff: false
      changed_when: false

    # The output repeats the settings, which may have secrets.
    - name: Run caisson apply
      ansible.builtin.command:
        cmd: caisson apply -f . --yes -o json
        chdir: "{{ caisson_settings_copy.path }}"
      register: caisson_apply
      changed_when: caisson_apply.rc == 0 and (caisson_apply.stdout | from_json).changes != []
      failed_when: false
      no_log: true

    - name: Report why the settings were not applied
      ansible.builtin.fail:
        msg: "{{ caisson_apply.stderr_lines + ['caisson apply has exited with ' ~ caisson_apply.rc] }}"
      when: caisson_apply.rc != 0
  always:
    - name: Delete the copy of the settings
      ansible.builtin.file:
        path: "{{ caisson_settings_copy.path }}"
        state: absent
      changed_when: false
