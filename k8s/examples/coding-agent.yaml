# The two workers of docs/examples/coding, for the namespace of an overlay; see docs/coding-agents.md.
---
# Runs Claude Code, which could read a mounted key, so the key is a variable. Every process that Kubernetes starts in
# the container gets that too: add no exec probe or hook.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: coder-v1
  labels: {app.kubernetes.io/instance: coder-v1}
  annotations: {amas/untrusted-programs: Claude Code runs a model's commands as the worker's user.}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: coder, app.kubernetes.io/version: v1}
  template:
    metadata:
      labels: {app.kubernetes.io/name: coder, app.kubernetes.io/version: v1}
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
          image: registry.example.org/coder:v1
          imagePullPolicy: Always
          env:
            - {name: AMAS_URL, value: "http://amas:8080"}
            - {name: AMAS_VERSION, value: v1}
            - name: AMAS_TOKEN
              valueFrom:
                secretKeyRef: {name: coder-worker, key: api-key}
          resources:
            requests: {cpu: "1", memory: 4Gi, ephemeral-storage: 10Gi}
            limits: {cpu: "4", memory: 4Gi, ephemeral-storage: 10Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tmp
          emptyDir: {}
---
# Has git's credential, and runs nothing that the coding agent has written.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: publisher-v1
  labels: {app.kubernetes.io/instance: publisher-v1}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: publisher, app.kubernetes.io/version: v1}
  template:
    metadata:
      labels: {app.kubernetes.io/name: publisher, app.kubernetes.io/version: v1}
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
          image: registry.example.org/publisher:v1
          imagePullPolicy: Always
          args: [sh, -c, 'AMAS_TOKEN=$(cat /run/secrets/worker/api-key) exec python publisher.py']
          env:
            - {name: AMAS_URL, value: "http://amas:8080"}
            - {name: AMAS_VERSION, value: v1}
            - {name: GIT_URL_PREFIX, value: "https://git.example.org/"}
            - {name: GIT_CONFIG_GLOBAL, value: /run/secrets/worker/gitconfig}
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
          secret: {secretName: publisher-worker, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
---
# The coding agent reaches only the cluster. Add an egress rule for your package mirror if the tests need one.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coder
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: coder}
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
  name: publisher
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: publisher}
  policyTypes: [Ingress, Egress]
  egress:
    - to:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: amas}
      ports: [{port: 8080}]
    # The git server. Set its address.
    - to:
        - ipBlock: {cidr: 192.0.2.10/32}
      ports: [{port: 443}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: amas-from-coding
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: amas}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: coder}
        - podSelector:
            matchLabels: {app.kubernetes.io/name: publisher}
      ports: [{port: 8080}]
