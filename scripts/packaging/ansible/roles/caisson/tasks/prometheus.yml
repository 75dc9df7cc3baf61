# Every node keeps the robot's key, so that a run from another workstation does not replace it.
- name: Read the key for Prometheus
  ansible.builtin.slurp:
    path: "{{ caisson_robot_key_file }}"
  register: caisson_kept_key
  failed_when: false
  no_log: true

- name: Find or create a key that is valid for 60 more days
  run_once: true # noqa: run-once[task]
  delegate_to: "{{ caisson_first.name }}"
  vars:
    caisson_has_robot: "{{ caisson_robot_run.rc | default(1) == 0 }}"
    caisson_kept_keys: >-
      {{ caisson_hosts | map('extract', hostvars, 'caisson_kept_key') | selectattr('content', 'defined')
         | map(attribute='content') | map('b64decode') | map('trim') | list }}
    # A key begins with its name.
    caisson_good_names: >-
      {{ (caisson_robot_run.stdout | from_json)['keys'] | selectattr('valid')
         | selectattr('expires', 'gt', '%Y-%m-%d' | strftime(now().timestamp() + 60 * 86400))
         | map(attribute='name') | list if caisson_has_robot else [] }}
    caisson_good_keys: >-
      {{ caisson_kept_keys | select('match', caisson_good_names | join('|')) | list if caisson_good_names else [] }}
  block:
    - name: Look for the robot
      ansible.builtin.command: caisson robot show {{ caisson_robot }} -o json
      register: caisson_robot_run
      check_mode: false
      changed_when: false
      failed_when: false
      when: not caisson_first.is_empty

    - name: Create a key
      caisson_change:
        commands:
          - >-
            caisson robot {{ 'rotate --overlap 60d' if caisson_has_robot else 'create --person admin --grant audit:**' }}
            {{ caisson_robot }} --for 365d
        returns_output: true
      when: caisson_good_keys == []
      register: caisson_new_key
      failed_when: false
      no_log: true

    - name: Report why there is no key
      ansible.builtin.fail:
        msg: "{{ caisson_new_key.msg }}"
      when: caisson_new_key.rc | default(0) != 0

    # A robot that exists already may lack the grant.
    - name: Let the robot read all metrics
      caisson_change:
        commands: ["caisson robot update {{ caisson_robot }} --add-grant audit:**"]
      when: caisson_has_robot and 'audit' not in (caisson_robot_run.stdout | from_json).bindings | string

    - name: Remember the key
      ansible.builtin.set_fact:
        caisson_robot_key: "{{ caisson_good_keys[0] if caisson_good_keys else caisson_new_key.output or '(new)' }}"
      no_log: true

- name: Keep the key on the node
  ansible.builtin.copy:
    content: "{{ caisson_robot_key }}\n"
    dest: "{{ caisson_robot_key_file }}"
    mode: "0600"
  when: caisson_kept_key.content | default('') | b64decode | trim != caisson_robot_key
  diff: false
  no_log: true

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
      diff: false
      no_log: true

    # The rules have braces, which Ansible would take for its own if they were in a variable.
    - name: Write the alert rules and the dashboard
      ansible.builtin.copy:
        content: >-
          {{ caisson_server_packages[0]
             | caisson_package_file('data', './usr/share/doc/caisson/examples/monitoring/' ~ item) | string }}
        dest: "{{ caisson_output }}/{{ item }}"
        mode: "0644"
      loop: [caisson.rules.yml, dashboard.json]

    # The file may also have a private key, which a diff would show.
    - name: Copy the CA
      ansible.builtin.copy:
        src: "{{ caisson_paths.ca }}"
        dest: "{{ caisson_output }}/ca.crt"
        mode: "0644"
      diff: false
      when: caisson_ca != '' and not caisson_uses_own_ca

    - name: Write the cluster's CA
      ansible.builtin.copy:
        content: "{{ '(the CA of the new cluster)' if caisson_first.is_empty else caisson_first.ca }}"
        dest: "{{ caisson_output }}/ca.crt"
        mode: "0644"
      when: caisson_uses_own_ca
