#!/usr/bin/env python3
"""Inspects the libraries for macOS and Windows in the engine's released jar, without running them."""

import re
import subprocess
import tempfile
import unittest
import zipfile
from pathlib import Path

DIST = Path(__file__).resolve().parent.parent.parent / "dist"
NATIVE = "io/tollgate/native/"
LINUX = {"linux-aarch64/libtollgate.so", "linux-x86_64/libtollgate.so"}
MACOS = {"macos-aarch64/libtollgate.dylib": "ARM64", "macos-x86_64/libtollgate.dylib": "X86_64"}
WINDOWS = "windows-x86_64/tollgate.dll"


def native_files(jar: Path) -> set[str]:
    with zipfile.ZipFile(jar) as archive:
        return {name.removeprefix(NATIVE) for name in archive.namelist() if name.startswith(NATIVE) and name[-1] != "/"}


def functions(listing: str) -> set[str]:
    """The functions for Java and C in a list of symbols. On macOS, each begins with an underscore."""
    return set(re.findall(r" _?((?:Java_io_tollgate|tollgate)_\w+)$", listing, re.MULTILINE))


class OtherSystems(unittest.TestCase):
    def setUp(self) -> None:
        [self.jar] = DIST.glob("tollgate-engine-*[0-9].jar")
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        with zipfile.ZipFile(self.jar) as archive:
            archive.extractall(folder.name)
        self.native = Path(folder.name, NATIVE)
        self.expected = functions(self.inspect("llvm-nm --dynamic --defined-only", min(LINUX)))
        self.assertIn("Java_io_tollgate_NativeEngine_track", self.expected)

    def inspect(self, command: str, library: str) -> str:
        return subprocess.check_output([*command.split(), library], cwd=self.native, text=True)

    def test_only_the_engines_jar_has_them(self) -> None:
        self.assertEqual(native_files(self.jar), {*LINUX, *MACOS, WINDOWS, "THIRD-PARTY-macos-windows.txt"})
        self.assertEqual(native_files(DIST / "tollgate-kafka-agent.jar"), LINUX)

    def test_macos_has_each_function(self) -> None:
        for library in MACOS:
            self.assertEqual(functions(self.inspect("llvm-objdump --macho --exports-trie", library)), self.expected)

    def test_macos_12_can_load_it_from_any_folder(self) -> None:
        for library, processor in MACOS.items():
            headers = self.inspect("llvm-objdump --macho --private-headers", library)
            self.assertRegex(headers, rf"MH_MAGIC_64 +{processor} .* DYLIB .*TWOLEVEL")
            self.assertEqual(re.findall(r"platform (\S+)\n.*\n +minos (\S+)", headers), [("macos", "12.0")])
            self.assertEqual(re.findall(r"LC_ID_DYLIB\n.*\n +name (\S+)", headers), ["@rpath/libtollgate.dylib"])
            needed = set(re.findall(r"LC_LOAD_DYLIB\n.*\n +name (\S+)", headers))
            system = {f"/usr/lib/lib{name}.dylib" for name in ("System.B", "charset.1", "iconv.2")}
            self.assertIn("/usr/lib/libSystem.B.dylib", needed)
            self.assertLessEqual(needed, system)
            # The linker has found each symbol in one of those libraries.
            imports = self.inspect("llvm-nm -m --undefined-only", library).splitlines()
            self.assertEqual([line for line in imports if "(from lib" not in line], [])
            if processor == "ARM64":
                self.assertIn("LC_CODE_SIGNATURE", headers, "macOS on ARM64 loads no code without a signature")

    def test_macos_27_accepts_the_offset_of_the_string_table(self) -> None:
        for library in MACOS:
            [offset] = re.findall(r"stroff (\d+)", self.inspect("llvm-objdump --macho --private-headers", library))
            self.assertEqual(int(offset) % 8, 0, library)

    def test_windows_has_each_function_and_needs_only_its_own_libraries(self) -> None:
        self.assertEqual(functions(self.inspect("llvm-readobj --coff-exports", WINDOWS)), self.expected)
        needed = re.findall(r"Name: (\S+)", self.inspect("llvm-readobj --coff-imports", WINDOWS))
        self.assertTrue(needed)
        for name in needed:
            self.assertRegex(name.lower(), r"^(kernel32|ntdll|bcryptprimitives|api-ms-win-.*)\.dll$")


if __name__ == "__main__":
    unittest.main()
