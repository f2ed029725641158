# For the Prometheus operator, Grafana's dashboard sidecar, and prometheus-adapter with adapter-values.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [service-monitor.yaml, rules.yaml, backup-rules.yaml, ../../../observability/grafana]
patches:
  - target: {kind: HorizontalPodAutoscaler}
    patch: |
      - op: add
        path: /spec/metrics/-
        value:
          type: Pods
          pods:
            metric: {name: http_server_active_requests}
            target: {type: AverageValue, averageValue: "100"}
      # As many waiting tasks for each gateway as it has slots.
      - op: add
        path: /spec/metrics/-
        value:
          type: External
          external:
            metric: {name: amas_task_queue_depth}
            target: {type: AverageValue, averageValue: "32"}
      # One gateway for each recommended node: voters have no slots.
      - op: add
        path: /spec/metrics/-
        value:
          type: External
          external:
            metric: {name: amas_recommended_nodes}
            target: {type: AverageValue, averageValue: "1"}
