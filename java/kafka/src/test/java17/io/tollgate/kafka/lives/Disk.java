package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Loads.Attempt;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * A broker's two log directories, each on a file system of its own. It knows which bytes are not
 * synced, lets calls on the agent's files fail, and shows what a crash just before any call would
 * leave. Renames and deletions are durable at once, as with a journal. For one thread.
 */
public final class Disk {
    enum Call {
        CREATE,
        WRITE,
        SYNC,
        READ,
        RENAME,
        DELETE
    }

    /** Decides before each call on a file of the agent. */
    interface Fault {
        boolean fails(Call call);
    }

    /** @param syncedBytes of each file that has had a write since its last sync */
    record Image(Map<Path, byte[]> files, Map<Path, Long> syncedBytes) {}

    /** These bytes hold the files of any life, beside what the agent leaves free for Kafka. */
    static final long AMPLE_BYTES = 3 << 20;

    private static final Map<Path, Disk> BY_LOG_DIR = new ConcurrentHashMap<>();

    /** The attempt to load a snapshot that the current thread makes. */
    private static final ThreadLocal<Attempt> LOADING = new ThreadLocal<>();

    final Path root;
    final List<Path> logDirs;
    final HarmedFiles harmed = new HarmedFiles();
    final OpenRuns runs = new OpenRuns();
    final Loads loads;

    /** Null, or what goes wrong now. */
    Fault fault;
    /** Whether a call has met the fault, or a snapshot the limit. */
    boolean hasMetTrouble;

    /** Null, or what happens once, before the next write to a scratch file. */
    Runnable beforeScratchWrite;

    boolean isLoading;
    int failedCalls;

    private final Excuses excuses;
    private final Map<Path, Long> syncedBytes = new HashMap<>();
    /** Snapshots and packed files whose sync a power failure has preceded. */
    private final Set<Path> torn = new HashSet<>();
    /** The folders in which a cleaning has begun in this step. */
    private final Set<Path> cleaned = new HashSet<>();
    /** The folders in which the agent has replaced a snapshot in this step. */
    private final Set<Path> rewritten = new HashSet<>();
    /** Null without a limit. */
    private Capacity capacity;

    private boolean isNearlyFull;

    // Since a crash was planned. Both twins make Kafka's calls in the same order.
    private int callsToCrash = -1;
    private boolean countsAgent;
    private int kafkaCalls;
    private int segmentCalls;
    private int maxSegmentCalls;
    private Image image;
    /** The snapshots that were begun. */
    private final Set<Path> created = new HashSet<>();

    Disk(Path root, Excuses excuses) throws IOException {
        this.excuses = excuses;
        this.root = Files.createDirectories(root);
        logDirs = List.of(root.resolve("first"), root.resolve("second"));
        loads = new Loads(root);
        logDirs.forEach(logDir -> BY_LOG_DIR.put(logDir, this));
    }

    /** Returns null for a file that is neither in a log nor the store's. */
    static Disk of(Path file) {
        Path folder = file.getParent();
        if (isScratch(file) || isOfStore(file)) {
            return BY_LOG_DIR.get(folder);
        }
        return folder == null || folder.getParent() == null ? null : BY_LOG_DIR.get(folder.getParent());
    }

    /**
     * The step goes on after this number of calls, and {@link #crash} then takes the files back to
     * there.
     */
    void planCrash(int calls, boolean withThoseOfAgent) {
        callsToCrash = calls;
        countsAgent = withThoseOfAgent;
        kafkaCalls = 0;
        segmentCalls = 0;
        maxSegmentCalls = Integer.MAX_VALUE;
        created.clear();
        image = null;
    }

    /** Kafka's own calls before the crash. */
    int kafkaCalls() {
        return kafkaCalls;
    }

    /**
     * Lets the planned crash come before any call on a segment that the other twin has not made.
     * That one makes more calls on a snapshot if the agent leaves it empty.
     */
    void changeNoMoreSegmentsThan(Disk other) {
        maxSegmentCalls = other.segmentCalls;
    }

    /** If the crash has not come yet, it comes now. */
    void takeImage() throws IOException {
        if (image == null) {
            Map<Path, byte[]> files = new HashMap<>();
            for (Path file : files()) {
                // A copy would take space, unlike a link.
                files.put(file, isSecondName(file) ? new byte[0] : Files.readAllBytes(file));
            }
            image = new Image(files, new HashMap<>(syncedBytes));
            callsToCrash = -1;
        }
    }

    /**
     * At a clean stop, the agent may write a snapshot again and sync it. A power failure that tears
     * the stock twin's snapshot tears this one all the same, so that both get the same event.
     */
    void exposeSnapshotsLike(Disk stock) {
        for (Path file : stock.image.syncedBytes.keySet()) {
            if (isSnapshot(file)) {
                image.syncedBytes.put(root.resolve(stock.root.relativize(file)), 0L);
            }
        }
    }

