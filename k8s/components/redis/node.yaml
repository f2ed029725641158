# Connects voters and gateways to Redis: a patch of both.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  template:
    spec:
      containers:
        - name: amas
          env:
            - {name: AMAS_REDIS_URL_FILE, value: /run/secrets/redis/url}
          volumeMounts:
            - {name: redis, mountPath: /run/secrets/redis, readOnly: true}
      volumes:
        - name: redis
          secret: {secretName: amas-redis, defaultMode: 0440, items: [{key: url, path: url}]}
