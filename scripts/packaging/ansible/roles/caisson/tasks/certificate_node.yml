# Only a node that had no TLS restarts. A certificate that expires must not wait for a healthy cluster.
- name: Wait before a restart
  ansible.builtin.import_tasks: healthy.yml
  when: "'configuration' in caisson_machine.tls_changes"

# On a node of a cluster, `cluster init` only checks and installs the certificate.
- name: Install the certificate
  caisson_change:
    commands: ["caisson cluster init {{ caisson_name_option }}"]
    changes: ["serve the certificate {{ caisson_certificate or 'of the cluster for ' ~ caisson_name }}"]
    tls: "{{ caisson_tls }}"
