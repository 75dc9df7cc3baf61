# The name under which clients reach the registry. It is required.
caisson_name: ""

# Files and folders on the machine that runs Ansible. Relative paths begin at the inventory's folder.
caisson_packages: packages # caisson_VERSION_ARCHITECTURE.deb, and optionally caisson-cli_VERSION_all.deb.
caisson_certificate: registry.crt
caisson_key: registry.key
caisson_ca: "" # A private CA that Prometheus must trust.
caisson_settings: "" # A folder for `caisson apply`.
caisson_prometheus: prometheus # The files for Prometheus are written there.

# The address at which the other nodes reach this machine.
caisson_address: "{{ ansible_facts.default_ipv4.address | default(ansible_facts.all_ipv4_addresses | first) }}"

caisson_backup_host: "{{ groups[caisson_group] | first }}"
caisson_backup_place: /var/backups/caisson # A directory on that machine, or rclone:REMOTE:PATH.
caisson_backup_keep: 14

# How long to wait for a healthy cluster. A new node first copies all content.
caisson_wait_seconds: 600

# The group of the inventory that has all machines of the cluster.
caisson_group: caisson
