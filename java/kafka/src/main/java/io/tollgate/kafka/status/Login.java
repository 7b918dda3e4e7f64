package io.tollgate.kafka.status;

import java.io.IOException;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import javax.management.remote.JMXConnector;

/** The file of {@code --command-config}. No message quotes a password from it. */
final class Login {
    static final Login NONE = new Login(new Properties());

    static final String BELONGS_IN_FILE = "a login belongs in the file of --command-config, not in the command line";

    private static final String USERNAME = "username";
    private static final String PASSWORD = "password";
    private static final String TLS = "javax\\.(net|rmi)\\.ssl\\..+";
    private static final String STORE = "javax\\.net\\.ssl\\.(trust|key)Store";

    private final Properties settings;

    private Login(Properties settings) {
        this.settings = settings;
    }

    static Login read(Path file) {
        Properties settings = new Properties();
        try (Reader reader = Files.newBufferedReader(file)) {
            skipByteOrderMark(reader);
            settings.load(reader);
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException(file + " must be saved as UTF-8");
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException("cannot read " + file + ": there is no such file");
        } catch (AccessDeniedException e) {
            throw new IllegalArgumentException("cannot read " + file + ": this user has no permission");
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read " + file + ": " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(file + " has a wrong escape: write each backslash twice");
        }
        for (String key : settings.stringPropertyNames()) {
            if (!key.equals(USERNAME) && !key.equals(PASSWORD) && !key.matches(TLS)) {
                throw new IllegalArgumentException(
                        file + " may set only username, password, javax.net.ssl.* and javax.rmi.ssl.*."
                                + " It is for JMX, so the file of Kafka's own tools does not fit");
            }
            if (key.matches(STORE)) {
                settings.setProperty(
                        key, checkedStore(key, settings.getProperty(key).strip()));
            }
        }
        if (settings.containsKey(USERNAME) != settings.containsKey(PASSWORD)) {
            throw new IllegalArgumentException(file + " must set both username and password, or neither");
        }
        return new Login(settings);
    }

    /** Java ignores a store that is missing, and then fails for an unknown certificate. */
    private static String checkedStore(String key, String path) {
        if (!path.equals("NONE") && !Files.isReadable(Path.of(path))) {
            throw new IllegalArgumentException(key + " names " + path + ", which is missing or unreadable");
        }
        return path;
    }

    private static void skipByteOrderMark(Reader reader) throws IOException {
        reader.mark(1);
        if (reader.read() != '\uFEFF') {
            reader.reset();
        }
    }

    /** RMI takes its TLS settings only from system properties. */
    void applyTlsSettings() {
        for (String key : settings.stringPropertyNames()) {
            if (key.matches(TLS)) {
                System.setProperty(key, settings.getProperty(key));
            }
        }
    }

    Map<String, Object> environment() {
        if (!settings.containsKey(USERNAME)) {
            return Map.of();
        }
        String[] credentials = {settings.getProperty(USERNAME), settings.getProperty(PASSWORD)};
        return Map.of(JMXConnector.CREDENTIALS, credentials);
    }
}
