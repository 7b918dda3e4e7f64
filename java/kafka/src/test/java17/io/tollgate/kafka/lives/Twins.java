package io.tollgate.kafka.lives;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** What all lives of a JVM share: two copies of Kafka with a disk each, and the agent's log. */
final class Twins {
    final Log.Opener guardedKafka;
    final Log.Opener stockKafka;
    final Agent.Starter agents;
    final Disk guardedDisk;
    final Disk stockDisk;
    final Executor secondThread = Executors.newSingleThreadExecutor();
    /** Standard error, to which the agent logs here. */
    final ByteArrayOutputStream log = new ByteArrayOutputStream();
    /** How often each thing has happened in all lives. */
    final Map<String, Long> seen = new TreeMap<>();

    final Excuses excuses = new Excuses();

    Twins(String files, Path folder) throws ReflectiveOperationException, IOException {
        URL[] classPath = withoutLoggers(files);
        KafkaLoader guarded = new KafkaLoader(classPath, true);
        guardedKafka = guarded.make("AnyLog$Opener", Log.Opener.class);
        agents = guarded.make("AgentRun$Starter", Agent.Starter.class);
        stockKafka = new KafkaLoader(classPath, false).make("AnyLog$Opener", Log.Opener.class);
        guardedDisk = new Disk(folder.resolve("guarded"), excuses);
        stockDisk = new Disk(folder.resolve("stock"), excuses);
        stockDisk.loads.follow(guardedDisk.loads);
    }

    /** Without a logger, Kafka is silent, and the agent writes to standard error. */
    private static URL[] withoutLoggers(String classPath) throws IOException {
        List<URL> urls = new ArrayList<>();
        for (String file : classPath.split(File.pathSeparator)) {
            if (!file.matches(".*(log4j-slf4j|slf4j-reload4j)[^/]*")) {
                urls.add(Path.of(file).toUri().toURL());
            }
        }
        return urls.toArray(URL[]::new);
    }

    void saw(String what, long times) {
        if (times > 0) {
            seen.merge(what, times, Long::sum);
        }
    }

    /** The agent's log messages since the last call. */
    List<String> takeLines() {
        List<String> lines = log.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> !line.startsWith("SLF4J"))
                .toList();
        log.reset();
        return lines;
    }
}
