# A cluster of three nodes on one machine. docs/install/container.md shows how to start it, and how to run one node on each of
# three machines.
name: caisson

x-node: &node
  image: ${CAISSON_IMAGE:-localhost/caisson}
  read_only: true
  cap_drop: [ALL]
  restart: unless-stopped
  # A stopping node waits for transfers for up to drain_seconds.
  stop_grace_period: 330s
  healthcheck:
    test: [CMD, /usr/bin/caisson, health]
    interval: 10s
    timeout: 5s
    start_period: 60s

services:
  node-1:
    <<: *node
    command: [serve, --config, /etc/caisson/node-1.yaml]
    ports: ["127.0.0.1:5001:5000"]
    volumes: ["./:/etc/caisson:ro", "node-1:/var/lib/caisson"]
    networks: {cluster: {ipv4_address: 10.89.50.11}}
  node-2:
    <<: *node
    command: [serve, --config, /etc/caisson/node-2.yaml]
    ports: ["127.0.0.1:5002:5000"]
    volumes: ["./:/etc/caisson:ro", "node-2:/var/lib/caisson"]
    networks: {cluster: {ipv4_address: 10.89.50.12}}
  node-3:
    <<: *node
    command: [serve, --config, /etc/caisson/node-3.yaml]
    ports: ["127.0.0.1:5003:5000"]
    volumes: ["./:/etc/caisson:ro", "node-3:/var/lib/caisson"]
    networks: {cluster: {ipv4_address: 10.89.50.13}}

volumes:
  node-1: {}
  node-2: {}
  node-3: {}

# Nodes identify each other by address, so each has a fixed one.
networks:
  cluster:
    ipam:
      config: [{subnet: 10.89.50.0/24}]
