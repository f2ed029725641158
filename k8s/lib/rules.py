"""What kube-linter, kube-score and Polaris ask for, written for the kinds of object that we ship.

Each function yields (rule, whether it is kept). Where the tools have a rule under several names it stands here once, at its
strictest. Those that begin with "amas-" are our own. Left out on purpose: required-label-owner and required-annotation-email
(the operator's to set), sorted-keys, and CPU requests equal to limits (throttling delays heartbeats). A nodeSelector counts as
node affinity, and a store that says why it has one replica is spared the rules for several. A worker with untrusted programs
gets its key as a variable, because they could read a file.
"""

import re
from urllib.parse import urlsplit

from manifests import at, container_port, named, of_kind, selects

# Anything else needs rules first. That there are no roles settles all rules about RBAC.
KINDS = {
    "v1": {"Namespace", "ServiceAccount", "ConfigMap", "Service", "PersistentVolumeClaim"},
    "apps/v1": {"StatefulSet", "Deployment"},
    "batch/v1": {"CronJob"},
    "policy/v1": {"PodDisruptionBudget"},
    "autoscaling/v2": {"HorizontalPodAutoscaler"},
    "scheduling.k8s.io/v1": {"PriorityClass"},
    "networking.k8s.io/v1": {"Ingress", "NetworkPolicy"},
    "cert-manager.io/v1": {"Issuer", "Certificate"},
    "monitoring.coreos.com/v1": {"ServiceMonitor", "PrometheusRule"},
    "chaos-mesh.org/v1alpha1": {"Schedule"},
}
SECRET_NAME = re.compile(r"(?i)(password|token|bearer|secret|api_key)(?!\w*_file$)")
SECRET_TEXT = re.compile(r"PRIVATE KEY-----|://[^/\s:]+:[^/\s@]+@|password=")
LABEL_VALUE = re.compile(r"([A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?)?")
# From SIGTERM to the end at most, with the settings of amas.yaml: Departure.longest and Enrolment.longestLeave.
DRAIN_SECONDS = 60
# The same for a Python worker: its default grace period, its last claim, and the release of its steps.
WORKER_DRAIN_SECONDS = 40


def template(workload):
    return at(workload, "spec.template") or at(workload, "spec.jobTemplate.spec.template")


def pods(objects, selector):
    templates = map(template, of_kind(objects, "StatefulSet", "Deployment", "CronJob"))
    return [pod for pod in templates if selects(selector, at(pod, "metadata.labels"))]


def has_port(service, port):
    return any(port in (each["name"], each["port"]) for each in at(service, "spec.ports", []))


def any_object(this, objects):
    yield "stable-version", this["kind"] in KINDS.get(this["apiVersion"], ())
    yield "label-values", all(map(LABEL_VALUE.fullmatch, at(this, "metadata.labels", {}).values()))
    if this["kind"] not in ("Namespace", "PriorityClass"):
        yield "use-namespace", named(objects, "Namespace", at(this, "metadata.namespace"))


def container(this, pod, objects, secret_variables=()):
    security = pod.get("securityContext", {}) | this.get("securityContext", {})
    yield "latest-tag", re.search(r":[^/]+$", this["image"]) and not this["image"].endswith(":latest")
    yield "container-image-pull-policy", this.get("imagePullPolicy") == "Always"
    for resource in "cpu", "memory", "ephemeral-storage":
        request, limit = (at(this, f"resources.{bound}.{resource}") for bound in ("requests", "limits"))
        yield "container-resources", request and limit
        yield "resource-requests-equal-limits", resource == "cpu" or request == limit
    yield "run-as-non-root", security.get("runAsNonRoot")
    yield "user-group-id", min(security.get("runAsUser", 0), security.get("runAsGroup", 0)) > 10000
    yield "no-read-only-root-fs", security.get("readOnlyRootFilesystem")
    yield "privilege-escalation-container", security.get("allowPrivilegeEscalation") is False
    yield "privileged-container", not security.get("privileged")
    yield "insecureCapabilities", security.get("capabilities") == {"drop": ["ALL"]}
    yield "container-seccomp-profile", at(security, "seccompProfile.type") == "RuntimeDefault"
    yield "unsafe-proc-mount", security.get("procMount", "Default") == "Default"
    yield "unsafe-sysctls", not security.get("sysctls")
    variables, ports = this.get("env", []), this.get("ports", [])
    yield "duplicate-env-var", len({each["name"] for each in variables}) == len(variables)
    for variable in variables:
        if variable["name"] in secret_variables and at(variable, "valueFrom.secretKeyRef"):
            continue
        yield "env-var-secret", not (SECRET_NAME.search(variable["name"]) or SECRET_TEXT.search(variable.get("value", "")))
        yield "read-secret-from-env-var", not at(variable, "valueFrom.secretKeyRef")
        if variable["name"].endswith("_FILE"):
            mounts = [each["mountPath"] + "/" for each in this.get("volumeMounts", [])]
            yield "amas-file-mounted", variable["value"].startswith(tuple(mounts))
    for source in this.get("envFrom", []):
        yield "env-value-from", named(objects, "ConfigMap", at(source, "configMapRef.name"))
    yield "container-ports-check", len({each["name"] for each in ports if "name" in each}) == len(ports)
    yield "privileged-ports", all(each["containerPort"] >= 1024 for each in ports)
    yield "hostPortSet", not any("hostPort" in each for each in ports)


