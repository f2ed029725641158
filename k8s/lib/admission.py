"""Asks the API server of `rehearse --kubelet` whether it would take each overlay and component."""

import subprocess

import yaml

from manifests import built_in, of_kind, variants


def apply(objects, *flags):
    subprocess.run(["kubectl", "apply", *flags, "-f", "-"], input=yaml.safe_dump_all(objects), text=True, check=True,
                   stdout=subprocess.DEVNULL)


for name, objects in variants().items():
    apply(of_kind(objects, "Namespace"))
    # Pod Security warns of a template whose pods it would refuse.
    apply(built_in(objects), "--dry-run=server", "--warnings-as-errors")
    print(f"✓ {name}: admitted under the restricted Pod Security Standard")
