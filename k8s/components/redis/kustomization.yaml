# The nodes' shared cache. `k8s/secrets --redis` creates the Secret amas-redis, with the keys redis.conf and url.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [redis.yaml]
patches:
  - path: node.yaml
    target: {kind: StatefulSet, name: amas-(voter|gateway)}
