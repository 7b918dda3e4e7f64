#!/usr/bin/env python3
"""Floods brokers that have the released jar, on the systems of systems.py. Each must pack and live.
tests/platforms/run runs this. The logs stay in target/platforms/brokers."""

import os
import re
import stat
import unittest

import systems
from broker import VOLUME, Broker

AGENT = f"-javaagent:{systems.AGENT}"
HEAP = "-Xmx128m"
# Without the agent, that heap cannot hold them.
ENTRIES = 500_000


class Flooded(unittest.TestCase):
    def start(self, broker: Broker, system: list[str], java: list[str]) -> None:
        broker.start(system, java)
        self.addCleanup(broker.kill)

    def assert_packs_and_lives(self, broker: Broker, entries: int) -> dict[str, str]:
        seen = broker.flood(entries)
        self.assertIn("Tollgate packs", broker.log())
        self.assertGreater(int(seen["flooded PackedEntries"]), entries / 2)
        self.assertEqual((seen["retried Forgotten"], seen["retried Faults"]), ("0", "0"))
        # The retry met a packed entry, and the broker still recognised it.
        self.assertGreater(int(seen["retried Unpacked"]), int(seen["flooded Unpacked"]))
        self.assertEqual(seen["retry's offset"], seen["first offset"])
        read = {name.removeprefix("read "): count for name, count in seen.items() if name.startswith("read ")}
        self.assertEqual(read, {"before": "1", "known": "1", "flood": seen["producers"], "after": "1"})
        self.assertTrue(broker.runs())
        return seen

    def assert_has_engine(self, broker: Broker, seen: dict[str, str]) -> None:
        self.assertIn("Tollgate guards this broker", broker.log())
        self.assertGreater(int(seen["flooded Admitted"]), int(seen["producers"]) / 2)


class Pod(Flooded):
    pod: list[str]

    @classmethod
    def setUpClass(cls) -> None:
        """Lets a broker without the agent write the class archive, as the build of an image does."""
        pod = systems.pod()
        stock = Broker(systems.fresh("pod-archive"), {})
        stock.start(pod, [systems.POD_JAVA, HEAP, f"-XX:ArchiveClassesAtExit={VOLUME}/kafka.jsa"])
        cls.addClassCleanup(stock.kill)
        stock.stop()
        assert "Tollgate" not in stock.log()
        cls.pod = [*pod, "--ro-bind", str(stock.volume / "kafka.jsa"), "/opt/kafka/kafka.jsa"]

    def flood_pod(self, name: str, options: list[str]) -> tuple[Broker, dict[str, str]]:
        broker = Broker(systems.fresh(name), {})
        # Kubernetes does this for `fsGroup`.
        for folder in (broker.volume, broker.volume / "data"):
            folder.chmod(0o2775)
        archive = ["-Xshare:on", "-XX:SharedArchiveFile=/opt/kafka/kafka.jsa", f"-Xlog:class+load:{VOLUME}/classes.txt"]
        self.start(broker, self.pod, [systems.POD_JAVA, HEAP, AGENT, *archive, "-XshowSettings:properties", *options])
        seen = self.assert_packs_and_lives(broker, ENTRIES)
        self.assert_locked_down(broker, seen)
        self.assertEqual(list(broker.volume.rglob("tollgate-native-*")), [])
        return broker, seen

    def assert_locked_down(self, broker: Broker, seen: dict[str, str]) -> None:
        for folder in ("", "usr", "opt/kafka/libs", "mnt/tollgate"):
            self.assertTrue(os.statvfs(broker.proc(f"root/{folder}")).f_flag & os.ST_RDONLY, f"/{folder} is read-only")
        tmp = os.statvfs(broker.proc("root/tmp"))
        self.assertEqual(tmp.f_blocks * tmp.f_frsize, 5 << 20)
        self.assertTrue(tmp.f_flag & os.ST_NOEXEC)
        self.assertTrue(broker.proc(f"root{VOLUME}/data").stat().st_mode & stat.S_IWGRP)

        self.assertEqual(broker.proc("uid_map").read_text().split()[0], str(systems.POD_USER))
        self.assertRegex(broker.proc("status").read_text(), r"(?s)CapEff:\s0+\n.*NoNewPrivs:\s1\n")
        self.assertIn("user.home = ?\n", broker.log())
        self.assertIn("user.name = ?\n", broker.log())

        # Only the image has the program `copy` beside the jar.
        self.assertEqual(sorted(os.listdir(broker.proc("root/mnt/tollgate"))), ["copy", "tollgate-kafka-agent.jar"])
        self.assertEqual(broker.proc(f"root{systems.AGENT}").read_bytes(), systems.RELEASED_JAR.read_bytes())

        classes = (broker.volume / "classes.txt").read_text()
        archived = re.findall(r"(\S+) source: shared objects file \(top\)", classes)
        self.assertIn("kafka.server.BrokerServer", archived)
        self.assertEqual([name for name in archived if "tollgate" in name], [])

        self.assertEqual(seen["processors"], "1")
        self.assertEqual(seen["collectors"], "[Copy, MarkSweepCompact]")

    def test_without_a_place_for_the_library_it_packs_and_names_the_cure(self) -> None:
        broker, _ = self.flood_pod("pod", [])
        cure = "if /tmp is mounted noexec, set another directory with -Dtollgate.native.tmpdir"
        self.assertRegex(broker.log(), f"ERROR Tollgate is disabled.*{cure}.*Only packing goes on")

    def test_with_that_cure_it_has_the_engine_too(self) -> None:
        self.assert_has_engine(*self.flood_pod("pod-cured", [f"-Dtollgate.native.tmpdir={VOLUME}"]))


class Musl(Flooded):
    def test_it_packs_and_lives(self) -> None:
        broker = Broker(systems.fresh("musl"), {})
        self.start(broker, systems.musl(), [systems.MUSL_JAVA, HEAP, AGENT, "--enable-native-access=ALL-UNNAMED"])
        self.assert_has_engine(broker, self.assert_packs_and_lives(broker, ENTRIES))
        mapped = broker.proc("maps").read_text()
        self.assertIn("/lib/ld-musl-x86_64.so.1", mapped)
        self.assertNotRegex(mapped, r"libc\.so|ld-linux")


class Arm64(Flooded):
    def test_it_packs_and_lives(self) -> None:
        settings: dict[str, object] = {
            # Room for 3,000 entries that are not packed.
            "producer.id.quota.heap.share": 0.01,
            # The emulator is too slow for the defaults.
            "initial.broker.registration.timeout.ms": 600_000,
            "broker.session.timeout.ms": 600_000,
        }
        broker = Broker(systems.fresh("arm64"), settings)
        quick_start = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
        self.start(broker, systems.arm64(), [*systems.ARM64_JAVA, HEAP, AGENT, *quick_start])
        seen = self.assert_packs_and_lives(broker, 10_000)
        self.assert_has_engine(broker, seen)
        self.assertEqual(seen["architecture"], "aarch64")


if __name__ == "__main__":
    unittest.main(verbosity=2)
