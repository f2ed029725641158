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
        # Every node with a leader reports the whole cluster. Running steps count, or busy workers would be removed.
        # A version without steps and workers has no series, and counts as 0.
        query: >-
          sum(max by (state) (
          amas_queue_version_steps{job="amas/amas", queue="billing", version="v2", state=~"queued|running"}
          unless on (job, instance) amas_raft_has_leader == 0))
          or 0 * max(amas_queue_workers{job="amas/amas", queue="billing"}
          unless on (job, instance) amas_raft_has_leader == 0)
        # The slots of one worker.
        threshold: "16"
        # Missing metrics are an error, and not an empty queue.
        ignoreNullValues: "false"
