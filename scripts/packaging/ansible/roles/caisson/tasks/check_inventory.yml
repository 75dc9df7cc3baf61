# A machine that is left out may have the only copy of the registry.
- name: Check that all machines take part
  ansible.builtin.fail:
    msg: >-
      {{ 'Run the playbook without --limit, which leaves out' if ansible_limit is defined
      else 'Repair or rebuild the machines that cannot be reached:' }}
      {{ caisson_hosts | difference(ansible_play_batch) | sort | join(', ') }}.
      They may have data, so nothing was changed. The playbook restarts only nodes that need it, and one at a time.
  when: caisson_hosts | difference(ansible_play_batch) | length > 0

- name: Check the variables
  ansible.builtin.import_tasks: refuse.yml
  vars:
    caisson_acme_keys: [directory, names, listen, email, profile, ca_file, eab_key_id, eab_key_file]
    caisson_missing: "{{ caisson_paths.values() | select | reject('exists') | list }}"
    caisson_checks:
      - holds: "{{ caisson_hosts | length >= 3 }}"
        message: The group {{ caisson_group }} needs at least three machines.
      - holds: "{{ caisson_name != '' }}"
        message: Set caisson_name to the name under which clients reach the registry.
      - holds: "{{ caisson_missing == [] }}"
        message: "The inventory names files that do not exist: {{ caisson_missing | join(', ') }}."
      - holds: "{{ caisson_backup_keep | int >= 1 }}"
        message: caisson_backup_keep must be a number of at least 1.
      - holds: "{{ caisson_server_packages | length == 1 and caisson_cli_packages | length <= 1 }}"
        message: >-
          {{ caisson_package_folder }} must have exactly one caisson_VERSION_{{ caisson_architecture }}.deb, and at most
          one caisson-cli_VERSION_all.deb.
      - holds: "{{ caisson_server_packages | map('basename') | select('match', 'caisson_0[.](1[01]|[0-9])[.]') | list == [] }}"
        message: The playbook needs the packages of Caisson 0.12 or later.
      - holds: "{{ caisson_zone | default('', true) | string is match('([A-Za-z0-9][A-Za-z0-9_.-]{0,62})?$') }}"
        message: caisson_zone must have at most 63 letters, digits, '-', '_' and '.', and begin with a letter or a digit.
      - holds: "{{ not (caisson_acme and caisson_certificate) }}"
        message: The nodes cannot use both caisson_acme and the certificate {{ caisson_certificate }}. Remove one of them.
      - holds: >-
          {{ not caisson_acme or (caisson_acme.directory | default('') | string is match('https://.')
             and caisson_acme | list | difference(caisson_acme_keys) | length == 0) }}
        message: caisson_acme needs a `directory` with https://, and can have only the keys {{ caisson_acme_keys | join(', ') }}.
      - holds: "{{ (caisson_acme.eab_key_id is defined) == (caisson_acme.eab_key_file is defined) }}"
        message: caisson_acme needs both eab_key_id and eab_key_file, or neither.
      - holds: >-
          {{ not caisson_acme or caisson_name is not match('[0-9.]+$|.*[:*]')
             and caisson_name in [caisson_acme.names | default(caisson_name)] | flatten }}
        message: With caisson_acme, caisson_name must be a host name, and `names` must include it.

- name: Check the certificate
  ansible.builtin.fail:
    msg: >-
      The certificate {{ caisson_certificate }} cannot be used, because
      {{ caisson_tls | caisson_certificate_problem(caisson_name) }}. Nothing was changed.
  when: caisson_certificate != '' and caisson_tls | caisson_certificate_problem(caisson_name) != ''
