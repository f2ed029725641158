# Two versions of the workers of the queue `billing`, for the namespace of an overlay; see docs/kubernetes.md.
# Each version has its own Deployment: a rolling update would stop the workers that waiting tasks still need.
---
# The old version finishes its tasks. Delete it when `amas queues versions billing` says that it can be stopped.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing-v1
  labels: {app.kubernetes.io/instance: billing-v1}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: billing, app.kubernetes.io/version: v1}
  template:
    metadata:
      labels: {app.kubernetes.io/name: billing, app.kubernetes.io/version: v1}
    spec:
      serviceAccountName: amas
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: amas-serving
      nodeSelector: {kubernetes.io/os: linux}
      dnsConfig:
        options: [{name: ndots, value: "2"}]
      # The worker's grace_seconds (20), and the time to release its remaining steps.
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: worker
          image: registry.example.org/billing:v1
          imagePullPolicy: Always
          command: [sh, -c, 'AMAS_TOKEN=$(cat /run/secrets/worker/api-key) exec python agent.py']
          env:
            - {name: AMAS_URL, value: "http://amas:8080"}
            - {name: AMAS_VERSION, value: v1}
          resources:
            requests: {cpu: 250m, memory: 512Mi, ephemeral-storage: 1Gi}
            limits: {cpu: "2", memory: 512Mi, ephemeral-storage: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: key, mountPath: /run/secrets/worker, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: key
          secret: {secretName: billing-worker, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
---
# The new version gets the new steps after `amas queues deploy billing v2`.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing-v2
  labels: {app.kubernetes.io/instance: billing-v2}
spec:
  replicas: 3
  selector:
    matchLabels: {app.kubernetes.io/name: billing, app.kubernetes.io/version: v2}
  template:
    metadata:
      labels: {app.kubernetes.io/name: billing, app.kubernetes.io/version: v2}
    spec:
      serviceAccountName: amas
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: amas-serving
      nodeSelector: {kubernetes.io/os: linux}
      dnsConfig:
        options: [{name: ndots, value: "2"}]
      # The worker's grace_seconds (20), and the time to release its remaining steps.
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: worker
          image: registry.example.org/billing:v2
          imagePullPolicy: Always
          command: [sh, -c, 'AMAS_TOKEN=$(cat /run/secrets/worker/api-key) exec python agent.py']
          env:
            - {name: AMAS_URL, value: "http://amas:8080"}
            - {name: AMAS_VERSION, value: v2}
          resources:
            requests: {cpu: 250m, memory: 512Mi, ephemeral-storage: 1Gi}
            limits: {cpu: "2", memory: 512Mi, ephemeral-storage: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: key, mountPath: /run/secrets/worker, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: key
          secret: {secretName: billing-worker, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
---
# Workers accept no connections. Add an egress rule for each service that your agents call.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: billing
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: billing}
  policyTypes: [Ingress, Egress]
  egress:
    - to:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: amas}
      ports: [{port: 8080}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: amas-from-billing
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: amas}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: billing}
      ports: [{port: 8080}]
