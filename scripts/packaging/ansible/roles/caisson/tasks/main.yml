# The role only orders the steps. `caisson` decides whether a machine has data, whether a node may be replaced, and
# whether the cluster can spare a node. No step passes the option that overrides its refusals.
- name: Caisson
  any_errors_fatal: true
  # A login that root has stored must not send the commands to another registry.
  environment:
    XDG_STATE_HOME: "{{ caisson_cache }}"
    XDG_RUNTIME_DIR: "{{ caisson_cache }}"
  block:
    - name: Check the input
      ansible.builtin.import_tasks: check.yml

    - name: Install
      ansible.builtin.import_tasks: install.yml

    - name: Form the cluster
      ansible.builtin.import_tasks: cluster.yml

    - name: Upgrade
      ansible.builtin.import_tasks: upgrade.yml

    - name: Install the certificate
      ansible.builtin.import_tasks: certificate.yml

    - name: Wait until the cluster is healthy
      ansible.builtin.import_tasks: healthy.yml

    - name: Apply the settings
      ansible.builtin.import_tasks: settings.yml
      when: caisson_settings != '' and inventory_hostname == caisson_hosts[0]

    - name: Write the files for Prometheus
      ansible.builtin.import_tasks: prometheus.yml

    - name: Set up the nightly backup
      ansible.builtin.import_tasks: backup.yml
      when: inventory_hostname == caisson_backup_host

    - name: End the nightly backup on its earlier machine
      ansible.builtin.import_tasks: backup_end.yml
      when: inventory_hostname != caisson_backup_host
