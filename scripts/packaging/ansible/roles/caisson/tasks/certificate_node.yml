# Only a node that had no TLS restarts. A certificate that expires must not wait for a healthy cluster.
- name: Wait before a restart
  ansible.builtin.import_tasks: healthy.yml
  when: "'configuration' in (caisson_certificate_trial.stdout | from_json).changes[0].after"

# With -q, it prints no join token.
- name: Install the certificate
  ansible.builtin.command: caisson cluster init {{ caisson_tls_options }} -q
  changed_when: true