    /**
     * A snapshot stays unfinished if the store fails while it is written. The stock twin dies at
     * the same point, so its snapshot is unfinished, too. Call it after both twins have crashed.
     */
    void shareUnfinishedSnapshots(Disk stock) throws IOException {
        for (Path file : created) {
            Path twin = stock.root.resolve(root.relativize(file));
            if (Files.exists(file)
                    && Files.exists(twin)
                    && !SnapshotCopy.of(file).isIntact()) {
                Files.write(twin, Files.readAllBytes(file));
                torn.add(file);
            }
        }
    }

    /** Something else fills the file system of the log directory with this index. */
    void leaveFree(int logDir, long bytes) throws IOException {
        capacity = new Capacity(this, logDirs.get(logDir), bytes);
        isNearlyFull = bytes < AMPLE_BYTES;
    }

    private boolean isLimited(Path file) {
        return capacity != null && capacity.has(file);
    }

    boolean isNearlyFull() {
        return isNearlyFull;
    }

    /** Whether each write of the agent must work. */
    boolean isSound() {
        return fault == null && !isNearlyFull;
    }

    /** Whether each write of the agent in this folder must work. */
    boolean isSound(Path folder) {
        return fault == null && !(isNearlyFull && isLimited(folder));
    }

    /** Whether the agent has cleaned this folder in this step, and had all the room for it. */
    boolean hasCleaned(Path folder) {
        return cleaned.contains(folder) && fault == null && !isLimited(folder);
    }

    /** Whether the agent has replaced a snapshot in this folder, in this step. */
    boolean hasRewritten(Path folder) {
        return rewritten.contains(folder);
    }

    /** Whether a packed file is damaged, or has never reached the disk. */
    boolean isHarmed(PackedCopy file) {
        return harmed.has(file.path(), Excuse.DAMAGED_FILE)
                || harmed.has(file.path(), Excuse.UNSYNCED_FILE)
                || file.isCut();
    }

