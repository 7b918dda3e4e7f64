#!/usr/bin/env python3
"""Checks that a real API server admits a broker's pod after the commands of docs/install.md.

It needs etcd, kube-apiserver and kubectl on the PATH, which `make test-pods` provides. No controller
runs, so the tests create the pod of a StatefulSet themselves. No container starts.
"""

import json
import re
import secrets
import shlex
import socket
import subprocess
import tempfile
import time
import unittest
from contextlib import ExitStack
from pathlib import Path
from typing import Any

Json = dict[str, Any]

ROOT = Path(__file__).resolve().parent.parent.parent
AGENT = "-javaagent:/mnt/tollgate/tollgate-kafka-agent.jar"
# What the Pod Security level `restricted` asks for. A pod can set the first part for all its containers.
INHERITABLE = {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}
PER_CONTAINER = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
SIZE = {"cpu": "2", "memory": "8Gi"}
QUOTA = {"requests.cpu": "16", "requests.memory": "64Gi", "limits.cpu": "16", "limits.memory": "64Gi"}


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        probes = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [probe.getsockname()[1] for probe in probes]


class ApiServer:
    """etcd and kube-apiserver on 127.0.0.1. They end when the stack closes."""

    def __init__(self, stack: ExitStack) -> None:
        self.stack = stack
        self.work = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.processes: list[subprocess.Popen[bytes]] = []
        port, store_port, peer_port = free_ports(3)
        store = f"http://127.0.0.1:{store_port}"
        token = secrets.token_hex()
        self.login = [
            "--kubeconfig=/dev/null",
            f"--server=https://127.0.0.1:{port}",
            f"--token={token}",
            "--certificate-authority=certs/apiserver.crt",
            "--cache-dir=cache",
        ]
        (self.work / "tokens").write_text(f"{token},admin,1,system:masters\n")
        subprocess.run(["openssl", "genrsa", "-out", self.work / "key", "2048"], check=True, capture_output=True)
        self.start(
            "etcd",
            f"--listen-client-urls={store}",
            f"--advertise-client-urls={store}",
            f"--listen-peer-urls=http://127.0.0.1:{peer_port}",
        )
        self.start(
            "kube-apiserver",
            f"--etcd-servers={store}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            f"--secure-port={port}",
            "--endpoint-reconciler-type=none",
            "--cert-dir=certs",
            "--token-auth-file=tokens",
            "--service-account-issuer=test",
            "--service-account-key-file=key",
            "--service-account-signing-key-file=key",
            # No controller creates the service account that this plug-in would ask for.
            "--disable-admission-plugins=ServiceAccount",
            # Before Kubernetes 1.35, the server otherwise drops image volumes.
            "--feature-gates=ImageVolume=true",
        )
        self.await_ready()

    def start(self, *command: str) -> None:
        with open(self.work / "log", "ab") as log:
            process = subprocess.Popen(command, cwd=self.work, stdout=log, stderr=log)
        self.processes.append(self.stack.enter_context(process))
        self.stack.callback(process.kill)

    def await_ready(self) -> None:
        deadline = time.monotonic() + 300
        while self.run("get", "--raw=/readyz").returncode != 0:
            has_ended = any(process.poll() is not None for process in self.processes)
            if has_ended or time.monotonic() > deadline:
                raise RuntimeError("The API server does not start:\n" + (self.work / "log").read_text()[-4000:])
            time.sleep(0.5)

    def run(self, *words: str, body: Json | None = None) -> subprocess.CompletedProcess[str]:
        command = ["kubectl", *self.login, *words]
        return subprocess.run(command, cwd=self.work, input=json.dumps(body), text=True, capture_output=True, timeout=300)


def broker_pod() -> Json:
    """The spec of a pod without the agent that passes `restricted`, and has the QoS class Guaranteed."""
    container = {
        "name": "kafka",
        "image": "kafka",
        "env": [{"name": "KAFKA_OPTS", "value": "-Dsome.option=1"}],
        "resources": {"limits": SIZE},
        "securityContext": PER_CONTAINER,
    }
    return {"securityContext": INHERITABLE, "containers": [container]}


def stateful_set(pod: Json) -> Json:
    labels = {"app": "kafka"}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "kafka"}, "spec": spec}


def from_manual(start: str) -> list[str]:
    """The arguments of the manual's one kubectl command that begins with these words."""
    page = (ROOT / "docs/install.md").read_text(encoding="utf-8")
    [arguments] = re.findall(rf"`kubectl ({start} [^`]*)`", page)
    return shlex.split(arguments)


