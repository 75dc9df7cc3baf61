# Configuration of `caisson serve --config FILE`. All keys: docs/reference/configuration.md.
# Check a change before you restart the node: caisson serve --check --config FILE

# Everything that this node stores. The directory must exist and belong to the user that runs it.
data_dir: /var/lib/caisson

# Where clients connect. With an address that other machines reach, also set a certificate.
listen: 127.0.0.1:5000

# Clients on this machine need no login.
open: loopback

# tls:
#   certificate: /etc/caisson/tls.crt
#   key: /etc/caisson/tls.key

# A line for each request. Also "-" (standard output) and syslog.
# access_log: /var/log/caisson/access.log

# With less free space than this, the node takes no uploads.
# free_space_mark: 20GiB
