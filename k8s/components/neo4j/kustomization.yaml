# The nodes' graph store. `k8s/secrets --neo4j` creates the Secret amas-neo4j, with the key password.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [neo4j.yaml]
patches:
  - path: node.yaml
    target: {kind: StatefulSet, name: amas-(voter|gateway)}
