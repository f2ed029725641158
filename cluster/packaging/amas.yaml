# Configuration of amas.service: a single-node cluster on loopback. `amas config settings` lists all settings.
# To try AMAS without a service, run `amas dev` or `amas run` instead.
#
# 1. Only after installing from the tarball into /usr/local: run /usr/local/share/amas/setup as root. It creates the
#    amas user, this file, the API key and the certificates. The Debian package runs it during installation.
# 2. Edit this file, then bootstrap the cluster. Do this once:
#      runuser -u amas -- amas init --new-cluster --config /etc/amas/amas.yaml
# 3. Start the service:
#      systemctl enable --now amas
# 4. Check it:
#      amas cluster status --url http://127.0.0.1:8080 --token-file /etc/amas/api-key
#
# The first start writes the password of the user `admin` to /var/lib/amas/data/admin-password.
cluster:
  id: amas
  node: 1
  data_folder: /var/lib/amas/data
  listen: "127.0.0.1:7000"
  certificate: /etc/amas/certs/node-1.crt
  private_key: /etc/amas/certs/node-1.key
  authorities: /etc/amas/certs/ca.crt
  members:
    - {id: 1, name: node1, peer: "127.0.0.1:7000"}
http:
  listen: "127.0.0.1:8080"
  api_key_file: /etc/amas/api-key
  # Time for a load balancer to notice that the node is stopping. Raise it when you add one.
  balancer_milliseconds: 0
workspace:
  # Directories that agents may read. The service cannot read /home or /root.
  roots: [/var/lib/amas/workspace]

# PostgreSQL stores the task history and the audit chain.
# postgres:
#   url: "postgresql:///amas"

# AI providers; `amas config providers` lists the known ones. Put their API keys in /etc/amas/environment (mode 600).
# providers:
#   - id: openai
