# Nothing here depends on the number of gateways, so scaling restarts no pod.
cluster:
  id: amas
  data_folder: /var/lib/amas/data
  listen: "0.0.0.0:7000"
  certificate: /run/secrets/peer/tls.crt
  private_key: /run/secrets/peer/tls.key
  authorities: /run/secrets/peer/ca.crt
  # It would take CAP_SYS_NICE, which the restricted Pod Security Standard forbids.
  realtime_priority: 0
  members:
    - {id: 1, name: amas-voter-1, peer: "amas-voter-1.amas-voter:7000"}
    - {id: 2, name: amas-voter-2, peer: "amas-voter-2.amas-voter:7000"}
    - {id: 3, name: amas-voter-3, peer: "amas-voter-3.amas-voter:7000"}
http:
  listen: "0.0.0.0:8080"
  admin_listen: "0.0.0.0:9090"
  api_key_file: /run/secrets/amas/api-key
  # The preStop hook has waited for the balancers already.
  balancer_milliseconds: 1000
  # The defaults do not fit in a gateway's memory limit; docs/kubernetes.md has the sum.
  model_in_flight_megabytes: 192
  value_in_flight_megabytes: 64
  # Where ingress controllers are. The network policy decides who of these ranges gets through.
  trusted_proxies: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
admin:
  password_file: /run/secrets/amas/admin-password
postgres:
  # A section of PGSERVICEFILE.
  url: service=amas
workspace:
  roots: [/workspace]
