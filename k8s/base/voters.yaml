apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: amas-voter
  labels: {app.kubernetes.io/instance: amas-voter}
spec:
  # Those of amas.yaml. A pod's ordinal is its member id.
  replicas: 3
  ordinals: {start: 1}
  serviceName: amas-voter
  selector:
    matchLabels: {app.kubernetes.io/instance: amas-voter}
  template:
    metadata:
      labels: {app.kubernetes.io/instance: amas-voter}
    spec:
      priorityClassName: amas-quorum
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/instance: amas-voter}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          # A zone whose machines are dead does not count.
          nodeTaintsPolicy: Honor
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/instance: amas-voter}
      containers:
        - name: amas
          args: [serve, --config, /etc/amas/amas.yaml, --enrol, "http://amas-admin:9090"]
          env:
            # Tasks run on gateways, where they cannot starve a heartbeat.
            - {name: AMAS_EXECUTOR_SLOTS, value: "0"}
          resources:
            requests: {cpu: "1", memory: 3Gi, ephemeral-storage: 1Gi}
            limits: {cpu: "4", memory: 3Gi, ephemeral-storage: 1Gi}
      volumes:
        - name: peer
          secret: {secretName: amas-voter-tls, defaultMode: 0440}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
---
# Gives each pod its name, also before it is ready: it gets ready by being reached.
apiVersion: v1
kind: Service
metadata:
  name: amas-voter
  labels: {app.kubernetes.io/component: members}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/instance: amas-voter}
  ports:
    - {name: peer, port: 7000, targetPort: peer}
    - {name: admin, port: 9090, targetPort: admin}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: amas-voter
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/instance: amas-voter}
---
# Members, users, settings and audit: where pods enrol and operators work. The ingress does not lead here.
apiVersion: v1
kind: Service
metadata:
  name: amas-admin
spec:
  selector: {app.kubernetes.io/instance: amas-voter}
  ports:
    - {name: admin, port: 9090, targetPort: admin}
