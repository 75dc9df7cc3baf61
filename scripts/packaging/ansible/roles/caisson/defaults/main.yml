# The name under which clients reach the registry. It is required.
caisson_name: ""

# Files and folders on the machine that runs Ansible. Relative paths begin at the inventory's folder.
caisson_packages: packages # caisson_VERSION_ARCHITECTURE.deb, and optionally caisson-cli_VERSION_all.deb.
# Without a certificate or ACME, the cluster's own CA issues one for caisson_name.
caisson_certificate: "{{ 'registry.crt' if [caisson_folder, 'registry.crt'] | path_join is exists else '' }}"
caisson_key: registry.key
caisson_ca: "" # The private CA of the registry's certificate, which Prometheus must trust.
caisson_settings: "" # A folder for `caisson apply`.
caisson_prometheus: prometheus # The files for Prometheus are written there.

# The section `acme` of the nodes' configuration. Only `directory` is required: `names` defaults to caisson_name, and
# `listen` to port 80. `ca_file` and `eab_key_file` are on the machine that runs Ansible.
caisson_acme: {}
caisson_access_networks: [] # With caisson_acme, this sets `access_networks`, which a CA at a private address needs.

# The address at which the other nodes reach this machine. By default, a node keeps its address, and a new one gets the
# machine's main IPv4 address.
caisson_address: ""
caisson_zone: "" # By default, a node keeps its zone.
caisson_witness: false # A witness that is already in the cluster stays one.

caisson_backup_host: "{{ caisson_cluster.servers | first | default('') }}"
# It is required: a directory of that machine on storage that outlasts it, or rclone:REMOTE:PATH.
caisson_backup_place: ""
caisson_backup_keep: 14

# How long to wait for a healthy cluster. A new node first copies all content.
caisson_wait_seconds: 600

# The group of the inventory that has all machines of the cluster.
caisson_group: caisson
