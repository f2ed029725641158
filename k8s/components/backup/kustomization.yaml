# The replicated state and a dump of PostgreSQL, every night. `k8s/recover fetch` takes them elsewhere.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [backup.yaml]
