# Every node keeps the robot's key, so that a run from another workstation does not replace it.
- name: Read the key for Prometheus
  ansible.builtin.slurp:
    path: "{{ caisson_robot_key_file }}"
  register: caisson_kept_key
  failed_when: false
  no_log: true

- name: Find or create a key that is valid for 60 more days
  run_once: true # noqa: run-once[task]
  vars:
    caisson_kept_keys: >-
      {{ caisson_hosts | map('extract', hostvars, 'caisson_kept_key') | selectattr('content', 'defined')
         | map(attribute='content') | map('b64decode') | map('trim') | list }}
    # A key begins with its name.
    caisson_good_names: >-
      {{ (caisson_robot_run.stdout | from_json)['keys'] | selectattr('valid')
         | selectattr('expires', 'gt', '%Y-%m-%d' | strftime(now().timestamp() + 60 * 86400))
         | map(attribute='name') | list if caisson_robot_run.rc == 0 else [] }}
    caisson_good_keys: >-
      {{ caisson_kept_keys | select('match', caisson_good_names | join('|')) | list if caisson_good_names else [] }}
  block:
    - name: Look for the robot
      ansible.builtin.command: caisson robot show {{ caisson_robot }} -o json
      register: caisson_robot_run
      changed_when: false
      failed_when: false

    - name: Create a key
      ansible.builtin.command: >-
        caisson robot {{ 'rotate --overlap 60d' if caisson_robot_run.rc == 0 else 'create --person admin --grant audit:**' }}
        {{ caisson_robot }} --for 365d
      when: caisson_good_keys == []
      register: caisson_new_key
      changed_when: true
      failed_when: false
      no_log: true

    - name: Report why there is no key
      ansible.builtin.fail:
        msg: "{{ caisson_new_key.stderr }}"
      when: caisson_new_key.rc | default(0) != 0

    # A robot that exists already may lack the grant.
    - name: Let the robot read all metrics
      ansible.builtin.command: caisson robot update {{ caisson_robot }} --add-grant audit:**
      when: caisson_robot_run.rc == 0 and 'audit' not in (caisson_robot_run.stdout | from_json).bindings | string
      changed_when: true

    - name: Remember the key
      ansible.builtin.set_fact:
        caisson_robot_key: "{{ caisson_good_keys[0] if caisson_good_keys else caisson_new_key.stdout }}"
      no_log: true

- name: Keep the key on the node
  ansible.builtin.copy:
    content: "{{ caisson_robot_key }}\n"
    dest: "{{ caisson_robot_key_file }}"
    mode: "0600"
  no_log: true

# Minimal installations of Debian leave out /usr/share/doc, so the files come from the package itself.
- name: Read the alert rules and the dashboard
  ansible.builtin.shell:
    cmd: >-
      set -o pipefail; dpkg-deb --fsys-tarfile {{ caisson_cache }}/caisson.deb
      | tar -xO ./usr/share/doc/caisson/examples/monitoring/{{ item }}
    executable: /bin/bash
  loop: [caisson.rules.yml, dashboard.json]
  register: caisson_monitoring
  run_once: true # noqa: run-once[task]
  changed_when: false

- name: Read the cluster's CA
  ansible.builtin.slurp:
    path: /var/lib/caisson/tls/ca.crt
  register: caisson_own_ca
  run_once: true # noqa: run-once[task]
  when: caisson_certificate == ''

- name: Write the files on this workstation
  delegate_to: localhost
  become: false
  run_once: true # noqa: run-once[task]
  vars:
    ansible_become: false # The variable of an inventory would win over the keyword.
    caisson_output: "{{ [caisson_folder, caisson_prometheus | expanduser] | path_join }}"
  block:
    - name: Create the folder for Prometheus
      ansible.builtin.file:
        path: "{{ caisson_output }}"
        state: directory
        mode: "0755"

    - name: Write the configuration
      ansible.builtin.template:
        src: prometheus.yml.j2
        dest: "{{ caisson_output }}/prometheus.yml"
        mode: "0644"

    - name: Write the key
      ansible.builtin.copy:
        content: "{{ caisson_robot_key }}\n"
        dest: "{{ caisson_output }}/prometheus.key"
        mode: "0600"
      no_log: true

    # The rules have braces, which must not be taken for Ansible's. Results of tasks are never expanded.
    - name: Write the alert rules and the dashboard
      ansible.builtin.copy:
        content: "{{ item.stdout | string }}\n"
        dest: "{{ caisson_output }}/{{ item.item }}"
        mode: "0644"
      loop: "{{ caisson_monitoring.results }}"
      loop_control:
        label: "{{ item.item }}"

    - name: Copy the CA
      ansible.builtin.copy:
        src: "{{ [caisson_folder, caisson_ca | expanduser] | path_join }}"
        dest: "{{ caisson_output }}/ca.crt"
        mode: "0644"
      when: caisson_certificate != '' and caisson_ca != ''

    - name: Write the cluster's CA
      ansible.builtin.copy:
        content: "{{ caisson_own_ca.content | b64decode }}"
        dest: "{{ caisson_output }}/ca.crt"
        mode: "0644"
      when: caisson_certificate == ''
