# Sends the nodes' JSON lines to Loki. Ids stay in the line: as labels they would create one stream per request.
server: {http_listen_port: 9080, grpc_listen_port: 0}
positions: {filename: /var/lib/promtail/positions.yml}
clients:
  - url: http://loki:3100/loki/api/v1/push
scrape_configs:
  - job_name: amas
    static_configs:
      - targets: [localhost]
        labels: {service: amas, __path__: /var/log/amas/*.log}
    pipeline_stages:
      - json:
          expressions: {timestamp: timestamp, level: level, node: '"service.instance.id"'}
      - timestamp: {source: timestamp, format: RFC3339Nano}
      - labels: {level: level, node: node}
