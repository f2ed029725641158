# A StatefulSet for its names and ordinals only: a gateway keeps nothing.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: amas-gateway
  labels: {app.kubernetes.io/instance: amas-gateway}
spec:
  # A pod's ordinal is its member id. The autoscaler owns the number of replicas.
  ordinals: {start: 101}
  serviceName: amas-gateway
  selector:
    matchLabels: {app.kubernetes.io/instance: amas-gateway}
  template:
    metadata:
      labels: {app.kubernetes.io/instance: amas-gateway}
    spec:
      priorityClassName: amas-serving
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/instance: amas-gateway}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          # A zone whose machines are dead does not count.
          nodeTaintsPolicy: Honor
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/instance: amas-gateway}
      containers:
        - name: amas
          args:
            - serve
            - --config=/etc/amas/amas.yaml
            - --enrol=http://amas-admin:9090
            - --gateway
            - --set=cluster.join=true
            - '--set=cluster.members=[{id: $(AMAS_CLUSTER_NODE), name: $(POD), peer: "$(POD).amas-gateway:7000"}]'
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          resources:
            requests: {cpu: "1", memory: 4Gi, ephemeral-storage: 20Gi}
            limits: {cpu: "4", memory: 4Gi, ephemeral-storage: 20Gi}
      volumes:
        - name: data
          emptyDir: {}
        - name: peer
          secret: {secretName: amas-gateway-tls, defaultMode: 0440}
---
# Gives each pod its name, also before it is ready: it gets ready by being reached.
apiVersion: v1
kind: Service
metadata:
  name: amas-gateway
  labels: {app.kubernetes.io/component: members}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/instance: amas-gateway}
  ports:
    - {name: peer, port: 7000, targetPort: peer}
    - {name: admin, port: 9090, targetPort: admin}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: amas-gateway
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/instance: amas-gateway}
---
# The monitoring component adds requests in flight, queue depth and the forecast: with a metric that nobody serves it would never scale down.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: amas-gateway
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: amas-gateway}
  minReplicas: 3
  maxReplicas: 10
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: 70}
  behavior:
    scaleUp:
      policies: [{type: Percent, value: 100, periodSeconds: 15}]
    scaleDown:
      stabilizationWindowSeconds: 300
      policies: [{type: Pods, value: 1, periodSeconds: 60}]
