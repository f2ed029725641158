"""The objects that kustomize makes of this folder."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

import yaml

FOLDER = Path(__file__).resolve().parents[1]
PROJECT = FOLDER.parent
# Their schemas come with their operators, not with Kubernetes.
CUSTOM_GROUPS = ("cert-manager.io/", "monitoring.coreos.com/", "chaos-mesh.org/")


def render(folder):
    result = subprocess.run(["kubectl", "kustomize", folder], capture_output=True, text=True)
    if result.returncode:
        sys.exit(f"error: {folder} cannot be rendered: {result.stderr}")
    return list(yaml.safe_load_all(result.stdout))


def variants():
    """Every overlay by its name, and the base with all components."""
    rendered = {path.name: render(path) for path in sorted(FOLDER.glob("overlays/*"))}
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary).resolve()
        (folder / "kustomization.yaml").write_text(yaml.safe_dump({
            "namespace": "amas-all",
            "resources": [os.path.relpath(FOLDER / "base", folder)],
            "components": [os.path.relpath(path, folder) for path in sorted(FOLDER.glob("components/*"))],
        }))
        return rendered | {"all components": render(folder)}


def built_in(objects):
    return [each for each in objects if not each["apiVersion"].startswith(CUSTOM_GROUPS)]


def of_kind(objects, *kinds):
    return [each for each in objects if each["kind"] in kinds]


def named(objects, kind, name):
    return next((each for each in of_kind(objects, kind) if each["metadata"]["name"] == name), None)


def at(value, path, default=None):
    """What a path such as spec.ports.0.name leads to."""
    try:
        for key in path.split("."):
            value = value[int(key) if key.isdigit() else key]
        return value
    except (LookupError, TypeError):
        return default


def selects(selector, labels):
    """For the selector of a Service, or one with matchLabels."""
    return selector.get("matchLabels", selector).items() <= labels.items()


def container_port(container, port):
    """The number of a port that the container declares, by name or number."""
    declared = container.get("ports", [])
    return next((each["containerPort"] for each in declared if port in (each.get("name"), each["containerPort"])), None)
