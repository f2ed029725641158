apiVersion: v1
kind: Service
metadata:
  name: amas
spec:
  selector: {app.kubernetes.io/instance: amas-gateway}
  ports:
    - {name: http, port: 8080, targetPort: http}
---
# For the cluster's default ingress class. A model may take ten minutes; WebSockets and event streams last for hours.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: amas
  annotations:
    haproxy-ingress.github.io/balance-algorithm: leastconn
    haproxy-ingress.github.io/timeout-server: 610s
    haproxy-ingress.github.io/timeout-tunnel: 1h
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "3600"
    nginx.ingress.kubernetes.io/proxy-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-body-size: 1024m
    nginx.ingress.kubernetes.io/proxy-request-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-next-upstream: error timeout
spec:
  tls:
    - hosts: [amas.example.org]
      secretName: amas-ingress-tls
  rules:
    - host: amas.example.org
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: amas
                port: {name: http}
---
# Nodes de-duplicate webhooks, so the controller may retry them. GitHub never does.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: amas-webhooks
  annotations:
    nginx.ingress.kubernetes.io/proxy-read-timeout: "6"
    nginx.ingress.kubernetes.io/proxy-body-size: 25m
    nginx.ingress.kubernetes.io/proxy-next-upstream: error timeout http_503 non_idempotent
spec:
  tls:
    - hosts: [amas.example.org]
      secretName: amas-ingress-tls
  rules:
    - host: amas.example.org
      http:
        paths:
          - path: /api/v1/integrations/webhooks
            pathType: Prefix
            backend:
              service:
                name: amas
                port: {name: http}
---
# Workers' calls are safe to repeat. A claim may wait 30 s; workers set shorter timeouts for the other calls themselves.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: amas-work
  annotations:
    nginx.ingress.kubernetes.io/proxy-read-timeout: "35"
    nginx.ingress.kubernetes.io/proxy-body-size: 4096m
    nginx.ingress.kubernetes.io/proxy-next-upstream: error timeout http_503 non_idempotent
spec:
  tls:
    - hosts: [amas.example.org]
      secretName: amas-ingress-tls
  rules:
    - host: amas.example.org
      http:
        paths:
          - path: /api/v1/work/
            pathType: Prefix
            backend:
              service:
                name: amas
                port: {name: http}
