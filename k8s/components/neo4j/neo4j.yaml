apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: amas-neo4j
  labels: {app.kubernetes.io/instance: amas-neo4j}
  annotations:
    amas/single-replica: the community edition does not replicate
spec:
  replicas: 1
  serviceName: amas-neo4j
  selector:
    matchLabels: {app.kubernetes.io/instance: amas-neo4j}
  template:
    metadata:
      labels: {app.kubernetes.io/instance: amas-neo4j}
    spec:
      serviceAccountName: amas
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: amas-serving
      nodeSelector: {kubernetes.io/os: linux}
      dnsConfig:
        options: [{name: ndots, value: "2"}]
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: neo4j
          image: docker.io/library/neo4j:5.26-community
          imagePullPolicy: Always
          resources:
            requests: {cpu: 100m, memory: 2Gi, ephemeral-storage: 1Gi}
            limits: {cpu: "2", memory: 2Gi, ephemeral-storage: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          # The entry point of the image rewrites files of its root, which is read-only here.
          command:
            - bash
            - -ec
            - |
              printf "%s\n" server.default_listen_address=0.0.0.0 server.directories.{data=/data,logs=/tmp,run=/tmp} >/tmp/neo4j.conf
              echo dbms.usage_report.enabled=false >>/tmp/neo4j.conf
              [ -d /data/databases/system ] || neo4j-admin dbms set-initial-password "$(cat /run/secrets/neo4j/password)"
              exec neo4j console
          env:
            - {name: NEO4J_CONF, value: /tmp}
          ports:
            - {name: neo4j, containerPort: 7687}
            - {name: http, containerPort: 7474}
          readinessProbe:
            httpGet: {path: /, port: http}
          livenessProbe:
            tcpSocket: {port: neo4j}
            failureThreshold: 30
          volumeMounts:
            - {name: secrets, mountPath: /run/secrets/neo4j, readOnly: true}
            - {name: data, mountPath: /data}
            - {name: scratch, mountPath: /tmp}
      volumes:
        - name: secrets
          secret: {secretName: amas-neo4j, defaultMode: 0440}
        - name: scratch
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 5Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: amas-neo4j
spec:
  clusterIP: None
  selector: {app.kubernetes.io/instance: amas-neo4j}
  ports:
    - {name: neo4j, port: 7687, targetPort: neo4j}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: amas-neo4j
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/instance: amas-neo4j}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: amas}
      ports: [{port: 7687}]