class Pods(unittest.TestCase):
    server: ApiServer

    @classmethod
    def setUpClass(cls) -> None:
        stack = ExitStack()
        cls.addClassCleanup(stack.close)
        cls.server = ApiServer(stack)
        for file in (ROOT / "examples/deploy").glob("*.yml"):
            text = file.read_text(encoding="utf-8").replace("TOLLGATE_IMAGE", "tollgate:0.1.0")
            (cls.server.work / file.name).write_text(text, encoding="utf-8")

    def setUp(self) -> None:
        """Gives the test a namespace of its own, with the level `restricted` and a ResourceQuota."""
        self.namespace = f"test-{secrets.token_hex(4)}"
        metadata = {"name": self.namespace, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}
        self.kubectl("create", "-f-", body={"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
        quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "all"}, "spec": {"hard": QUOTA}}
        self.kubectl("create", "-f-", body=quota)
        # The server enforces a quota only once it has a status, which a controller would fill in.
        status = {"status": {"hard": QUOTA, "used": dict.fromkeys(QUOTA, "0")}}
        self.kubectl("patch", "quota", "all", "--subresource=status", "--type=merge", "-p", json.dumps(status))

    def kubectl(self, *words: str, body: Json | None = None) -> str:
        done = self.server.run("--namespace", self.namespace, *words, body=body)
        self.assertEqual(done.returncode, 0, done.stderr)
        # The server only warns about an unknown field in a patch, and drops it.
        self.assertNotIn("unknown field", done.stderr)
        return done.stdout

    def admit(self, spec: Json) -> Json:
        """The pod as the server would store it. Fails with the server's reason if it is refused."""
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "kafka-0"}, "spec": spec}
        admitted: Json = json.loads(self.kubectl("create", "--dry-run=server", "-ojson", "-f-", body=pod))
        return admitted

    def next_pod(self) -> Json:
        """The pod that the controller would create from the StatefulSet."""
        stored = json.loads(self.kubectl("get", "statefulset", "kafka", "-ojson"))
        return self.admit(stored["spec"]["template"]["spec"])

    def assert_has_agent(self, pod: Json) -> None:
        [copier] = pod["spec"]["initContainers"]
        [broker] = pod["spec"]["containers"]
        self.assertEqual(broker["env"], [{"name": "KAFKA_OPTS", "value": AGENT}])
        self.assertEqual(broker["volumeMounts"], copier["volumeMounts"])
        self.assertEqual(copier["args"], [str(Path(AGENT.partition(":")[2]).parent)])

    def assert_patch_keeps_qos_class(self, spec: Json, qos_class: str) -> None:
        self.kubectl("apply", "-f-", body=stateful_set(spec))
        self.assertEqual(self.next_pod()["status"]["qosClass"], qos_class)
        self.kubectl(*from_manual("patch statefulset"))
        patched = self.next_pod()
        self.assertEqual(patched["status"]["qosClass"], qos_class)
        self.assert_has_agent(patched)

    def test_the_namespace_refuses_a_pod_without_a_security_context_or_limits(self) -> None:
        for field, reason in {"securityContext": "violates PodSecurity", "resources": "failed quota"}.items():
            spec = broker_pod()
            del spec["containers"][0][field]
            with self.assertRaisesRegex(AssertionError, reason):
                self.admit(spec)

    def test_a_guaranteed_pod_stays_guaranteed(self) -> None:
        self.assert_patch_keeps_qos_class(broker_pod(), "Guaranteed")

    def test_a_burstable_pod_stays_burstable(self) -> None:
        spec = broker_pod()
        spec["containers"][0]["resources"]["requests"] = {"cpu": "1", "memory": "8Gi"}
        self.assert_patch_keeps_qos_class(spec, "Burstable")

    def test_a_pod_is_admitted_if_only_its_containers_have_a_security_context(self) -> None:
        spec = broker_pod()
        del spec["securityContext"]
        spec["containers"][0]["securityContext"] = INHERITABLE | PER_CONTAINER
        self.assert_patch_keeps_qos_class(spec, "Guaranteed")

    def test_a_redeployment_keeps_the_agent_only_from_a_patched_manifest(self) -> None:
        manifest = self.server.work / "kafka.yml"
        manifest.write_text(json.dumps(stateful_set(broker_pod())))
        self.kubectl("apply", "-f", manifest.name)
        self.kubectl(*from_manual("patch statefulset"))
        self.kubectl("apply", "-f", manifest.name)
        self.assertNotIn(AGENT, json.dumps(self.next_pod()))

        manifest.write_text(self.kubectl(*from_manual("patch --local")))
        self.kubectl("apply", "-f", manifest.name)
        self.assert_has_agent(self.next_pod())

    def test_the_image_volumes_for_the_operators_are_admitted(self) -> None:
        """The operators copy these volumes and mounts into their pods."""
        strimzi = self.spec_in("strimzi.yml")["kafka"]["template"]
        confluent = self.spec_in("confluent.yml")["mountedVolumes"]
        for volumes, mounts in [
            (strimzi["pod"]["volumes"], strimzi["kafkaContainer"]["volumeMounts"]),
            (confluent["volumes"], confluent["volumeMounts"]),
        ]:
            spec = broker_pod()
            spec["volumes"] = volumes
            spec["containers"][0]["volumeMounts"] = mounts
            [volume] = self.admit(spec)["spec"]["volumes"]
            self.assertEqual(volume["image"]["reference"], "tollgate:0.1.0")

    def spec_in(self, patch: str) -> Json:
        """Lets kubectl read the file, because Python has no YAML parser of its own."""
        empty = {"apiVersion": "example.com/v1", "kind": "Kafka", "metadata": {"name": "kafka"}}
        patched = self.kubectl("patch", "--local", "-f-", "--type=merge", "--patch-file", patch, "-ojson", body=empty)
        spec: Json = json.loads(patched)["spec"]
        return spec


if __name__ == "__main__":
    unittest.main()
