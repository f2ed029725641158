# What `k8s/rehearse --kubelet` installs: dev with backups, of images that are there already, on two processors.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: amas-dev
resources: [../../overlays/dev]
patches:
  - target: {kind: StatefulSet}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/imagePullPolicy, value: Never}
      - {op: replace, path: /spec/template/spec/containers/0/resources/requests/cpu, value: 100m}
  - target: {kind: CronJob}
    patch: |
      - {op: replace, path: /spec/jobTemplate/spec/template/spec/initContainers/0/imagePullPolicy, value: Never}
      - {op: replace, path: /spec/jobTemplate/spec/template/spec/containers/0/imagePullPolicy, value: Never}
components: [../../components/backup]
images:
  - {name: amas, newName: registry.example.org/amas}
