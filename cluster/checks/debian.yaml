# Laid over compose.yaml where no registry can be reached: Debian's programs from this machine's /usr, in an image that is
# otherwise empty. Commands, mounts, secrets, addresses and confinement stay those of compose.yaml.

# In podman's own cgroup all containers together get as much of a busy machine as one thread outside.
x-share: &share {cgroup_parent: /, cpu_shares: 2048}

x-debian: &debian
  <<: *share
  image: localhost/debian-usr
  volumes: ["/usr:/usr:ro"]

services:
  setup: *share
  node1: *share
  node2: *share
  node3: *share
  haproxy: *debian
  nginx: *debian
  redis: *debian
  prometheus: {<<: *debian, entrypoint: [prometheus]}
  alertmanager: {<<: *debian, entrypoint: [prometheus-alertmanager]}
  node-exporter: {<<: *debian, entrypoint: [prometheus-node-exporter]}
  postgres-exporter: {<<: *debian, entrypoint: [prometheus-postgres-exporter]}
  redis-exporter: {<<: *debian, entrypoint: [prometheus-redis-exporter]}
  postgres:
    <<: *debian
    user: postgres
    environment: {PGDATA: /var/lib/postgresql/data/own}
    tmpfs: ["/var/run/postgresql:mode=1777"]
    volumes: ["/usr:/usr:ro", "../checks/postgres-entrypoint:/entrypoint:ro"]
    entrypoint: [/entrypoint]
