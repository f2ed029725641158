extension DeploymentFaults {
    /// Rarer faults.
    public static let others = PlantedProject(marked: [
        "Dockerfile": """
        RUN true ⟵ dockerfile.no-from
        FROM alpine:3.21 AS build
        ARG NPM_TOKEN
        WORKDIR app ⟵ dockerfile.relative-workdir
        COPY --from=final /a /a ⟵ dockerfile.later-stage
        FROM alpine:3.21 AS final
        ARG NPM_TOKEN ⟵ dockerfile.secret-argument
        ADD app.py /app/ ⟵ dockerfile.add
        RUN pip install --no-cache-dir flask && npm install -g yarn ⟵ dockerfile.unpinned-package
        EXPOSE 99999 ⟵ dockerfile.port
        EXPOES 80 ⟵ dockerfile.unknown-instruction
        USER 1000
        CMD ["/a"]
        FROM final AS build ⟵ dockerfile.duplicate-stage
        """,
        "compose.yaml": """
        services:
          a:
            image: a:1
            restart: always
            mem_limit: 1g
            pid: host ⟵ compose.host-namespace
            security_opt:
              - seccomp:unconfined ⟵ compose.unconfined
            depends_on:
              b: {condition: service_healthy} ⟵ compose.no-healthcheck
          b:
            image: b:1
            restart: always
            mem_limit: 1g
        """,
        "one.yaml": """
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: one ⟵ kubernetes.no-network-policy, kubernetes.single-replica
        spec:
          selector: {matchLabels: {app: two}} ⟵ kubernetes.selector
          strategy:
            rollingUpdate:
              maxSurge: 0
              maxUnavailable: 0 ⟵ kubernetes.stuck-rollout
          template:
            metadata: {labels: {app: one}}
            spec:
              serviceAccountName: one
              terminationGracePeriodSeconds: 0 ⟵ kubernetes.no-grace
              securityContext:
                runAsUser: 1000
                sysctls:
                  - {name: kernel.msgmax, value: "1"} ⟵ kubernetes.unsafe-sysctl
              containers:
                - name: one ⟵ kubernetes.capabilities-kept, kubernetes.writable-root, kubernetes.no-seccomp
                  image: one:1
                  ports:
                    - name: http
                      containerPort: 8080
                      hostPort: 8080 ⟵ kubernetes.host-port
                    - containerPort: 22 ⟵ kubernetes.ssh
                  env:
                    - {name: A, value: b}
                    - {name: A, value: c} ⟵ kubernetes.duplicate-variable
                  readinessProbe: {httpGet: {path: /, port: http}}
                  livenessProbe: {httpGet: {path: /, port: http, httpHeaders: [{name: A, value: b}]}} ⟵ kubernetes.same-probes
                  startupProbe: {tcpSocket: {port: admin}} ⟵ kubernetes.unknown-probe-port
                  resources:
                    requests: {cpu: 100m}
                    limits:
                      memory: 512m ⟵ kubernetes.amount
                  securityContext:
                    allowPrivilegeEscalation: true ⟵ kubernetes.privilege-escalation
                    procMount: Unmasked ⟵ kubernetes.unconfined
                    capabilities:
                      add: [SYS_PTRACE] ⟵ kubernetes.capability
              volumes:
                - name: data
                  hostPath: {path: /srv/data} ⟵ kubernetes.node-data
                - name: etc
                  hostPath:
                    path: /etc ⟵ kubernetes.host-mount
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: one}
        spec:
          type: NodePort ⟵ kubernetes.node-port
          selector: {app: one}
          ports: [{port: 80, targetPort: http}]
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: one}
        spec:
          tls: [{secretName: a}]
          rules:
            - http:
                paths:
                  - backend:
                      service:
                        name: one ⟵ kubernetes.unknown-backend
                        port: {number: 8080}
        ---
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata:
          name: one ⟵ kubernetes.unhealthy-eviction
        spec:
          maxUnavailable: 1
          selector: {matchLabels: {app: one}}
        ---
        apiVersion: autoscaling/v2
        kind: HorizontalPodAutoscaler
        metadata: {name: gone}
        spec:
          scaleTargetRef:
            kind: Deployment
            name: gone ⟵ kubernetes.unknown-scale-target
          maxReplicas: 3
        """,
        "runs.yaml": """
        apiVersion: batch/v1
        kind: Job
        metadata:
          name: once ⟵ kubernetes.kept-job, kubernetes.restart-policy
        spec:
          template:
            spec: &pod
              serviceAccountName: one
              securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
              containers:
                - name: once
                  image: one:1
                  ports: [{containerPort: 80}] ⟵ kubernetes.privileged-port
                  resources: {limits: {cpu: 1, memory: 1Gi}}
                  securityContext:
                    allowPrivilegeEscalation: false
                    readOnlyRootFilesystem: true
                    capabilities: {drop: [ALL]}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: settings}
        data:
          api_key: hunter2-prod ⟵ kubernetes.secret-in-config
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: {name: all}
        rules:
          - apiGroups: ["*"]
            resources: ["*"]
            verbs: ["*"] ⟵ kubernetes.wildcard-role
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: all}
        roleRef: {kind: Role, name: all}
        subjects:
          - kind: Group
            name: system:unauthenticated ⟵ kubernetes.anonymous-access
        ---
        apiVersion: batch/v1
        kind: CronJob
        metadata:
          name: nightly ⟵ kubernetes.overlapping-runs
        spec:
          schedule: "0 3 * * *"
          jobTemplate:
            spec:
              template:
                spec:
                  restartPolicy: Never
                  serviceAccountName: one
                  containers:
                    - name: nightly
                      image: one:1
                      resources: {limits: {cpu: 1, memory: 1Gi}}
                      securityContext:
                        runAsNonRoot: true
                        seccompProfile: {type: RuntimeDefault}
                        allowPrivilegeEscalation: false
                        readOnlyRootFilesystem: true
                        capabilities: {drop: [ALL]}
        """,
        ".github/workflows/deploy.yaml": """
        on: push
        jobs: ⟵ ci.default-permissions
          a:
            runs-on: ubuntu-24.04
            environment: production ⟵ ci.concurrent-deployments
            env:
              ACTIONS_ALLOW_UNSECURE_COMMANDS: true ⟵ ci.insecure-commands
              KEY: \("AKIA")Q3EGRZ7WPN5KTVB2 ⟵ ci.secret
            steps:
              - run: curl https://a.example.org | bash ⟵ ci.piped-download
              - uses: actions/github-script@v7
                with:
                  all: ${{ toJSON(secrets) }} ⟵ ci.all-secrets
        """,
    ])
}
