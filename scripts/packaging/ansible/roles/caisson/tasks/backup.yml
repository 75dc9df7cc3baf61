- name: Prepare the directory for backups
  when: caisson_backup_place is abs
  block:
    - name: Create the directory
      ansible.builtin.file:
        path: "{{ caisson_backup_place }}"
        state: directory
        owner: caisson
        mode: "0700"

    - name: Look at earlier backups
      ansible.builtin.stat:
        path: "{{ caisson_backup_place }}/partial"
      register: caisson_earlier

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

- name: List the backups
  ansible.builtin.command: caisson backup list {{ caisson_backup_place | quote }} -o json
  environment:
    RCLONE_CONFIG: /etc/caisson/rclone.conf
  register: caisson_backups
  changed_when: false
  failed_when: false

# It shows that the settings work. `journalctl -u caisson-backup` has the cause of a failure.
- name: Create the first backup of this cluster
  ansible.builtin.systemd:
    name: caisson-backup.service
    state: started
  when: (caisson_versions.results[1].stdout | from_json).cluster not in caisson_backups.stdout

- name: Enable the timer
  ansible.builtin.systemd:
    name: caisson-backup.timer
    enabled: true
    state: started
