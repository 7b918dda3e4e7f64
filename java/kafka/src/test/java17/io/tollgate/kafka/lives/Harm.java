package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Agent.Answer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that one run of the agent frees the heap, and refuses only where its settings allow that.
 */
final class Harm {
    private static final String PREFIX = "producer.id.quota.";
    private static final Set<String> MODES = Set.of("enforce", "pack", "observe", "off");
    private static final double DEFAULT_SHARE = 0.25;
    /** That is the refusal threshold. */
    private static final int MAX_UNPACKED_BUDGETS = 2;
    /** A plan may lag a little behind the state. */
    private static final double NEARLY = 0.9;

    private record Producer(String partition, long id) {}

    private final Agent agent;
    private final long heapBytes;
    private final Set<Producer> refused = new HashSet<>();

    // A wrong value leaves these as they are.
    private String mode = "pack";
    private double share = DEFAULT_SHARE;

    private boolean hasSaidRefusing;
    private boolean hasSaidBlocked;

    /** Whether the disk was full or broken at any time since the latest tick began. */
    private boolean mayBeBlocked;

    /** The partitions whose disks were ever full or broken in this run. */
    private final Set<String> hadBadDisk = new HashSet<>();

    Harm(Agent agent, long heapBytes) {
        this.agent = agent;
        this.heapBytes = heapBytes;
    }

    void configure(Map<String, String> settings) {
        String givenMode = settings.getOrDefault(PREFIX + "mode", "enforce");
        mode = MODES.contains(givenMode) ? givenMode : mode;
        String givenShare = settings.getOrDefault(PREFIX + "heap.share", "" + DEFAULT_SHARE);
        share = givenShare.matches("[\\d.]+") ? Double.parseDouble(givenShare) : share;
    }

    double share() {
        return share;
    }

    boolean hasSmallShare() {
        return share > 0 && share < DEFAULT_SHARE;
    }

    private boolean enforces() {
        return mode.equals("enforce") && share > 0;
    }

    /** Whether only its mode keeps the agent from refusing now. */
    boolean isSparing() {
        return mode.equals("pack") && share > 0 && mayBeBlocked && agent.movableBytes() > share * heapBytes;
    }

    /**
     * Call it after a tick.
     *
     * @param closedEntries all entries without an open transaction
     */
    void checkTick(long closedEntries, boolean isDiskSound) {
        boolean packs = (mode.equals("enforce") || mode.equals("pack")) && share > 0;
        long unpackedBytes = (closedEntries - agent.packedEntries()) * Life.ENTRY_BYTES;
        check(!packs || unpackedBytes <= MAX_UNPACKED_BUDGETS * share * heapBytes, "leaves too much unpacked");
        mayBeBlocked = !isDiskSound;
        // Each of the two logs may keep what half of the budget allows, if that is very little.
        check(!packs || mayBeBlocked || agent.movableBytes() <= share * heapBytes, "leaves too much in the heap");
    }

    /** Call it after each step. */
    void read(List<String> lines, boolean isDiskSound) {
        mayBeBlocked |= !isDiskSound;
        hasSaidBlocked |= lines.stream().anyMatch(line -> line.startsWith("Tollgate cannot move producers"));
        hasSaidRefusing |= lines.stream().anyMatch(line -> line.startsWith("Tollgate refuses new producers"));
    }

    void noteBadDisk(String partition) {
        hadBadDisk.add(partition);
    }

    void checkRefusal(Answer answer, String partition, long producerId) {
        boolean isFirst = refused.add(new Producer(partition, producerId));
        if (answer == Answer.NOT_NEXT) {
            check(!isFirst, "refuses a batch for its order, but has refused none before it");
        } else {
            check(enforces(), "refuses a request");
            check(hasSaidRefusing, "refuses a request, and its log does not say so");
            check(
                    mayBeBlocked && hasSaidBlocked || agent.pinnedBytes() >= NEARLY * share * heapBytes,
                    "refuses a request for state that could leave the heap");
            check(
                    hadBadDisk.contains(partition)
                            || agent.pinnedBytes() + agent.movableBytes() >= NEARLY * share * heapBytes,
                    "refuses a request because another disk is full");
        }
    }

    private void check(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError("in mode " + mode + " with a share of " + share + ", the agent " + otherwise);
        }
    }
}
