/// A shop with a web program, a worker and a database, deployed with care: nothing in it is a fault.
public enum DeploymentExample {
    public static let shop = PlantedProject([
        "api/Dockerfile": """
        # syntax=docker/dockerfile:1
        ARG GO_VERSION=1.24.2
        FROM golang:${GO_VERSION}-bookworm AS build
        WORKDIR /src
        COPY go.mod go.sum ./
        RUN --mount=type=cache,target=/go/pkg/mod go mod download
        COPY . .
        RUN --mount=type=cache,target=/root/.cache \\
            # the linker leaves out what only a debugger needs
            CGO_ENABLED=0 go build -ldflags="-s -w" -o /out/shop ./cmd/shop

        FROM gcr.io/distroless/static-debian12:nonroot
        COPY --from=build /out/shop /shop
        EXPOSE 8080
        ENTRYPOINT ["/shop"]
        """,
        "web/Dockerfile": """
        FROM python:3.13-slim
        ENV PYTHONUNBUFFERED=1 \\
            TOKEN_TTL=3600 \\
            DB_PASSWORD_FILE=/run/secrets/db_password
        RUN apt-get update \\
            && apt-get install -y --no-install-recommends curl libpq5 \\
            && rm -rf /var/lib/apt/lists/*
        RUN curl -fsSLO https://example.org/tool.tgz && sha256sum --check tool.sha256
        WORKDIR /app
        COPY requirements.txt .
        RUN pip install --no-cache-dir -r requirements.txt
        COPY . .
        RUN <<EOF
        set -e
        groupadd --gid 10001 app
        useradd --uid 10001 --gid app app
        EOF
        USER 10001:10001
        EXPOSE 8000
        HEALTHCHECK CMD curl -f http://localhost:8000/healthz || exit 1
        CMD ["gunicorn", "shop.web:app", "--bind", "0.0.0.0:8000"]
        """,
        "compose.yaml": """
        x-service: &service
          restart: unless-stopped
          mem_limit: 512m
          logging: {driver: local}
        services:
          web:
            <<: *service
            build: ./web
            ports: ["127.0.0.1:8000:8000"]
            environment:
              DB_PASSWORD_FILE: /run/secrets/db_password
              SESSION_SECRET: ${SESSION_SECRET:?set it in .env}
            secrets: [db_password]
            depends_on:
              db: {condition: service_healthy}
              migrate: {condition: service_completed_successfully}
          migrate:
            image: example/shop-migrations:${VERSION:-1.4.0}
            command: ["up"]
          db:
            <<: *service
            image: postgres:17.2
            environment:
              - POSTGRES_PASSWORD_FILE=/run/secrets/db_password
            volumes:
              - data:/var/lib/postgresql/data
              - /etc/localtime:/etc/localtime:ro
            secrets: [db_password]
            healthcheck: {test: ["CMD", "pg_isready"], interval: 5s}
        volumes:
          data:
        secrets:
          db_password:
            file: ./secrets/db_password
        """,
        "k8s/base/kustomization.yaml": """
        resources: [web.yaml, worker.yaml, network.yaml]
        images:
          - name: example/shop-web
            newTag: 1.4.0
        """,
        "k8s/overlays/production/kustomization.yaml": """
        resources: [../../base]
        patches:
          - path: memory.yaml
        """,
        "k8s/overlays/production/memory.yaml": """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          template:
            spec:
              containers:
                - name: web
                  resources: {limits: {memory: 1Gi}}
        """,
        "k8s/base/web.yaml": """
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: web
        spec:
          selector:
            matchLabels: {app: web}
          strategy:
            rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}
          template:
            metadata:
              labels: {app: web, tier: front}
            spec:
              serviceAccountName: web
              securityContext:
                runAsNonRoot: true
                seccompProfile: {type: RuntimeDefault}
              topologySpreadConstraints:
                - maxSkew: 1
                  topologyKey: kubernetes.io/hostname
                  whenUnsatisfiable: ScheduleAnyway
                  labelSelector: {matchLabels: {app: web}}
              containers:
                - name: web
                  image: example/shop-web
                  ports:
                    - {name: http, containerPort: 8000}
                  env:
                    - name: DB_PASSWORD
                      valueFrom: {secretKeyRef: {name: database, key: password}}
                    - name: TOKEN_ENDPOINT
                      value: https://login.example.org/token
                  readinessProbe:
                    httpGet: {path: /readyz, port: http}
                  livenessProbe:
                    httpGet: {path: /livez, port: http}
                    failureThreshold: 6
                  resources:
                    requests: {cpu: 250m, memory: 256Mi}
                    limits: {memory: 512Mi}
                  securityContext:
                    allowPrivilegeEscalation: false
                    readOnlyRootFilesystem: true
                    capabilities: {drop: [ALL]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec:
          selector: {app: web}
          ports:
            - {port: 80, targetPort: http}
        ---
        apiVersion: autoscaling/v2
        kind: HorizontalPodAutoscaler
        metadata: {name: web}
        spec:
          scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
          minReplicas: 3
          maxReplicas: 10
          metrics:
            - type: Resource
              resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}
        ---
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata: {name: web}
        spec:
          minAvailable: 2
          unhealthyPodEvictionPolicy: AlwaysAllow
          selector: {matchLabels: {app: web}}
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: web}
        spec:
          ingressClassName: nginx
          tls:
            - {hosts: [shop.example.org], secretName: shop-tls}
          rules:
            - host: shop.example.org
              http:
                paths:
                  - path: /
                    pathType: Prefix
                    backend: {service: {name: web, port: {number: 80}}}
        """,
        "k8s/base/worker.yaml": """
        apiVersion: batch/v1
        kind: CronJob
        metadata: {name: invoices}
        spec:
          schedule: "0 3 * * *"
          concurrencyPolicy: Forbid
          jobTemplate:
            spec:
              template:
                metadata:
                  labels: {app: invoices}
                spec:
                  restartPolicy: OnFailure
                  automountServiceAccountToken: false
                  securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}}
                  containers:
                    - name: invoices
                      image: example/invoices:2.1
                      resources: {limits: {cpu: "1", memory: 256Mi}}
                      securityContext:
                        allowPrivilegeEscalation: false
                        readOnlyRootFilesystem: true
                        capabilities: {drop: [ALL]}
        """,
        "web/Dockerfile.part": "ADD . /app",
        "web/Dockerfile.template": "FROM {base}",
        "k8s/base/database.yaml": """
        apiVersion: v1
        kind: Service
        metadata: {name: database}
        spec:
          clusterIP: None
          selector: {app: database}
          ports: [{name: postgres, port: 5432}]
        ---
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: database}
        spec:
          serviceName: database
          replicas: 1
          selector: {matchLabels: {app: database}}
          template:
            metadata: {labels: {app: database}}
            spec:
              automountServiceAccountToken: false
              securityContext: {runAsUser: 999, fsGroup: 999, seccompProfile: {type: RuntimeDefault}}
              containers:
                - name: postgres
                  image: postgres:17.2@sha256:888402a8cd6075c5dc83a31f58287f13306c318eaad016661ed12e076f3e6341
                  ports: [{name: postgres, containerPort: 5432}]
                  env: [{name: POSTGRES_PASSWORD_FILE, value: /run/secrets/password}]
                  readinessProbe: {exec: {command: [pg_isready]}}
                  livenessProbe: {exec: {command: [pg_isready]}, periodSeconds: 30, failureThreshold: 10}
                  resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
                  securityContext: &confined
                    allowPrivilegeEscalation: false
                    readOnlyRootFilesystem: true
                    capabilities: {drop: [ALL]}
                  volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
          volumeClaimTemplates:
            - metadata: {name: data}
              spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 50Gi}}}
        ---
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: logs}
        spec:
          selector: {matchLabels: {app: logs}}
          template:
            metadata: {labels: {app: logs}}
            spec:
              serviceAccountName: logs
              securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
              containers:
                - name: collector
                  image: example/collector:0.9
                  resources: {requests: {cpu: 50m}, limits: {memory: 128Mi}}
                  securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true,
                                    capabilities: {drop: [all]}}
                  volumeMounts: [{name: logs, mountPath: /var/log/pods, readOnly: true}]
              volumes: [{name: logs, hostPath: {path: /var/log/pods}}]
        """,
        "k8s/base/network.yaml": """
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: default-deny}
        spec:
          podSelector: {}
          policyTypes: [Ingress]
        """,
        ".github/workflows/ci.yml": """
        name: ci
        on:
          push: {branches: [main]}
          pull_request:
        permissions:
          contents: read
        concurrency: ${{ github.workflow }}-${{ github.ref }}
        jobs:
          test:
            runs-on: ubuntu-24.04
            services:
              db:
                image: postgres:17
                env: {POSTGRES_PASSWORD: postgres}
            steps:
              - uses: actions/checkout@v4
              - uses: docker/setup-buildx-action@b5ca514318bd6ebac0fb2aedd5d36ec1b5c232a2 # v3.10.0
              - run: make test
                env:
                  TITLE: ${{ github.event.pull_request.title }}
              - name: summary
                if: ${{ contains(github.event.head_commit.message, 'release') }}
                run: |
                  echo "Tested ${{ github.sha }}" >> "$GITHUB_STEP_SUMMARY"
          deploy:
            needs: test
            runs-on: ubuntu-24.04
            environment: production
            steps:
              - name: log in
                env:
                  TOKEN: ${{ secrets.REGISTRY_TOKEN }}
                run: |
                  echo "::add-mask::$TOKEN"
                  echo "$TOKEN" | docker login --username shop --password-stdin
                  { echo "TOKEN=$TOKEN"; } >> "$GITHUB_ENV"
        """,
    ])
}
