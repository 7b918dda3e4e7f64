package io.tollgate.demo;

import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/** The deployment that floods. Each pod has its name as its client.id. */
final class Pods {
    static final int COUNT = 100;
    /** What the agent should make of their names. */
    static final String PATTERN = "checkout-{pod}";

    /** Kubernetes ends the name of a pod with five of these. */
    private static final String ALPHABET = "bcdfghjklmnpqrstvwxz2456789";

    record Pod(String address, String clientId) {}

    private Pods() {}

    /** One of so many equal parts of the pods, from 0 on. */
    static List<Pod> part(int part, int parts, Network network) {
        return IntStream.range(part * COUNT / parts, (part + 1) * COUNT / parts)
                .mapToObj(number -> new Pod(network.ofPod(number), name(number)))
                .toList();
    }

    private static String name(int number) {
        StringBuilder name = new StringBuilder("checkout-7d9f8b6c5d-");
        new Random(number).ints(5, 0, ALPHABET.length()).forEach(index -> name.append(ALPHABET.charAt(index)));
        return name.toString();
    }
}
