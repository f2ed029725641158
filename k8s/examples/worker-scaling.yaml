# Scales the Deployment billing-v2 of workers.yaml on its queue. Needs KEDA; see docs/kubernetes.md.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: billing-v2
spec:
  scaleTargetRef: {name: billing-v2}
  minReplicaCount: 1
  maxReplicaCount: 20
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus-operated.monitoring:9090
        # Every node reports the whole cluster. Running steps count, or busy workers would be removed.
        query: >-
          sum(max by (state) (
          amas_queue_version_steps{job="amas/amas", queue="billing", version="v2", state=~"queued|running"}))
        # The slots of one worker.
        threshold: "16"
        # Missing metrics are an error, and not an empty queue.
        ignoreNullValues: "false"