    long freeBytes(Path directory) {
        try {
            return isLimited(directory) ? capacity.free() : Long.MAX_VALUE;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void endStep() {
        loads.endStep();
        harmed.endStep();
        cleaned.clear();
        rewritten.clear();
        isLoading = false;
    }

    boolean wasTorn(Path file) {
        return torn.contains(usualName(file));
    }

    /** The agent adds a number to a file's name if it has to move the file aside. */
    private static Path usualName(Path file) {
        return isPacked(file)
                ? file.resolveSibling(String.format(Locale.ROOT, "%020d.tollgate", Partition.offsetOf(file)))
                : file;
    }

    boolean isSynced(Path file) {
        return !syncedBytes.containsKey(file);
    }

    /** Deletes a file behind the broker's back. It then needs no sync. */
    void lose(Path file) throws IOException {
        Files.delete(file);
        syncedBytes.remove(file);
    }

    /** @param seed null if only the process has died. Otherwise it decides what each file loses */
    void crash(Long seed) throws IOException {
        for (Path file : files()) {
            Files.delete(file);
        }
        syncedBytes.clear();
        for (Map.Entry<Path, byte[]> file : image.files.entrySet()) {
            Long synced = image.syncedBytes.get(file.getKey());
            byte[] left = seed == null || synced == null
                    ? file.getValue()
                    : left(file.getKey(), file.getValue(), synced, seed);
            if (left != null) {
                Files.write(file.getKey(), left);
            }
        }
        if (seed == null) {
            syncedBytes.putAll(image.syncedBytes);
        } else {
            image.syncedBytes.keySet().stream()
                    .filter(file -> isSnapshot(file) || isPacked(file))
                    .forEach(file -> torn.add(usualName(file)));
        }
        image = null;
    }

    /** The same on both twins, if both have the file. */
    private byte[] left(Path file, byte[] bytes, long synced, long seed) {
        Random random = new Random(seed * 31 + root.relativize(file).toString().hashCode() * 0x9e37_79b9_7f4a_7c15L);
        int dice = random.nextInt(4);
        if (dice == 0 || bytes.length <= synced) {
            return bytes;
        }
        if (dice == 1 && !isSegment(file)) {
            return null;
        }
        return Arrays.copyOf(bytes, (int) (synced + (long) (random.nextDouble() * (bytes.length - synced))));
    }

    List<Path> files() throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }

    /** Removes all files, for the next life. */
    void clear() throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.sorted((one, other) -> other.compareTo(one)).toList()) {
                Files.delete(file);
            }
        }
        for (Path logDir : logDirs) {
            Files.createDirectories(logDir);
        }
        syncedBytes.clear();
        harmed.clear();
        torn.clear();
        endStep();
        heal();
        callsToCrash = -1;
        image = null;
        failedCalls = 0;
        runs.endProcess();
        runs.adoptions = 0;
    }

    void heal() {
        fault = null;
        runs.heal();
        capacity = null;
        isNearlyFull = false;
        hasMetTrouble = false;
    }

    static boolean isOfAgent(Path file) {
        return file.getFileName().toString().contains("tollgate");
    }

    private static boolean isScratch(Path file) {
        return file.endsWith("tollgate.scratch");
    }

    static boolean isOfStore(Path file) {
        return file.getFileName().toString().endsWith(".tollgate-store");
    }

    /** Whether the store still reads a packed file that the agent has deleted or replaced. */
    boolean hasLoneLink() throws IOException {
        for (Path link : runs.links) {
            if (Files.exists(link) && namesOf(link) == 1) {
                return true;
            }
        }
        return false;
    }

    /** Whether this is a second name of a packed file, which takes no space. */
    static boolean isSecondName(Path file) throws IOException {
        return isOfStore(file) && namesOf(file) > 1;
    }

    private static int namesOf(Path file) throws IOException {
        return (int) Files.getAttribute(file, "unix:nlink");
    }

    static boolean isSnapshot(Path file) {
        return file.toString().endsWith(".snapshot");
    }

    static boolean isSegment(Path file) {
        return file.toString().endsWith(".log");
    }

    /** It comes before each call. */
    void before(Call call, Path file) throws IOException {
        if (call == Call.WRITE && isScratch(file) && beforeScratchWrite != null) {
            Runnable action = beforeScratchWrite;
            beforeScratchWrite = null;
            action.run();
        }
        boolean isOfAgent = isOfAgent(file);
        // The agent writes a snapshot in other pieces than Kafka.
        boolean isOfKafka = call != Call.READ && (isSegment(file) || isSnapshot(file) && call != Call.WRITE)
                || call == Call.RENAME && file.toString().endsWith(".log.cleaned");
        if (callsToCrash >= 0 && (isOfKafka || isOfAgent && countsAgent && call != Call.READ)) {
            if (callsToCrash-- == 0 || isSegment(file) && segmentCalls == maxSegmentCalls) {
                takeImage();
            } else if (isOfKafka) {
                kafkaCalls++;
                segmentCalls += isSegment(file) ? 1 : 0;
            }
        }
        if (isOfAgent && fault != null && fault.fails(call)) {
            failedCalls++;
            hasMetTrouble = true;
            noteFailure(call, file);
            throw new IOException("the test lets this " + call + " fail");
        }
        if (call == Call.CREATE && isSnapshot(file)) {
            created.add(file);
        }
        if (call == Call.CREATE && isSnapshot(file) && isLimited(file)) {
            hasMetTrouble = true;
            if (isNearlyFull) {
                harmed.add(file, Excuse.FULL_DISK);
            }
        }
        if (call == Call.CREATE && isPacked(file) && isLoading) {
            checkCopies(file.getParent());
        }
    }

    /** An error that only keeps a file from being written must cost nothing. */
    private void noteFailure(Call call, Path file) throws IOException {
        runs.hasFailedDeletion |= call == Call.DELETE && isOfStore(file);
        // A sync opens its file for reading first.
        if (call == Call.SYNC || call == Call.READ && !isSynced(file)) {
            harmed.add(file, Excuse.UNSYNCED_FILE);
        }
        if (call == Call.READ) {
            harmed.add(file, Excuse.FAILED_READ);
        }
        if ((call == Call.READ || call == Call.RENAME) && isInSwap(file.getParent())) {
            harmed.addAllIn(file.getParent(), Excuse.ERROR_IN_SWAP);
        }
    }

    static boolean isPacked(Path file) {
        return file.toString().endsWith(".tollgate");
    }

    /**
     * Whether this packed file is left from an earlier snapshot at the same offset. Its header then
     * has another random number than the snapshot that is there now.
     */
    static boolean isStale(Path file, SnapshotCopy split) throws IOException {
        PackedCopy copy = Files.exists(file) ? PackedCopy.of(file) : null;
        return copy != null && copy.hasHeader() && copy.number() != split.numberOfFile();
    }

    static boolean isInSwap(Path folder) throws IOException {
        return !Partition.files(folder, one -> one.toString().endsWith(".log.swap"))
                .isEmpty();
    }

    /** With the file that a load now begins, the disk has a log's entries at most three times. */
    private void checkCopies(Path folder) throws IOException {
        List<Path> full = new ArrayList<>();
        // A damaged file stays as it is, and so does its base.
        boolean hasDamage = false;
        for (Path file : Partition.files(folder, Disk::isPacked)) {
            PackedCopy copy = PackedCopy.of(file);
            if (copy.isFull() && !wasTorn(file)) {
                full.add(file);
            }
            hasDamage |= harmed.has(file, Excuse.DAMAGED_FILE) || wasTorn(file) && copy.isCut();
        }
        boolean couldNotShrink = !isSound(folder) || hasDamage;
        if (full.size() > 2 && !excuses.useIf(couldNotShrink, Excuse.FURTHER_COPY)) {
            throw new AssertionError("a load begins a further full file beside " + full);
        }
    }

    void willWrite(Path file, long bytesBefore, long endPosition) throws IOException {
        if (isLimited(file)) {
            capacity.grow(file, bytesBefore, endPosition);
        }
        if (isSegment(file)) {
            syncedBytes.putIfAbsent(file, bytesBefore);
        } else if (isSnapshot(file) || isOfAgent(file)) {
            syncedBytes.put(file, 0L);
        }
    }

    void truncated(Path file, long bytes) {
        syncedBytes.computeIfPresent(file, (same, synced) -> Math.min(synced, bytes));
    }

    void synced(Path file) {
        syncedBytes.remove(file);
    }

    /** A crash must not cost the snapshot whose file this one replaces. */
    private void checkReplacement(Path file) throws IOException {
        PackedCopy copy = PackedCopy.of(file);
        boolean isPacked = copy.bytes().get(0) == 'T';
        Path base =
                file.resolveSibling(String.format(Locale.ROOT, "%020d.tollgate", isPacked ? copy.baseOffset() : -1));
        PackedCopy ofBase = Files.exists(base) ? PackedCopy.of(base) : null;
        boolean isThatBase = ofBase != null && ofBase.hasHeader() && ofBase.number() == copy.baseNumber();
        if (!isSynced(file) || isThatBase && !isSynced(base)) {
            throw new AssertionError(file + " replaces a file before it and its base are synced");
        }
    }

    /** Kafka calls this before it reads a snapshot to load it. */
    public static void willLoad(File snapshot) throws IOException {
        Disk disk = of(snapshot.toPath());
        LOADING.set(disk == null ? null : disk.loads.begin(SnapshotCopy.of(snapshot.toPath())));
    }

    /** Kafka calls this if that read has thrown nothing. */
    public static void hasLoaded() {
        if (LOADING.get() != null) {
            LOADING.get().hasSucceeded = true;
        }
    }

    // Kafka and the agent call these in place of the JDK's methods.

    public static FileChannel open(Path file, OpenOption... options) throws IOException {
        Disk disk = of(file);
        if (disk == null) {
            return new WatchedChannel(FileChannel.open(file, options), file, null);
        }
        boolean writes =
                List.of(options).contains(StandardOpenOption.WRITE) && !(isSegment(file) && Files.exists(file));
        disk.before(writes ? Call.CREATE : Call.READ, file);
        FileChannel channel = new WatchedChannel(FileChannel.open(file, options), file, disk);
        if (isScratch(file)) {
            disk.runs.opened(channel);
        }
        return channel;
    }

    public static Path createLink(Path link, Path file) throws IOException {
        Disk disk = of(link);
        disk.before(Call.CREATE, link);
        Files.createLink(link, file);
        disk.runs.links.add(link);
        disk.runs.adoptions++;
        return link;
    }

    public static byte[] readAllBytes(Path file) throws IOException {
        Disk disk = of(file);
        return disk != null && disk.loads.findsDamage(file) ? new byte[0] : Files.readAllBytes(file);
    }

    public static Path move(Path from, Path to, CopyOption... options) throws IOException {
        Disk disk = of(from);
        if (disk != null) {
            disk.before(Call.RENAME, from);
            if (isOfAgent(from) && !from.equals(to) && Files.exists(to)) {
                disk.checkReplacement(from);
                if (isSnapshot(to)) {
                    disk.rewritten.add(to.getParent());
                }
            }
        }
        Files.move(from, to, options);
        if (disk != null) {
            Long synced = disk.syncedBytes.remove(from);
            disk.syncedBytes.remove(to);
            if (synced != null) {
                disk.syncedBytes.put(to, synced);
            }
        }
        return to;
    }

    public static void delete(Path file) throws IOException {
        if (!deleteIfExists(file)) {
            throw new NoSuchFileException(file.toString());
        }
    }

    public static boolean deleteIfExists(Path file) throws IOException {
        Disk disk = of(file);
        if (disk != null && file.endsWith("tollgate.tmp")) {
            disk.cleaned.add(file.getParent());
        }
        if (disk != null && Files.exists(file)) {
            disk.before(Call.DELETE, file);
            disk.syncedBytes.remove(file);
        }
        return Files.deleteIfExists(file);
    }
}
