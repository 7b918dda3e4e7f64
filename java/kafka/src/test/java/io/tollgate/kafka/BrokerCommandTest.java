package io.tollgate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerCommandTest {
    @TempDir
    private Path folder;

    private List<Path> disks(String settings, String overrides) throws IOException {
        Path file = Files.writeString(folder.resolve("my server.properties"), settings.replace(";", "\r\n"));
        return new BrokerCommand(("kafka.Kafka " + file + " " + overrides).strip()).disks;
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "log.dirs = /a , /b c,;log.dir=/d | '' | /a,/b c",
                "log.dir:/d;#log.dirs=/a | '' | /d",
                "node.id=1 | '' | /tmp/kafka-logs",
                "log.dirs=/a | --override node.id=1 --override log.dirs=/b c,/d=e | /b c,/d=e",
                "log.dirs=/a | --override=log.dirs=/b --override empty | /b"
            })
    void it_finds_the_log_directories_as_kafka_does(String settings, String overrides, String expected)
            throws IOException {
        assertEquals(Stream.of(expected.split(",")).map(Path::of).toList(), disks(settings, overrides));
    }

    @Test
    void a_config_provider_may_name_them() throws IOException {
        Path other = Files.writeString(folder.resolve("other.properties"), "disk=/a");
        String provider = "config.providers=file;config.providers.file.class="
                + "org.apache.kafka.common.config.provider.FileConfigProvider";
        assertEquals(List.of(Path.of("/a/data")), disks(provider + ";log.dirs=${file:" + other + ":disk}/data", ""));
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void it_leaves_a_pipe_to_kafka() throws Exception {
        Path pipe = folder.resolve("pipe");
        assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
        assertEquals(List.of(), new BrokerCommand("kafka.Kafka " + pipe).disks);
    }

    @Test
    void another_program_and_a_broker_with_unusable_settings_have_none() throws IOException {
        assertEquals(List.of(), disks("log.dirs=/a;broken=\\u12", ""));
        Path file = Files.writeString(folder.resolve("worker.properties"), "log.dirs=/a");
        for (String command : List.of("", "kafka.Kafka", "kafka.Kafka " + folder, "ConnectDistributed " + file)) {
            assertEquals(List.of(), new BrokerCommand(command).disks, command);
        }
    }
}
