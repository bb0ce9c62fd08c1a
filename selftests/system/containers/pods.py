# SPDX-License-Identifier: GPL-2.0-only
"""Runs the pods of the Kubernetes manifests, with their commands, volumes, probes and services"""

import contextlib
import copy
import http.client
import os
import shlex
import tempfile
import time
from pathlib import Path

import yaml

from engine import IPV4, Container, DelayQueue, NameServer, Network
from ktap import ROOT, sh, until

PROXY_LAG = 2  # seconds until a cluster IP stops leading to a pod
EXAMPLES = ROOT / "examples/containers"
OBJECTS = [item for path in sorted(EXAMPLES.glob("kubernetes/*.yaml"))
           for item in yaml.safe_load_all(path.read_text())]


def objects(kind):
    return [item for item in OBJECTS if item["kind"] == kind]


def is_headless(name):
    service, = (item for item in objects("Service") if item["metadata"]["name"] == name)
    return service["spec"].get("clusterIP") == "None"


def http_status(address, port, path):
    client = http.client.HTTPConnection(address, port)
    with contextlib.closing(client), contextlib.suppress(OSError):
        client.request("GET", path)
        return client.getresponse().status


def new_key():
    return sh(f"{ROOT}/ctl/ringctl key").strip()


def project(volume, files, mode):
    """The kubelet's layout of a ConfigMap or a Secret"""
    (volume / "..1").mkdir()
    (volume / "..data").symlink_to("..1")
    for name, text in files.items():
        (volume / name).symlink_to(f"..data/{name}")
        (volume / name).write_text(text)
        (volume / name).chmod(mode)


class Cluster:
    def __init__(self):
        self.names = NameServer()
        self.prefixes = [IPV4]  # DNS has the addresses of the first
        self.has_delays = False  # obey initialDelaySeconds and preStop
        self.endpoints = {}
        self.endpoint_updates = DelayQueue()
        self.voters = copy.deepcopy(objects("StatefulSet")[0])
        self.voter_container = self.voters["spec"]["template"]["spec"]["containers"][0]
        self.files = dict(objects("ConfigMap")[0]["data"])
        self.secrets = {"key": new_key(), "token": new_key()}

    def set_endpoint(self, address, services):
        """Takes effect after the lag."""
        self.endpoint_updates.add(PROXY_LAG, lambda: self.endpoints.update({address: services}))

    def backends(self, service):
        """The pods that a client of the service may reach"""
        if is_headless(service):
            return self.names.lookup(service)
        return {address for address, names in self.endpoints.copy().items() if service in names}

    def voter(self, index):
        return Pod(self, self.voters, index)

    def application(self, index):
        return Pod(self, objects("Deployment")[0], index)


class Pod:
    """Its first container is the host. The others start in wait_ready()."""

    def __init__(self, cluster, owner, index):
        self.cluster, self.owner = cluster, owner["spec"]
        self.name = f"{owner['metadata']['name']}-{index}"
        self.spec = self.owner["template"]["spec"]
        self.specs = self.spec.get("initContainers", []) + self.spec["containers"]
        self.network = Network(cluster.prefixes)
        self.volumes = dict(self.create_volumes())

        self.publish(is_ready=False)
        self.host = self.start(self.specs[0])
        self.containers = [self.host]
        self.started = time.monotonic()

    def share(self, path, mode):
        path.mkdir(exist_ok=True)
        os.chown(path, 0, self.spec["securityContext"]["fsGroup"])
        path.chmod(mode)
        return path.absolute()

    def create_volumes(self):
        for claim in self.owner.get("volumeClaimTemplates", []):
            name = claim["metadata"]["name"]
            yield name, self.share(Path(f"{name}-{self.name}"), 0o2775)

        for volume in self.spec["volumes"]:
            path = self.share(Path(tempfile.mkdtemp(dir=".")), 0o2777)
            if "configMap" in volume:
                project(path, self.cluster.files, 0o644)
            if "secret" in volume:
                secret, files = volume["secret"], self.cluster.secrets
                if "items" in secret:
                    files = {item["path"]: files[item["key"]] for item in secret["items"]}
                project(path, files, secret.get("defaultMode", 0o644))
            yield volume["name"], path

    def mount(self, spec):
        part = spec.get("subPath") or spec.get("subPathExpr", "").replace("$(POD)", self.name)
        return self.volumes[spec["name"]] / part, spec["mountPath"], spec.get("readOnly", False)

    def start(self, spec):
        user = "{runAsUser}:{runAsGroup}".format_map(self.spec["securityContext"] |
                                                     spec["securityContext"])
        env = {item["name"]: item.get("value", self.name) for item in spec.get("env", [])}
        mounts = list(map(self.mount, spec["volumeMounts"]))
        return Container(self.name, spec["image"], self.network.enter, mounts,
                         spec.get("command"), user, env)

    def publish(self, is_ready):
        names = [service["metadata"]["name"] for service in objects("Service")
                 if service["spec"]["selector"] == self.owner["template"]["metadata"]["labels"]
                 if is_ready or service["spec"].get("publishNotReadyAddresses")]
        own = [f"{self.name}.{name}" for name in names if name == self.owner.get("serviceName")]
        self.cluster.names.set(self.network.address, [*filter(is_headless, names), *own])
        self.cluster.set_endpoint(self.network.address, names)

    def passes(self, kind, index=0):
        probe = self.specs[index].get(f"{kind}Probe")
        if not probe:
            return True
        age = time.monotonic() - self.started
        if self.cluster.has_delays and age < probe.get("initialDelaySeconds", 0):
            return False

        if "exec" in probe:
            return self.containers[index].succeeds(probe["exec"]["command"])
        return http_status(self.network.address, **probe["httpGet"]) == 200

    def wait_ready(self):
        for index, spec in enumerate(self.specs):
            if index:
                self.containers.append(self.start(spec))
            for kind in "startup", "liveness", "readiness":
                until(lambda: self.passes(kind, index), f"{kind} of {self.name}", pause=0.5)

        self.publish(is_ready=True)
        return self

    def delete(self):
        self.publish(is_ready=False)
        for container, spec in reversed(list(zip(self.containers, self.specs))):
            if self.cluster.has_delays and "lifecycle" in spec:
                container.run(shlex.join(spec["lifecycle"]["preStop"]["exec"]["command"]))
            container.stop()
        self.network.remove()
        self.cluster.names.set(self.network.address, [])
