package io.tollgate.measure;

import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.management.JMException;

/** Reads a broker's folder in {@code /proc}, which only Linux has. */
final class Proc {
    private Proc() {}

    static Path of(BrokerProcess broker) throws IOException, JMException {
        return Path.of("/proc/" + broker.attribute("java.lang:type=Runtime", "Pid"));
    }

    /** Returns the number of open files in the broker's log directory, with the unlinked ones. */
    static int openFiles(BrokerProcess broker) throws IOException, JMException {
        Path data = broker.data().toRealPath();
        int count = 0;
        for (Path descriptor : list(of(broker).resolve("fd"))) {
            try {
                if (Files.readSymbolicLink(descriptor).startsWith(data)) {
                    count++;
                }
            } catch (NoSuchFileException e) {
                // The broker has just closed it.
            }
        }
        return count;
    }

    static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.toList();
        }
    }
}
