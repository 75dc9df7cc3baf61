- name: Prepare the directory for backups
  when: caisson_backup_place is abs
  block:
    - name: Look for the directory
      ansible.builtin.stat:
        path: "{{ caisson_backup_place }}"
      register: caisson_place

    - name: Look for earlier backups
      ansible.builtin.stat:
        path: "{{ caisson_backup_place }}/partial"
      register: caisson_earlier

    - name: List the directory
      ansible.builtin.find:
        paths: "{{ caisson_backup_place }}"
        file_type: any
        hidden: true
        excludes: [lost+found]
      register: caisson_present
      when: caisson_place.stat.exists and not caisson_earlier.stat.exists

    - name: Check that the directory is for backups alone
      ansible.builtin.assert:
        that: caisson_present.matched | default(0) == 0
        fail_msg: "{{ caisson_backup_place }} has other files. Set caisson_backup_place to a directory of its own."
        quiet: true

    - name: Create the directory
      ansible.builtin.file:
        path: "{{ caisson_backup_place }}"
        state: directory
        owner: caisson
        mode: "0700"

    # On a rebuilt machine, the user may have another number.
    - name: Give earlier backups to the service
      ansible.builtin.file:
        path: "{{ caisson_backup_place }}"
        owner: caisson
        recurse: true
        follow: false
      when: caisson_earlier.stat.exists and caisson_earlier.stat.pw_name | default('') != 'caisson'

- name: Configure the backup
  ansible.builtin.lineinfile:
    path: /etc/caisson/backup.env
    regexp: ^{{ item.key }}=
    line: "{{ item.key }}={{ item.value | quote }}"
    create: true
    mode: "0600"
  loop: "{{ {'PLACE': caisson_backup_place, 'KEEP': caisson_backup_keep} | dict2items }}"
  register: caisson_backup_settings

- name: List the backups
  ansible.builtin.command: caisson backup list {{ caisson_backup_place | quote }} -o json
  environment:
    RCLONE_CONFIG: /etc/caisson/rclone.conf
  register: caisson_backups
  changed_when: false
  failed_when: false

- name: Look at the last run of the backup
  ansible.builtin.command: systemctl status caisson-backup.service
  register: caisson_last_backup
  changed_when: false
  failed_when: false

# Only a backup shows that the settings work.
- name: Create a backup, unless one has succeeded with these settings # noqa: no-handler
  when: >-
    caisson_backup_settings is changed or 'Active: failed' in caisson_last_backup.stdout
    or (caisson_versions.results[1].stdout | from_json).cluster not in caisson_backups.stdout
  block:
    - name: Run the backup
      ansible.builtin.systemd:
        name: caisson-backup.service
        state: started
  rescue:
    - name: Read the log of the backup
      ansible.builtin.command: journalctl --unit caisson-backup.service --lines 10 --output cat
      register: caisson_backup_log
      changed_when: false

    - name: Report why the backup has failed
      ansible.builtin.fail:
        msg: "{{ caisson_backup_log.stdout_lines }}"

- name: Note that the playbook has enabled the timer here
  ansible.builtin.copy:
    content: ""
    dest: "{{ caisson_cache }}/backup-timer"
    mode: "0600"

- name: Enable the timer
  ansible.builtin.systemd:
    name: caisson-backup.timer
    enabled: true
    state: started
