name: node-2
data_dir: /var/lib/caisson
address: 10.89.50.12
listen: "[::]:5000"
join:
  token_file: /etc/caisson/join-token
  peers: [10.89.50.11:5200, 10.89.50.13:5200]
