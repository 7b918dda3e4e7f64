package io.tollgate.kafka.report;

import java.nio.charset.StandardCharsets;

/**
 * Notices client IDs with random letters, wherever those stand. No single ID shows that its letters
 * are random, but no user has so many applications. Not thread-safe.
 */
final class RandomIds {
    static final int BYTES = DistinctCount.REGISTERS + 256;

    private final DistinctCount patterns = new DistinctCount();
    private long count;
    /** It was new lately, so it is hardly that of a steady bystander. */
    private String example;

    void add(Member member) {
        if (patterns.add(member.group().idPattern().getBytes(StandardCharsets.UTF_8))) {
            count = patterns.estimate();
            example = member.id();
        }
    }

    boolean areMany() {
        return count >= TopClients.FLOOD;
    }

    String describe() {
        return "many client IDs look random, such as " + ClientGroup.quote(example);
    }
}
