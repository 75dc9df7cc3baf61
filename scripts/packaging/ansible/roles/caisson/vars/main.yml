caisson_hosts: "{{ groups[caisson_group] }}"
caisson_folder: "{{ inventory_dir | default(lookup('ansible.builtin.env', 'PWD'), true) }}"
caisson_architecture: "{{ {'x86_64': 'amd64', 'aarch64': 'arm64'}[ansible_facts.architecture] | default('unknown') }}"
caisson_package_folder: "{{ [caisson_folder, caisson_packages | expanduser] | path_join }}"
caisson_server_packages: >-
  {{ query('ansible.builtin.fileglob', caisson_package_folder ~ '/caisson_*_' ~ caisson_architecture ~ '.deb') }}
caisson_cli_packages: "{{ query('ansible.builtin.fileglob', caisson_package_folder ~ '/caisson-cli_*_all.deb') }}"

# The absolute paths of the files and folders that the inventory names. The others are empty.
caisson_paths:
  certificate: "{{ [caisson_folder, caisson_certificate | expanduser] | path_join if caisson_certificate else '' }}"
  key: "{{ [caisson_folder, caisson_key | expanduser] | path_join if caisson_certificate else '' }}"
  ca: "{{ [caisson_folder, caisson_ca | expanduser] | path_join if caisson_ca else '' }}"
  settings: "{{ [caisson_folder, caisson_settings | expanduser] | path_join if caisson_settings else '' }}"
  acme_ca: "{{ [caisson_folder, caisson_acme.ca_file | expanduser] | path_join if caisson_acme.ca_file is defined else '' }}"
  eab_key: >-
    {{ [caisson_folder, caisson_acme.eab_key_file | expanduser] | path_join if caisson_acme.eab_key_file is defined else '' }}

# This variable has the private key. Pass it only to the option `tls` of the role's modules, which hide it.
caisson_tls: >-
  {{ {'certificate': lookup('ansible.builtin.file', caisson_paths.certificate, rstrip=false),
      'key': lookup('ansible.builtin.file', caisson_paths.key, rstrip=false)} if caisson_certificate else {} }}
caisson_uses_own_ca: "{{ not (caisson_certificate or caisson_acme or caisson_cluster.has_acme | default(false)) }}"
caisson_name_option: "{{ '--tls-name ' ~ caisson_name | quote if caisson_uses_own_ca else '' }}"
caisson_zone_option: "{{ '--zone ' ~ caisson_machine.zone | quote if caisson_machine.zone else '' }}"

# Only root can read this directory on each machine.
caisson_cache: /var/cache/caisson-ansible
caisson_timer_mark: "{{ caisson_cache }}/backup-timer"
caisson_first: "{{ caisson_cluster.first }}"

caisson_robot: ansible-prometheus
caisson_robot_key_file: /etc/caisson/prometheus.key