def probes(this):
    actions = {}
    for probe in "startup", "readiness", "liveness":
        actions[probe] = [at(this, f"{probe}Probe.{way}") for way in ("httpGet", "tcpSocket", "exec")]
        yield f"{probe}-port", all(container_port(this, each["port"]) for each in actions[probe] if at(each, "port"))
    yield "pod-probes", any(actions["readiness"]) and any(actions["liveness"])
    yield "pod-probes-identical", actions["readiness"] != actions["liveness"]


def workload(this, objects, ways=("ingress", "egress"), secret_variables=()):
    pod, labels = template(this)["spec"], at(template(this), "metadata.labels")
    instance = at(this, "metadata.labels", {}).get("app.kubernetes.io/instance")
    yield "metadataAndInstanceMismatched", instance == at(this, "metadata.name")
    yield "non-existent-service-account", named(objects, "ServiceAccount", pod.get("serviceAccountName"))
    yield "deprecated-service-account-field", "serviceAccount" not in pod
    yield "automountServiceAccountToken", pod.get("automountServiceAccountToken") is False
    yield "priority-class-name", named(objects, "PriorityClass", pod.get("priorityClassName"))
    yield "host-ipc-network-pid", not any(map(pod.get, ("hostIPC", "hostNetwork", "hostPID")))
    yield "hostProcess", not at(pod, "securityContext.windowsOptions.hostProcess")
    yield "hostPathSet", not any("hostPath" in each for each in pod.get("volumes", []))
    yield "dnsconfig-options", {"name": "ndots", "value": "2"} in at(pod, "dnsConfig.options", [])
    yield "no-node-affinity", pod.get("nodeSelector") or at(pod, "affinity.nodeAffinity")
    policies = [each["spec"] for each in of_kind(objects, "NetworkPolicy") if selects(each["spec"]["podSelector"], labels)]
    yield "pod-networkpolicy", all(any(each.get(way) for each in policies) for way in ways)
    for each in pod["containers"] + pod.get("initContainers", []):
        yield from container(each, pod, objects, secret_variables)


def stateful_set(this, objects):
    yield from workload(this, objects)
    spec, pod, labels = this["spec"], template(this)["spec"], at(template(this), "metadata.labels")
    yield "mismatching-selector", selects(spec["selector"], labels)
    service = at(named(objects, "Service", spec.get("serviceName")), "spec", {})
    yield "statefulset-has-servicename", service.get("clusterIP") == "None" and selects(service["selector"], labels)
    yield "no-rolling-update-strategy", at(spec, "updateStrategy.type") != "OnDelete"
    yield "restart-policy", pod.get("restartPolicy", "Always") == "Always"
    for each in pod["containers"]:
        yield from probes(each)
    # The annotation says why one is enough.
    if spec.get("replicas") != 1 or not at(this, "metadata.annotations.amas/single-replica"):
        yield from replicated(this, pod, labels, objects)


def replicated(this, pod, labels, objects):
    name, replicas = at(this, "metadata.name"), at(this, "spec.replicas", 1)
    scaler = named(objects, "HorizontalPodAutoscaler", name)
    yield "minimum-three-replicas", at(scaler, "spec.minReplicas", replicas) >= 3
    budgets = of_kind(objects, "PodDisruptionBudget")
    yield "missingPodDisruptionBudget", sum(selects(at(each, "spec.selector"), labels) for each in budgets) == 1
    terms = [term.get("podAffinityTerm", term) for kind in at(pod, "affinity.podAntiAffinity", {}).values() for term in kind]
    for rule, constraints, topology in (
        ("no-anti-affinity", terms, "kubernetes.io/hostname"),
        ("topologySpreadConstraint", pod.get("topologySpreadConstraints", []), "topology.kubernetes.io/zone"),
    ):
        yield rule, any(each["topologyKey"] == topology and selects(each["labelSelector"], labels) for each in constraints)
    hook = at(pod, "containers.0.lifecycle.preStop.sleep.seconds", 0)
    yield "amas-drain-within-grace", 0 < hook < pod.get("terminationGracePeriodSeconds", 30) - DRAIN_SECONDS
    if certificate := named(objects, "Certificate", name):
        first = at(this, "spec.ordinals.start", 0)
        ids = range(first, first + at(scaler, "spec.maxReplicas", replicas))
        yield "amas-certificate-names-all", at(certificate, "spec.uris") == [f"amas://amas/node/{each}" for each in ids]


