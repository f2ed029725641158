# As observability/promtail.yml, for lines that Docker has wrapped. Those of other programs on this machine are dropped.
server: {http_listen_port: 9080, grpc_listen_port: 0}
positions: {filename: /var/lib/promtail/positions.yml}
clients:
  - url: http://loki:3100/loki/api/v1/push
scrape_configs:
  - job_name: amas
    static_configs:
      - targets: [localhost]
        labels: {job: docker, __path__: /var/log/containers/*/*-json.log}
    pipeline_stages:
      # By Docker's tag, so that lines that are not JSON, such as start-up errors, are kept.
      - json:
          expressions: {service: attrs.tag}
      - labels: {service: service}
      - match: {selector: '{job="docker", service!="amas"}', action: drop}
      - docker: {}
      - json:
          expressions: {level: level, node: '"service.instance.id"'}
      - labels: {level: level, node: node}
