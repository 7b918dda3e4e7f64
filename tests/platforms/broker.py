#!/usr/bin/env python3
"""A Kafka broker that runs in a root file system of its own, and listens on 127.0.0.1."""

import json
import os
import signal
import socket
import subprocess
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
OUT = ROOT / "target/platforms"
VERSIONS = (ROOT / "java/it/src/main/resources/kafka-versions.txt").read_text().splitlines()
NEWEST = next(line.split()[0] for line in VERSIONS if line[:1].isdigit() and line.endswith(" main"))
JARS = ROOT / f"java/it/target/broker-{NEWEST}"
# This machine's own JVM runs the programs around the broker.
JAVA = [str(Path(os.environ["JAVA_HOME"], "bin/java")) if os.environ.get("JAVA_HOME") else "java",
        "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{JARS}/*"]
# Where the broker finds its volume.
VOLUME = "/var/lib/kafka"
CLUSTER_ID = "dG9sbGdhdGUtcGxhdGZvcg"
# Only ends a test that hangs.
PATIENCE_S = 900

LOGGING = """\
appender.console.type=Console
appender.console.name=console
appender.console.layout.type=PatternLayout
appender.console.layout.pattern=[%d] %p %m%n
rootLogger.level=INFO
rootLogger.appenderRef.console.ref=console
"""


def free_ports(count: int) -> list[int]:
    probes = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [probe.getsockname()[1] for probe in probes]
    for probe in probes:
        probe.close()
    return ports


class Broker:
    """Keeps its files and its log in `folder`, which must be new."""

    def __init__(self, folder: Path, settings: dict[str, object]):
        self.folder = folder
        self.volume = folder / "volume"
        self.config = folder / "config"
        self.volume.mkdir(parents=True)
        self.config.mkdir()
        self.port, controller_port, self.jmx_port = free_ports(3)
        self.settings = {
            "process.roles": "broker,controller",
            "node.id": 1,
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{controller_port}",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"1@127.0.0.1:{controller_port}",
            # The default of 128 MB is for larger heaps.
            "log.cleaner.dedupe.buffer.size": 2 << 20,
            **settings,
        }
        (self.config / "hosts").write_text("127.0.0.1 localhost\n")
        (self.config / "log4j2.properties").write_text(LOGGING)
        outside = self.write_settings("format.properties", self.volume)
        self.write_settings("server.properties", Path(VOLUME))
        storage = ["kafka.tools.StorageTool", "format", "--cluster-id", CLUSTER_ID, "--config", str(outside)]
        subprocess.run([*JAVA, *storage], check=True, stdout=subprocess.DEVNULL, timeout=PATIENCE_S)

    def write_settings(self, name: str, volume: Path) -> Path:
        settings = {**self.settings, "log.dirs": volume / "data"}
        file = self.config / name
        # Java reads the file as Latin-1, and knows the escapes of JSON.
        file.write_text("".join(f"{key}={json.dumps(str(value))[1:-1]}\n" for key, value in settings.items()))
        return file

    def start(self, system: list[str], java: list[str]) -> None:
        """`system` ends with bwrap and its arguments, and `java` is the JVM there, with options."""
        jmx = ["host=127.0.0.1", f"port={self.jmx_port}", "authenticate=false", "ssl=false"]
        with open(self.folder / "log.txt", "w") as log, open(self.folder / "sandbox.json", "w") as sandbox:
            command = [
                *system,
                "--die-with-parent", "--unshare-pid", "--as-pid-1", "--info-fd", str(sandbox.fileno()),
                "--unshare-uts", "--hostname", "localhost", "--clearenv", "--dev", "/dev", "--proc", "/proc",
                "--ro-bind", str(self.config / "hosts"), "/etc/hosts",
                "--ro-bind", str(self.config), "/opt/kafka/config",
                "--ro-bind", str(JARS), "/opt/kafka/libs",
                "--bind", str(self.volume), VOLUME,
                "--remount-ro", "/", "--chdir", "/",
                *java,
                "-XX:+ExitOnOutOfMemoryError", "-Dlog4j2.configurationFile=/opt/kafka/config/log4j2.properties",
                "-Djava.rmi.server.hostname=127.0.0.1",
                *(f"-Dcom.sun.management.jmxremote.{option}" for option in jmx),
                "-cp", "/opt/kafka/libs/*", "kafka.Kafka", "/opt/kafka/config/server.properties",
            ]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, pass_fds=[sandbox.fileno()])
        deadline = time.monotonic() + PATIENCE_S
        while "Kafka Server started" not in self.log():
            if not self.runs() or time.monotonic() > deadline:
                self.kill()
                raise AssertionError(f"the broker did not start. Its log ends with:\n{self.log()[-3000:]}")
            time.sleep(0.5)
        self.pid = json.loads((self.folder / "sandbox.json").read_text())["child-pid"]

    def flood(self, entries: int) -> dict[str, str]:
        """Returns what Client.java saw."""
        client = [*JAVA, str(Path(__file__).with_name("Client.java")), str(self.port), str(self.jmx_port), str(entries)]
        printed = subprocess.run(client, check=True, stdout=subprocess.PIPE, text=True, timeout=PATIENCE_S).stdout
        (self.folder / "client.txt").write_text(printed)
        return dict(line.split("=", 1) for line in printed.splitlines() if "=" in line)

    def proc(self, name: str) -> Path:
        return Path(f"/proc/{self.pid}/{name}")

    def log(self) -> str:
        return (self.folder / "log.txt").read_text(errors="replace")

    def runs(self) -> bool:
        return self.process.poll() is None

    def stop(self) -> None:
        os.kill(self.pid, signal.SIGTERM)
        self.process.wait(PATIENCE_S)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
