# The role only orders the steps. `caisson` decides whether a machine has data, whether a node may be replaced, and
# whether the cluster can spare a node. No step passes the option that overrides its refusals.
#
# state.yml reads the machines, and each change depends on what it has found. --check therefore takes the same
# decisions as a real run, except that it reads the machines only once.
- name: Caisson
  any_errors_fatal: true
  environment:
    DEBIAN_FRONTEND: noninteractive
    # A login that root has stored must not send the commands to another registry.
    XDG_STATE_HOME: "{{ caisson_cache }}"
    XDG_RUNTIME_DIR: "{{ caisson_cache }}"
  block:
    - name: Check the inventory
      ansible.builtin.import_tasks: check_inventory.yml

    - name: Check the machines
      ansible.builtin.import_tasks: check_machines.yml

    - name: Install
      ansible.builtin.import_tasks: install.yml

    - name: Form the cluster
      ansible.builtin.import_tasks: cluster.yml

    - name: Upgrade
      ansible.builtin.import_tasks: upgrade.yml

    - name: Install the certificate
      ansible.builtin.import_tasks: certificate.yml

    - name: Set up ACME
      ansible.builtin.include_tasks: acme.yml
      when: caisson_acme | length > 0

    - name: Move nodes to their zones
      caisson_change:
        commands: ["caisson node update {{ item.node | quote }} --zone {{ item.zone | quote }} --yes"]
      loop: "{{ caisson_cluster.new_zone }}"
      when: inventory_hostname == caisson_first.name

    - name: Wait until the cluster is healthy
      ansible.builtin.import_tasks: healthy.yml

    - name: Apply the settings
      ansible.builtin.include_tasks: settings.yml
      when: caisson_settings != '' and inventory_hostname == caisson_first.name

    - name: Write the files for Prometheus
      ansible.builtin.import_tasks: prometheus.yml

    - name: Set up the nightly backup
      ansible.builtin.include_tasks: backup.yml
      when: inventory_hostname == caisson_backup_host

    # A timer that somebody has enabled by hand stays.
    - name: End the nightly backup on its earlier machine
      caisson_change:
        commands: [systemctl disable --now caisson-backup.timer, "rm {{ caisson_timer_mark }}"]
      when: inventory_hostname != caisson_backup_host and caisson_machine.backup.has_mark
