# What voters and gateways have in common: a patch of both.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  # No voter is ready before a second one runs.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: 10
  template:
    spec:
      serviceAccountName: amas
      automountServiceAccountToken: false
      # They would be variables that begin with AMAS_, as settings do.
      enableServiceLinks: false
      # At most: 5 s of preStop, 50 s to drain, 10 s for a gateway to leave.
      terminationGracePeriodSeconds: 70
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
        - name: amas
          image: amas:0.1.0
          imagePullPolicy: Always
          envFrom:
            - configMapRef: {name: amas-settings}
          env:
            - name: AMAS_CLUSTER_NODE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            - {name: PGSERVICEFILE, value: /run/secrets/amas/pg_service.conf}
          ports:
            - {name: http, containerPort: 8080}
            - {name: admin, containerPort: 9090}
            - {name: peer, containerPort: 7000}
          # It has been taken in and has read its log.
          startupProbe:
            httpGet: {path: /startupz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          # It has caught up, hears a leader and does not drain.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          # The process works. Never quorum or PostgreSQL: no restart brings those back.
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          lifecycle:
            # Serves on until every balancer has dropped the pod's endpoint. SIGTERM then drains it.
            preStop:
              sleep: {seconds: 5}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/amas}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/amas, readOnly: true}
            - {name: secrets, mountPath: /run/secrets/amas, readOnly: true}
            - {name: peer, mountPath: /run/secrets/peer, readOnly: true}
            - {name: workspace, mountPath: /workspace, readOnly: true}
      volumes:
        # Holds the uploads and repositories of running steps, unpacked: up to 5 GiB each.
        - name: tmp
          emptyDir: {sizeLimit: 32Gi}
        - name: config
          configMap: {name: amas-config}
        - name: secrets
          secret: {secretName: amas, defaultMode: 0440}
        # What agents may read. Replace it with a volume that all gateways share.
        - name: workspace
          emptyDir: {}
