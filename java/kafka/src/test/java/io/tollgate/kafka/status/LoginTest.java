package io.tollgate.kafka.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The servers are the JDK's own, set up as for a broker. Their one user may only read. */
class LoginTest {
    private static final String LOGIN = "username=monitor\npassword=secret\n";

    @TempDir
    static Path temp;

    private static final List<FakeJvm> SERVERS = new ArrayList<>();
    private static List<String> stores;
    private static String plain;
    private static String tls;
    private static String tlsWithRegistry;

    @BeforeAll
    static void startServers() throws Exception {
        List<String> keytool = new ArrayList<>(List.of(FakeJvm.tool("keytool"), "-J-XX:TieredStopAtLevel=1"));
        keytool.addAll(List.of("-genkeypair -keyalg EC -dname CN=test -ext san=ip:127.0.0.1".split(" ")));
        keytool.addAll(List.of("-storepass", "secret", "-keystore", temp + "/keys"));
        assertEquals(0, new ProcessBuilder(keytool).start().waitFor());
        stores = List.of(
                "javax.net.ssl.keyStore=" + temp + "/keys",
                "javax.net.ssl.keyStorePassword=secret",
                "javax.net.ssl.trustStore=" + temp + "/keys",
                "javax.net.ssl.trustStorePassword=secret");
        plain = serve("ssl=false");
        tls = serve("ssl=true");
        tlsWithRegistry = serve("ssl=true", "registry.ssl=true", "ssl.need.client.auth=true");
    }

    @AfterAll
    static void stopServers() throws IOException {
        for (FakeJvm server : SERVERS) {
            server.close();
        }
    }

    private static String serve(String... own) throws IOException {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        List<String> settings = new ArrayList<>(List.of(own));
        settings.addAll(List.of("host=127.0.0.1", "port=" + port));
        settings.add("password.file=" + file("monitor secret"));
        settings.add("access.file=" + file("monitor readonly"));
        List<String> options = new ArrayList<>();
        settings.forEach(setting -> options.add("-Dcom.sun.management.jmxremote." + setting));
        stores.forEach(setting -> options.add("-D" + setting));
        SERVERS.add(FakeJvm.start(options));
        return "127.0.0.1:" + port;
    }

    private static String file(String text) throws IOException {
        return Files.writeString(Files.createTempFile(temp, "jmx", ""), text).toString();
    }

    @Test
    void only_the_right_password_logs_in() throws Exception {
        Run.status("--command-config", file(LOGIN), plain).assertSays(0, plain + " ok");
        Run.status(plain).assertSays(3, "Credentials required", "Check username and password");
        Run.status("--command-config", file("username=monitor\npassword=wrong"), plain)
                .assertSays(3, "Invalid username or password", "Check username and password");
    }

    @Test
    void tls_works_with_either_registry_and_is_required() throws Exception {
        String config = file(LOGIN + String.join("\n", stores));
        Run.inOwnJvm(List.of(), "--tls", "--command-config", config, tls, tlsWithRegistry, plain)
                .assertSays(3, tls + " ok", tlsWithRegistry + " ok", plain + " unknown", "has no TLS");
    }

    @Test
    void an_unknown_certificate_is_not_trusted() throws Exception {
        Run.inOwnJvm(List.of(), "--tls", "--command-config", file(LOGIN), tls, tlsWithRegistry)
                .assertSays(3, tls + " unknown", "trust store", tlsWithRegistry + " unknown", "trust store");
    }

    @Test
    void a_missing_client_certificate_leads_to_the_key_store() throws Exception {
        List<String> trust =
                stores.stream().filter(line -> line.contains(".trustStore")).toList();
        String config = file(LOGIN + String.join("\n", trust));
        Run run = Run.inOwnJvm(List.of(), "--tls", "--command-config", config, tlsWithRegistry);
        run.assertSays(3, tlsWithRegistry + " unknown", "key store");
        assertFalse(run.output().contains("needs --tls"), run.output());
    }

    @Test
    void a_registry_with_tls_leads_to_the_option() throws Exception {
        Run.status(tlsWithRegistry).assertSays(3, "needs --tls");
    }

    @ParameterizedTest
    @CsvSource({
        "secret, may set only",
        "password=secret, both username and password",
        "password=secret\\user, each backslash twice",
        "javax.net.ssl.trustStore=no/store, names no/store"
    })
    void a_wrong_file_is_not_quoted(String text, String message) throws Exception {
        Run run = Run.status("--command-config", file(text), plain);
        run.assertSays(3, message);
        assertFalse(run.output().contains("secret"));
    }
}
