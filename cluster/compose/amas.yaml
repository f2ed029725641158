# What the three nodes share; compose.yaml gives each its id and address. `amas config settings` lists the rest.
cluster:
  id: amas-compose
  data_folder: /var/lib/amas/data
  certificate: /run/secrets/node.crt
  private_key: /run/secrets/node.key
  authorities: /run/secrets/ca.crt
  members:
    - {id: 1, name: node1, peer: "172.29.71.11:7000"}
    - {id: 2, name: node2, peer: "172.29.71.12:7000"}
    - {id: 3, name: node3, peer: "172.29.71.13:7000"}
http:
  listen: "0.0.0.0:8080"
  admin_listen: "0.0.0.0:9090"
  api_key_file: /run/secrets/api-key
  trusted_proxies: [172.29.71.2/31]
  # HAProxy sees within a second that a node is not ready.
  balancer_milliseconds: 2000
admin:
  password_file: /run/secrets/admin-password
# Hosts and passwords are in libpq's service file.
postgres:
  url: service=amas
  owner_url: service=amas-owner
workspace:
  roots: [/workspace]
# Not /tmp, which is in memory.
inputs:
  scratch_directory: /var/lib/amas
traces:
  collector: http://jaeger:4318
