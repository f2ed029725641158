# Fits on one machine and needs no operator.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: amas-dev
resources: [../../base]
components:
  - ../../components/network-policy
  - ../../components/postgres
images:
  - {name: amas, newName: registry.example.org/amas, newTag: 0.1.0}
patches:
  - target: {kind: Ingress}
    patch: |
      - {op: replace, path: /spec/rules/0/host, value: amas-dev.example.org}
      - {op: replace, path: /spec/tls/0/hosts/0, value: amas-dev.example.org}
  - target: {kind: StatefulSet, name: amas-(voter|gateway)}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value:
          requests: {cpu: 200m, memory: 768Mi, ephemeral-storage: 2Gi}
          limits: {cpu: "2", memory: 768Mi, ephemeral-storage: 2Gi}
configMapGenerator:
  - name: amas-settings
    behavior: merge
    literals:
      - AMAS_LOG_FORMAT=text
      - AMAS_CLUSTER_ADMISSION_MEGABYTES=128
      - AMAS_EXECUTOR_TOOL_THREADS=2
      - AMAS_HTTP_MODEL_IN_FLIGHT_MEGABYTES=32
      - AMAS_HTTP_VALUE_IN_FLIGHT_MEGABYTES=16