def worker_deployment(this, objects):
    """A worker listens on no port, so it has neither probes nor an ingress rule."""
    has_programs = at(this, "metadata.annotations.amas/untrusted-programs")
    yield from workload(this, objects, ways=("egress",), secret_variables=["AMAS_TOKEN"] if has_programs else [])
    pod, labels = template(this)["spec"], at(template(this), "metadata.labels")
    if has_programs:
        yield "amas-no-readable-secret", not any("secret" in each or "projected" in each for each in pod.get("volumes", []))
        # Such a process would have the key in its environment.
        actions = [f"{probe}Probe" for probe in ("startup", "readiness", "liveness")] + ["lifecycle.postStart", "lifecycle.preStop"]
        yield "amas-no-exec", not any(at(pod, f"containers.0.{action}.exec") for action in actions)
    variables = {each["name"]: each.get("value") for each in at(pod, "containers.0.env", [])}
    yield "mismatching-selector", pods(objects, at(this, "spec.selector")) == [template(this)]
    tag = at(pod, "containers.0.image").rpartition(":")[2]
    yield "amas-worker-version", variables.get("AMAS_VERSION") == tag == labels.get("app.kubernetes.io/version")
    url = urlsplit(variables.get("AMAS_URL", ""))
    yield "amas-worker-url", has_port(named(objects, "Service", url.hostname), url.port or 80)
    yield "amas-drain-within-grace", pod.get("terminationGracePeriodSeconds", 30) > WORKER_DRAIN_SECONDS


def cron_job(this, objects):
    yield from workload(this, objects)
    yield "cronjob-has-deadline", at(this, "spec.startingDeadlineSeconds")
    yield "cronjob-restartpolicy", at(template(this), "spec.restartPolicy") in ("Never", "OnFailure")
    # It would contradict the history that a CronJob keeps.
    yield "job-ttl-seconds-after-finished", at(this, "spec.jobTemplate.spec.ttlSecondsAfterFinished") is None


def service(this, objects):
    targets = pods(objects, at(this, "spec.selector"))
    yield "dangling-service", targets
    yield "exposed-services", at(this, "spec.type", "ClusterIP") == "ClusterIP"
    for port in at(this, "spec.ports"):
        yield "invalid-target-ports", all(container_port(at(pod, "spec.containers.0"), port["targetPort"]) for pod in targets)


def ingress(this, objects):
    for rule in at(this, "spec.rules"):
        yield "tlsSettingsMissing", any(rule["host"] in each["hosts"] for each in at(this, "spec.tls", []))
        for path in at(rule, "http.paths"):
            backend = at(path, "backend.service")
            yield "dangling-ingress", has_port(named(objects, "Service", backend["name"]), *backend["port"].values())


def budget(this, _):
    yield "pdbDisruptionsIsZero", at(this, "spec.maxUnavailable") == 1 and "minAvailable" not in this["spec"]
    yield "pdb-unhealthy-pod-eviction-policy", at(this, "spec.unhealthyPodEvictionPolicy")


def autoscaler(this, objects):
    target = named(objects, at(this, "spec.scaleTargetRef.kind"), at(this, "spec.scaleTargetRef.name"))
    yield "dangling-hpa", target
    yield "hpa-no-static-replicas", at(target, "spec.replicas") is None
    yield "hpaMaxAvailability", at(this, "spec.maxReplicas") > at(this, "spec.minReplicas", 1)


def network_policy(this, objects):
    yield "dangling-networkpolicy", pods(objects, at(this, "spec.podSelector"))
    for rule in at(this, "spec.ingress", []) + at(this, "spec.egress", []):
        for peer in rule.get("from", []) + rule.get("to", []):
            if peer.keys() == {"podSelector"}:
                yield "dangling-networkpolicypeer-podselector", pods(objects, peer["podSelector"])


def service_monitor(this, objects):
    selector = at(this, "spec.selector")
    services = [each for each in of_kind(objects, "Service") if selects(selector, at(each, "metadata.labels", {}))]
    for endpoint in at(this, "spec.endpoints"):
        yield "dangling-servicemonitor", services and all(has_port(each, endpoint["port"]) for each in services)


def config_map(this, _):
    for key, text in this["data"].items():
        yield "sensitiveConfigmapContent", not (SECRET_NAME.search(key) or SECRET_TEXT.search(text))


BY_KIND = {
    "StatefulSet": stateful_set, "CronJob": cron_job, "Service": service, "Ingress": ingress, "PodDisruptionBudget": budget,
    "HorizontalPodAutoscaler": autoscaler, "NetworkPolicy": network_policy, "ServiceMonitor": service_monitor,
    "ConfigMap": config_map, "Deployment": worker_deployment,
}


def verdicts(objects):
    """Yields (object's name, rule, whether it is kept)."""
    for each in objects:
        for rules in filter(None, (any_object, BY_KIND.get(each["kind"]))):
            for rule, kept in rules(each, objects):
                yield f"{each['kind']}/{each['metadata']['name']}", rule, bool(kept)
