# AMAS on one machine. Start it with ./up, which makes the secrets and founds the cluster; docs/containers.md has the rest.

x-service: &service
  restart: unless-stopped
  security_opt: ["no-new-privileges:true"]
  logging:
    driver: json-file
    options: {max-size: 50m}

x-confined: &confined
  <<: *service
  read_only: true
  cap_drop: [ALL]
  tmpfs: ["/tmp:mode=1777,size=256m"]

x-node: &node
  <<: *confined
  image: &image ${AMAS_IMAGE:-amas:0.1.0}
  # promtail selects the nodes' lines by this tag.
  logging:
    driver: json-file
    options: {max-size: 50m, tag: amas}
  stop_grace_period: 60s
  mem_limit: 4g
  ulimits: &limits
    nofile: {soft: 65536, hard: 65536}
    nproc: 8192
  healthcheck:
    test: [CMD, amas, agents, list, --url, "http://127.0.0.1:8080", --token-file, /run/secrets/api-key]
    interval: 30s

# ./up writes these to .env while the profile redis or neo4j is active. Without a value they are not passed.
x-stores: &stores
  AMAS_REDIS_URL_FILE:
  AMAS_NEO4J_URL:
  AMAS_NEO4J_USER:
  AMAS_NEO4J_PASSWORD_FILE:

