# With --check, the user may not exist yet.
- name: Create the directory for backups
  ansible.builtin.file:
    path: "{{ caisson_backup_place }}"
    state: directory
    owner: "{{ 'caisson' if caisson_machine.has_program else omit }}"
    mode: "0700"
  when: caisson_backup_place is abs

# On a rebuilt machine, the user may have another number.
- name: Give earlier backups to the service
  caisson_change:
    commands: ["chown -R caisson {{ caisson_backup_place | quote }}/"]
  when: caisson_machine.backup.has_other_owner

# The other lines of the file may have secrets, which a diff would show.
- name: Configure the backup
  ansible.builtin.lineinfile:
    path: /etc/caisson/backup.env
    regexp: ^{{ item.key }}=
    line: "{{ item.key }}={{ item.value | quote }}"
    create: true
    mode: "0600"
  diff: false
  loop: "{{ {'PLACE': caisson_backup_place, 'KEEP': caisson_backup_keep} | dict2items }}"
  register: caisson_backup_settings

- name: List the backups
  ansible.builtin.command: caisson backup list {{ caisson_backup_place | quote }} -o json
  environment:
    RCLONE_CONFIG: /etc/caisson/rclone.conf
  register: caisson_backups
  check_mode: false
  changed_when: false
  failed_when: false
  when: caisson_backup_settings is not changed # noqa: no-handler

# Only a backup shows that the settings work.
- name: Create a backup, unless one has succeeded with these settings # noqa: no-handler
  when: >-
    caisson_backup_settings is changed or caisson_machine.backup.has_failed
    or caisson_first.cluster not in caisson_backups.stdout
  block:
    - name: Run the backup
      caisson_change:
        commands: [systemctl start caisson-backup.service]
  rescue:
    - name: Read the log of the backup
      ansible.builtin.command: journalctl --unit caisson-backup.service --lines 10 --output cat
      register: caisson_backup_log
      changed_when: false

    - name: Report why the backup has failed
      ansible.builtin.fail:
        msg: "{{ caisson_backup_log.stdout_lines }}"

# The mark tells later runs that the playbook has enabled this timer.
- name: Enable the timer
  caisson_change:
    commands:
      - mkdir -p -m 0700 {{ caisson_cache }}
      - touch {{ caisson_timer_mark }}
      - systemctl enable --now caisson-backup.timer
    changes: [systemctl enable --now caisson-backup.timer]
  when: not (caisson_machine.backup.has_timer and caisson_machine.backup.has_mark)
