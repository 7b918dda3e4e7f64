package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NativePlatformTest {
    @ParameterizedTest
    @CsvSource({
        "Linux,               amd64,   linux-x86_64/libtollgate.so",
        "Linux,               x86_64,  linux-x86_64/libtollgate.so",
        "Linux,               aarch64, linux-aarch64/libtollgate.so",
        "LINUX,               S390X,   linux-s390x/libtollgate.so",
        "Mac OS X,            x86_64,  macos-x86_64/libtollgate.dylib",
        "Mac OS X,            arm64,   macos-aarch64/libtollgate.dylib",
        "Windows 11,          amd64,   windows-x86_64/tollgate.dll",
        "Windows Server 2022, aarch64, windows-aarch64/tollgate.dll",
    })
    void resource_by_os_and_arch(String os, String arch, String expected) {
        assertEquals("io/tollgate/native/" + expected, NativePlatform.resource(os, arch));
    }

    @Test
    void an_unknown_system_is_told_what_to_do() {
        String message = assertThrows(TollgateNativeException.class, () -> NativePlatform.resource("Plan 9", "amd64"))
                .getMessage();
        assertTrue(message.contains("Plan 9") && message.contains("use the released jar"), message);
        assertTrue(message.contains("Elsewhere, build the jar from source"), message);
    }

    @Test
    void the_build_packed_the_library_where_this_platform_looks() {
        assertNotNull(getClass().getResource("/" + NativePlatform.currentResource()), NativePlatform.currentResource());
    }
}