services:
  node1:
    <<: *node
    environment: {<<: *stores, AMAS_CLUSTER_NODE: "1", AMAS_CLUSTER_LISTEN: "172.29.71.11:7000", PGSERVICEFILE: /run/secrets/pg-services}
    networks: {default: {ipv4_address: 172.29.71.11}}
    volumes:
      - node1:/var/lib/amas
      - ./secrets/node1:/run/secrets:ro
      - &configuration ./amas.yaml:/etc/amas/amas.yaml:ro
      - &workspace ${AMAS_WORKSPACE:-../../Sources}:/workspace:ro
  node2:
    <<: *node
    environment: {<<: *stores, AMAS_CLUSTER_NODE: "2", AMAS_CLUSTER_LISTEN: "172.29.71.12:7000", PGSERVICEFILE: /run/secrets/pg-services}
    networks: {default: {ipv4_address: 172.29.71.12}}
    volumes: ["node2:/var/lib/amas", "./secrets/node2:/run/secrets:ro", *configuration, *workspace]
  node3:
    <<: *node
    environment: {<<: *stores, AMAS_CLUSTER_NODE: "3", AMAS_CLUSTER_LISTEN: "172.29.71.13:7000", PGSERVICEFILE: /run/secrets/pg-services}
    networks: {default: {ipv4_address: 172.29.71.13}}
    volumes: ["node3:/var/lib/amas", "./secrets/node3:/run/secrets:ro", *configuration, *workspace]
  # The amas of ./up and ./backup.
  setup:
    <<: *confined
    image: *image
    profiles: [setup]
    restart: "no"
    # It prints keys and backups, which promtail would take to Loki.
    logging: {driver: none}
    environment: {AMAS_URL: "http://node1:9090,http://node2:9090,http://node3:9090", XDG_CONFIG_HOME: /secrets}
    volumes: ["./secrets:/secrets"]

  haproxy:
    <<: *confined
    image: docker.io/library/haproxy:2.6-bookworm
    user: "99:99"
    command: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
    ulimits: *limits
    ports: ["${AMAS_LISTEN:-127.0.0.1:8443}:8443", "127.0.0.1:9443:9443"]
    networks: {default: {ipv4_address: 172.29.71.2}}
    volumes: ["./haproxy.cfg:/etc/haproxy/haproxy.cfg:ro"]
    secrets: [site.pem]
  nginx:
    <<: *confined
    image: docker.io/library/nginx:1.28.0
    profiles: [nginx]
    user: "101:101"
    command: [nginx, -e, stderr, -g, "daemon off;"]
    ulimits: *limits
    ports: ["${AMAS_NGINX_LISTEN:-127.0.0.1:8444}:8443"]
    networks: {default: {ipv4_address: 172.29.71.3}}
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro"]
    secrets: [site.pem]

  postgres:
    <<: *service
    image: docker.io/library/postgres:15-bookworm
    environment: {POSTGRES_USER: amas, POSTGRES_PASSWORD_FILE: /run/secrets/pg-owner}
    shm_size: 256m
    volumes: ["postgres:/var/lib/postgresql/data", "./roles.sql:/docker-entrypoint-initdb.d/roles.sql:ro"]
    secrets: [pg-owner, pg-service, pg-monitor]
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, amas], interval: 30s}
  # Redis and Neo4j are optional: each starts with its profile only.
  redis:
    <<: *confined
    image: docker.io/library/redis:7.2-bookworm
    profiles: [redis]
    user: "999:999"
    command: [redis-server, /run/secrets/redis.conf, --save, "", --maxmemory, 256mb, --maxmemory-policy, allkeys-lru]
    secrets: [redis.conf]
  neo4j:
    <<: *service
    image: docker.io/library/neo4j:5.26-community
    profiles: [neo4j]
    environment: {NEO4J_AUTH_FILE: /run/secrets/neo4j-auth, NEO4J_dbms_usage__report_enabled: "false"}
    volumes: ["neo4j:/data"]
    secrets: [neo4j-auth]

  prometheus:
    <<: *confined
    image: docker.io/prom/prometheus:v2.53.3
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=31d
      - --enable-feature=exemplar-storage
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - prometheus:/prometheus
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../../observability/prometheus:/etc/prometheus/rules:ro
    secrets: [prometheus-key]
  alertmanager:
    <<: *confined
    image: docker.io/prom/alertmanager:v0.28.1
    command: [--config.file=/etc/alertmanager/alertmanager.yml, --storage.path=/alertmanager, --cluster.listen-address=]
    ports: ["127.0.0.1:9093:9093"]
    volumes: ["alertmanager:/alertmanager", "../../observability/alertmanager.yml:/etc/alertmanager/alertmanager.yml:ro"]
  grafana:
    <<: *service
    image: docker.io/grafana/grafana:11.6.0
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana-password
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - grafana:/var/lib/grafana
      - ../../observability/grafana/provisioning:/etc/grafana/provisioning:ro
      - ../../observability/grafana/dashboards:/var/lib/grafana/dashboards/amas:ro
    secrets: [grafana-password]
  jaeger:
    <<: *service
    image: docker.io/jaegertracing/all-in-one:1.62.0
    command: [--memory.max-traces=50000, "--collector.otlp.http.host-port=0.0.0.0:4318"]
    ports: ["127.0.0.1:16686:16686"]
  loki:
    <<: *service
    image: docker.io/grafana/loki:3.4.2
    command: [-config.file=/etc/loki/loki.yml]
    volumes: ["loki:/loki", "../../observability/loki.yml:/etc/loki/loki.yml:ro"]
  promtail:
    <<: *service
    image: docker.io/grafana/promtail:3.4.2
    command: [-config.file=/etc/promtail/promtail.yml]
    volumes:
      - promtail:/var/lib/promtail
      - ./promtail.yml:/etc/promtail/promtail.yml:ro
      # The files, not Docker's socket: who has that is root on this machine.
      - /var/lib/docker/containers:/var/log/containers:ro

  node-exporter:
    <<: *confined
    image: docker.io/prom/node-exporter:v1.8.2
    command: [--path.rootfs=/host, --collector.textfile.directory=/metrics]
    pid: host
    # The scheduled backup reports its last success in ./metrics.
    volumes: ["/:/host:ro", "./metrics:/metrics:ro"]
  postgres-exporter:
    <<: *confined
    image: docker.io/prometheuscommunity/postgres-exporter:v0.15.0
    environment:
      DATA_SOURCE_URI: postgres/amas?sslmode=disable
      DATA_SOURCE_USER: amas_monitor
      DATA_SOURCE_PASS_FILE: /run/secrets/pg-monitor
    secrets: [pg-monitor]
  redis-exporter:
    <<: *confined
    image: docker.io/oliver006/redis_exporter:v1.62.0
    profiles: [redis]
    command: ["-redis.addr=redis://redis:6379", -redis.password-file=/run/secrets/redis.json]
    secrets: [redis.json]
  # Under a profile, because it is privileged and reaches Docker's socket: that makes it root on this machine.
  cadvisor:
    <<: *service
    image: gcr.io/cadvisor/cadvisor:v0.49.1
    profiles: [cadvisor]
    command: [--docker_only=true, --housekeeping_interval=10s, --store_container_labels=false]
    privileged: true
    devices: [/dev/kmsg]
    volumes: ["/:/rootfs:ro", "/var/run:/var/run:ro", "/sys:/sys:ro", "/var/lib/docker:/var/lib/docker:ro", "/dev/disk:/dev/disk:ro"]

# Nodes and balancers have fixed addresses: nginx looks a name up only when it starts, and nodes trust balancers by address.
networks:
  default:
    ipam:
      config: [{subnet: 172.29.71.0/24, gateway: 172.29.71.1, ip_range: 172.29.71.128/25}]

volumes: {node1: {}, node2: {}, node3: {}, postgres: {}, neo4j: {}, prometheus: {}, alertmanager: {}, grafana: {}, loki: {}, promtail: {}}

secrets:
  site.pem: {file: ./secrets/site.pem}
  pg-owner: {file: ./secrets/pg-owner}
  pg-service: {file: ./secrets/pg-service}
  pg-monitor: {file: ./secrets/pg-monitor}
  redis.conf: {file: ./secrets/redis.conf}
  redis.json: {file: ./secrets/redis.json}
  neo4j-auth: {file: ./secrets/neo4j-auth}
  prometheus-key: {file: ./secrets/prometheus-key}
  grafana-password: {file: ./secrets/grafana-password}
