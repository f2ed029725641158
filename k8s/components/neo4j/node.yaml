# Connects voters and gateways to Neo4j: a patch of both.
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
            - {name: AMAS_NEO4J_URL, value: "bolt://amas-neo4j:7687"}
            - {name: AMAS_NEO4J_USER, value: neo4j}
            - {name: AMAS_NEO4J_PASSWORD_FILE, value: /run/secrets/neo4j/password}
          volumeMounts:
            - {name: neo4j, mountPath: /run/secrets/neo4j, readOnly: true}
      volumes:
        - name: neo4j
          secret: {secretName: amas-neo4j, defaultMode: 0440, items: [{key: password, path: password}]}
