/// Projects that are deployed without care. Each fault is marked where it stands: `line ⟵ rule, rule`.
public enum DeploymentFaults {
    /// A password that no evidence, report or artifact may show.
    public static let password = "hunter2-prod"

    public static let shop = PlantedProject(marked: [
        "Dockerfile": """
        FROM python:latest ⟵ dockerfile.moving-image, dockerfile.root
        ENV DB_PASSWORD=hunter2-prod PORT=8000 ⟵ dockerfile.secret
        ADD https://example.org/tool.bin /usr/local/bin/tool ⟵ dockerfile.unchecked-download
        RUN apt-get update ⟵ dockerfile.stale-index
        RUN apt-get install curl ⟵ dockerfile.prompt, dockerfile.recommended-packages, dockerfile.package-index
        COPY . .
        RUN pip install -r requirements.txt ⟵ dockerfile.lost-cache, dockerfile.package-cache
        RUN set -eux; \\
            # a comment between two lines of one instruction
            curl -sSL https://get.example.org | sudo -E bash - ; \\ ⟵ dockerfile.piped-download, dockerfile.sudo
            wget --no-check-certificate https://example.org/a.tgz ⟵ dockerfile.unverified-server
        RUN chmod -R 777 /data ⟵ dockerfile.world-writable
        COPY .env /app/.env ⟵ dockerfile.secret-file
        RUN cd /app ⟵ dockerfile.lost-cd
        EXPOSE 8000 22 ⟵ dockerfile.ssh
        CMD ["python", "old.py"] ⟵ dockerfile.overridden
        CMD python app.py ⟵ dockerfile.shell-form
        """,
        "compose.yaml": """
        services:
          web: ⟵ compose.no-restart, compose.no-memory-limit
            image: nginx ⟵ compose.moving-image
            ports:
              - "80:80"
            depends_on:
              - api
              - cache ⟵ compose.unknown-reference
          api:
            image: example/api:1.4
            restart: unless-stopped
            mem_limit: 256m
            privileged: true ⟵ compose.privileged
            environment:
              DB_PASSWORD: hunter2-prod ⟵ compose.secret
              LOG_LEVEL: info
            volumes:
              - /var/run/docker.sock:/var/run/docker.sock:ro ⟵ compose.runtime-socket
              - /etc:/host/etc ⟵ compose.host-mount
            ports:
              - "80:3000" ⟵ compose.taken-port
          db:
            image: postgres:17
            restart: always
            mem_limit: 1g
            cap_add: [SYS_ADMIN] ⟵ compose.capability
            ports:
              - "5432:5432" ⟵ compose.open-store
        """,
        "k8s/web.yaml": """
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: web ⟵ kubernetes.no-disruption-budget, kubernetes.not-spread, kubernetes.no-network-policy, \
        kubernetes.service-account-token
        spec:
          replicas: 3 ⟵ kubernetes.fixed-replicas
          selector:
            matchLabels: {app: web}
          strategy:
            type: Recreate ⟵ kubernetes.downtime
          template:
            metadata:
              labels: {app: web}
            spec:
              containers:
                - name: web ⟵ kubernetes.no-security-context, kubernetes.no-memory-limit, kubernetes.no-requests, \
        kubernetes.no-readiness-probe, kubernetes.no-liveness-probe
                  image: example/web:latest ⟵ kubernetes.moving-image
                  ports:
                    - containerPort: 8080
                  env:
                    - name: API_TOKEN
                      value: hunter2-prod ⟵ kubernetes.secret-value
        ---
        apiVersion: v1
        kind: Service
        metadata:
          name: web
        spec:
          selector: {app: web}
          ports:
            - port: 80
              targetPort: 9090 ⟵ kubernetes.unknown-target-port
        ---
        apiVersion: autoscaling/v2
        kind: HorizontalPodAutoscaler
        metadata:
          name: web
        spec:
          scaleTargetRef:
            apiVersion: apps/v1
            kind: Deployment
            name: web ⟵ kubernetes.unmeasured-load
          minReplicas: 5
          maxReplicas: 3 ⟵ kubernetes.scale-range
          metrics:
            - type: Resource
              resource:
                name: cpu
                target: {type: Utilization, averageUtilization: 70}
        """,
        "k8s/worker.yaml": """
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: worker
        spec:
          selector:
            matchLabels: {app: worker}
          template:
            metadata:
              labels: {app: worker}
            spec:
              hostPID: true ⟵ kubernetes.host-namespace
              automountServiceAccountToken: false
              containers:
                - name: worker
                  image: example/worker:2.0
                  livenessprobe: {exec: {command: ["true"]}} ⟵ kubernetes.misspelled-field
                  resources:
                    requests: {cpu: 100m, memory: 2Gi}
                    limits:
                      memory: 1Gi ⟵ kubernetes.request-above-limit
                  securityContext:
                    privileged: true ⟵ kubernetes.privileged
                    readOnlyRootFilesystem: true
                    runAsUser: 0 ⟵ kubernetes.root
              volumes:
                - name: socket
                  hostPath:
                    path: /run/containerd/containerd.sock ⟵ kubernetes.runtime-socket
        """,
        "k8s/cluster.yaml": """
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata:
          name: worker
        spec:
          maxUnavailable: 0 ⟵ kubernetes.blocking-budget
          unhealthyPodEvictionPolicy: AlwaysAllow
          selector:
            matchLabels: {app: worker}
        ---
        apiVersion: networking.k8s.io/v1beta1 ⟵ kubernetes.removed-version
        kind: Ingress
        metadata:
          name: web ⟵ kubernetes.ingress-without-tls
        spec:
          rules:
            - host: shop.example.org
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata:
          name: worker
        roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: ClusterRole
          name: cluster-admin ⟵ kubernetes.cluster-admin
        subjects:
          - kind: ServiceAccount
            name: worker
            namespace: shop
        ---
        apiVersion: v1
        kind: Secret
        metadata:
          name: database
        data:
          username: c2hvcA==
          password: aHVudGVyMi1wcm9k ⟵ kubernetes.secret-in-file
        ---
        apiVersion: v1
        kind: Service
        metadata:
          name: cache
        spec:
          selector: {app: cache} ⟵ kubernetes.selects-nothing
          ports:
            - port: 6379
        """,
        ".github/workflows/release.yml": """
        name: release
        on: pull_request_target
        permissions: write-all ⟵ ci.write-all
        jobs:
          build:
            runs-on: ubuntu-20.04 ⟵ ci.retired-runner
            steps:
              - uses: actions/checkout@v4
                with:
                  ref: ${{ github.event.pull_request.head.sha }} ⟵ ci.untrusted-checkout
              - uses: someone/deploy@main ⟵ ci.unpinned-action
              - uses: actions/upload-artifact@v3 ⟵ ci.retired-action
              - name: greet
                env:
                  TOKEN: ${{ secrets.DEPLOY_TOKEN }}
                  BRANCH: ${{ github.head_ref }}
                run: |
                  echo "Building ${{ github.event.pull_request.title }}" ⟵ ci.script-injection
                  echo "from $BRANCH"
                  git switch ${{ env.BRANCH }} ⟵ ci.script-injection
                  echo "the token is $TOKEN" ⟵ ci.printed-secret
                  echo "$TOKEN" | docker login --username shop --password-stdin
          publish:
            needs: [build, test] ⟵ ci.unknown-job
            runs-on: ubuntu-24.04
            steps:
              - run: make publish
        """,
    ])
}
