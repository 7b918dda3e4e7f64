package io.tollgate.it.broker;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A self-signed certificate for 127.0.0.1, which the brokers of a test share and its clients trust.
 */
public final class Tls {
    private static final String ALIAS = "broker";
    private static final String PASSWORD = "keystore-secret";

    private final Path keyStore;
    private final String certificate;
    private final SSLContext context = SSLContext.getInstance("TLS");

    private Tls(Path keyStore) throws IOException, GeneralSecurityException {
        this.keyStore = keyStore;
        KeyStore keys = KeyStore.getInstance(keyStore.toFile(), PASSWORD.toCharArray());
        certificate =
                Base64.getEncoder().encodeToString(keys.getCertificate(ALIAS).getEncoded());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(keys);
        context.init(null, trust.getTrustManagers(), null);
    }

    /** @param directory for the key; it must stay for as long as brokers start */
    public static Tls create(Path directory) throws IOException, InterruptedException, GeneralSecurityException {
        Path keyStore = directory.resolve("broker.p12");
        Path output = directory.resolve("keytool.txt");
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-groupname", "secp256r1", "-alias", ALIAS));
        command.addAll(List.of("-dname", "CN=broker", "-ext", "san=ip:127.0.0.1"));
        command.addAll(List.of("-keystore", keyStore.toString(), "-storepass", PASSWORD));
        ChildProcess keytool = ChildProcess.start(command, directory, output);
        if (!keytool.waitFor(Duration.ofMinutes(3)) || keytool.exitCode() != 0) {
            keytool.signal("KILL");
            throw new IOException("keytool failed: " + Files.readString(output));
        }
        return new Tls(keyStore);
    }

    Map<String, String> brokerSettings() {
        return Map.ofEntries(
                Map.entry("listener.security.protocol.map", "CLIENT:SASL_SSL,CONTROLLER:PLAINTEXT"),
                // With QuickStart's compiler, AES takes four times the CPU time.
                Map.entry("ssl.cipher.suites", "TLS_CHACHA20_POLY1305_SHA256"),
                Map.entry("ssl.keystore.type", "PKCS12"),
                Map.entry("ssl.keystore.location", keyStore.toString()),
                Map.entry("ssl.keystore.password", PASSWORD),
                Map.entry("ssl.truststore.type", "PEM"),
                Map.entry("ssl.truststore.certificates", pem()));
    }

    /** With PEM, a new client need not derive a key from a password, which is slow on purpose. */
    Map<String, String> clientSettings() {
        return Map.of(
                "security.protocol", "SASL_SSL", "ssl.truststore.type", "PEM", "ssl.truststore.certificates", pem());
    }

    private String pem() {
        return "-----BEGIN CERTIFICATE----- " + certificate + " -----END CERTIFICATE-----";
    }

    Socket newSocket() throws IOException {
        return context.getSocketFactory().createSocket();
    }
}
