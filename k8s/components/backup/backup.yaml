apiVersion: batch/v1
kind: CronJob
metadata:
  name: amas-backup
  labels: {app.kubernetes.io/instance: amas-backup}
spec:
  schedule: "17 2 * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      activeDeadlineSeconds: 7200
      backoffLimit: 3
      template:
        metadata:
          labels: {app.kubernetes.io/name: amas, app.kubernetes.io/instance: amas-backup}
        spec:
          restartPolicy: Never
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
          # The state first: the dump must have all that has left it.
          initContainers:
            - name: state
              image: amas:0.1.0
              imagePullPolicy: Always
              resources:
                requests: {cpu: 100m, memory: 3Gi, ephemeral-storage: 12Gi}
                limits: {cpu: "2", memory: 3Gi, ephemeral-storage: 12Gi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              args: [backup, create, /tmp/state.backup, "--url=http://amas-admin:9090", --token-file=/run/secrets/amas/api-key, --timeout=600]
              volumeMounts:
                - {name: tmp, mountPath: /tmp}
                - {name: secrets, mountPath: /run/secrets/amas, readOnly: true}
          containers:
            - name: dump
              # Of the same major version as the server.
              image: docker.io/library/postgres:15-bookworm
              imagePullPolicy: Always
              resources:
                requests: {cpu: 100m, memory: 512Mi, ephemeral-storage: 12Gi}
                limits: {cpu: "2", memory: 512Mi, ephemeral-storage: 12Gi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              envFrom:
                - configMapRef: {name: amas-settings}
              env:
                - {name: PGSERVICEFILE, value: /run/secrets/amas/pg_service.conf}
                - {name: BACKUPS_KEPT, value: "7"}
              workingDir: /backup
              # A backup gets its date when it is whole, and only then does an old one go. A job that is started by hand may
              # meet the nightly one: hence the lock.
              command:
                - flock
                - lock
                - sh
                - -ec
                - |
                  umask 077
                  rm -rf draft
                  mkdir draft
                  cp /tmp/state.backup draft
                  pg_dump --format custom --file draft/postgres.dump "${AMAS_POSTGRES_OWNER_URL:-service=amas}"
                  (cd draft && sha256sum state.backup postgres.dump >SHA256SUMS)
                  sync draft/* draft
                  mv -vT draft "$(date -u +%Y%m%dT%H%M%SZ)"
                  sync .
                  ls -d [0-9]*Z | head -n "-$BACKUPS_KEPT" | xargs rm -rfv
              volumeMounts:
                - {name: backup, mountPath: /backup}
                - {name: tmp, mountPath: /tmp}
                - {name: secrets, mountPath: /run/secrets/amas, readOnly: true}
          volumes:
            - name: backup
              persistentVolumeClaim: {claimName: amas-backup}
            - name: tmp
              emptyDir: {}
            - name: secrets
              secret:
                secretName: amas
                defaultMode: 0440
                # For the sake of the last.
                optional: true
                items:
                  - {key: api-key, path: api-key}
                  - {key: pg_service.conf, path: pg_service.conf}
                  - {key: postgres-ca.crt, path: postgres-ca.crt}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: amas-backup
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 50Gi}
