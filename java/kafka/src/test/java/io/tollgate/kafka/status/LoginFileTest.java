package io.tollgate.kafka.status;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.management.remote.JMXConnector;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The file as editors on Windows save it. */
class LoginFileTest {
    private static final String TEXT = "username=monitor\r\npassword=größer\r\n";

    @TempDir
    private Path folder;

    @Test
    void a_byte_order_mark_changes_nothing() throws IOException {
        Path file = Files.writeString(folder.resolve("login"), "\uFEFF" + TEXT);
        Object credentials = Login.read(file).environment().get(JMXConnector.CREDENTIALS);
        assertArrayEquals(new String[] {"monitor", "größer"}, (String[]) credentials);
    }

    @Test
    void another_encoding_is_named_as_the_cause() throws IOException {
        Path file = Files.writeString(folder.resolve("login"), TEXT, UTF_16);
        Exception refusal = assertThrows(IllegalArgumentException.class, () -> Login.read(file));
        assertEquals(file + " must be saved as UTF-8", refusal.getMessage());
    }
}
