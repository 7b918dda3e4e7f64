package io.tollgate;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLConnection;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Properties;

/**
 * Loads the native library, once per class loader. Not API.
 *
 * <p>If a file is named (by the argument, or else by {@code -Dtollgate.native.path}), only that
 * file is tried. Otherwise the library is unpacked from the jar into a new private directory below
 * {@code -Dtollgate.native.tmpdir} (default: {@code java.io.tmpdir}). If it does not load from
 * there, it is unpacked as a plain file into each of the spare directories in turn.
 *
 * <p>The unpacked file is deleted as soon as it is loaded, because a killed broker runs no exit
 * hook. A process that is killed in between leaves the file behind. So does each process on
 * Windows, which cannot delete a loaded library. The next one that unpacks there deletes such
 * files, once they are a minute old.
 *
 * <p>No static initialiser runs any of this: a failure is an exception of one call, and the next
 * call tries again.
 */
final class NativeLibrary {
    static final String PATH_PROPERTY = "tollgate.native.path";
    static final String TMPDIR_PROPERTY = "tollgate.native.tmpdir";

    private static final String PREFIX = "tollgate-native-";
    // Unpacking and loading take much less, so an older directory is no longer in use.
    private static final long ABANDONED_MS = 60_000;
    private static final String ADVICE = "remove this setting to use the library inside the jar";
    static final String RELEASE =
            "use the released jar, which supports Linux on x86-64 and ARM64, with glibc 2.17 or later or with musl."
                    + " The engine's jar also supports macOS 12 or later, and Windows on x86-64."
                    + " Elsewhere, build the jar from source, with Rust and Java for the same processor";

    // For messages; null if nothing is loaded.
    private static String loadedFrom;
    // The message after a library of another version was loaded. The JVM cannot unload it, so no
    // other one can be used.
    private static String wrongVersion;

    private NativeLibrary() {}

    /**
     * Loads the library, unless it is loaded already.
     *
     * @param explicit the file to load, or null
     * @throws TollgateNativeException names the file and says what to do
     */
    static void load(Path explicit) {
        load(explicit, List.of());
    }

    /** @param spare see {@link NativeLoader#load} */
    static synchronized void load(Path explicit, List<Path> spare) {
        ensureNotRelocated();
        Path file = explicit != null ? explicit : fromProperty();
        if (wrongVersion != null) {
            throw new TollgateNativeException(wrongVersion);
        }
        if (loadedFrom != null) {
            if (file != null && !loadedFrom.equals(name(file))) {
                throw new TollgateNativeException("can't load " + name(file) + ": " + loadedFrom
                        + " is loaded already. Use one file for the whole process");
            }
            return;
        }
        if (file != null) {
            loadFile(file);
            return;
        }
        try {
            loadFromJar();
        } catch (TollgateNativeException failure) {
            if (spare.stream().noneMatch(NativeLibrary::loadsIn)) {
                throw failure;
            }
        }
    }

    private static void ensureNotRelocated() {
        // In two parts, because the tools that relocate a package also replace its name in strings.
        String expected = String.join(".", "io", "tollgate");
        String actual = NativeLibrary.class.getPackageName();
        if (!actual.equals(expected)) {
            throw new TollgateNativeException("the package " + expected + " was relocated (shaded) to " + actual
                    + ", but the native library only works under the original name: exclude " + expected
                    + " from the relocation");
        }
    }

    private static Path fromProperty() {
        String property = System.getProperty(PATH_PROPERTY, "");
        return property.isEmpty() ? null : Path.of(property);
    }

    private static void loadFile(Path file) {
        try {
            if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
                throw new TollgateNativeException("the native library " + name(file) + " is not a file: " + ADVICE);
            }
            String problem = System.getProperty("os.name").equals("Linux")
                    ? ElfFile.problem(file, System.getProperty("os.arch"))
                    : null;
            if (problem != null) {
                throw new TollgateNativeException("the native library " + name(file) + " " + problem + ": " + ADVICE);
            }
        } catch (NoSuchFileException missing) {
            throw new TollgateNativeException(
                    "the native library " + name(file) + " does not exist: correct the path, or " + ADVICE, missing);
        } catch (AccessDeniedException denied) {
            throw new TollgateNativeException(
                    "user " + System.getProperty("user.name") + " cannot read the native library " + name(file)
                            + ": give this user read access to the file and its directories",
                    denied);
        } catch (IOException failure) {
            throw new TollgateNativeException(
                    "can't read the native library " + name(file) + " (" + failure + "): " + ADVICE, failure);
        }
        link(file, name(file), ADVICE);
    }

    private static void loadFromJar() {
        String resource = NativePlatform.currentResource();
        try (InputStream library = open(resource)) {
            if (library == null) {
                throw new TollgateNativeException(
                        "this jar does not support this platform (it has no " + resource + "): " + RELEASE);
            }
            Path directory = Files.createTempDirectory(temporary(), PREFIX);
            deleteAbandoned(directory);
            Path file =
                    directory.resolve(versioned(Path.of(resource).getFileName().toString()));
            try {
                Files.copy(library, file);
                String blocked = resource.endsWith(".dll") ? " may hold no programs" : " is mounted noexec";
                link(
                        file,
                        "jar:" + resource,
                        "if " + temporary() + blocked + ", set another directory with -D" + TMPDIR_PROPERTY
                                + ". Otherwise " + RELEASE);
            } finally {
                delete(file);
                delete(directory);
            }
        } catch (IOException failure) {
            throw new TollgateNativeException(
                    "can't unpack the native library into " + temporary() + " (" + failure
                            + "): make room there, or set another directory with -D" + TMPDIR_PROPERTY,
                    failure);
        }
    }

    /** Makes no folder, because Kafka does not start with a foreign one in its log directory. */
    private static boolean loadsIn(Path directory) {
        String resource = NativePlatform.currentResource();
        try (InputStream library = open(resource)) {
            if (library == null || wrongVersion != null) {
                return false;
            }
            String name = versioned(Path.of(resource).getFileName().toString());
            Path file = Files.createTempFile(directory.toRealPath(), PREFIX, "-" + name);
            try {
                if (!PrivateFile.isPrivate(file)) {
                    return false;
                }
                deleteAbandoned(file);
                try (OutputStream copy = Files.newOutputStream(file)) {
                    library.transferTo(copy);
                }
                link(file, "jar:" + resource, RELEASE);
                return true;
            } finally {
                delete(file);
            }
        } catch (IOException | RuntimeException failure) {
            // The caller reports the failure in the temporary directory, which says what to do.
            return false;
        }
    }

    /** Opens a file of this jar. Returns null if the jar has no such file. */
    private static InputStream open(String resource) throws IOException {
        URL url = NativeLibrary.class.getResource("/" + resource);
        if (url == null) {
            // Some class loaders offer their files only as streams.
            return NativeLibrary.class.getResourceAsStream("/" + resource);
        }
        URLConnection connection = url.openConnection();
        // All class loaders share a cached jar, and closing one of them closes it for the others.
        connection.setUseCaches(false);
        return connection.getInputStream();
    }

    private static Path temporary() {
        String property = System.getProperty(TMPDIR_PROPERTY, "");
        return Path.of(property.isEmpty() ? System.getProperty("java.io.tmpdir") : property);
    }

    // Adds the version to the file's name, because the JVM's crash reports show that name.
    private static String versioned(String file) throws IOException {
        Properties properties = new Properties();
        try (InputStream stream = open("io/tollgate/engine.properties")) {
            if (stream != null) {
                properties.load(stream);
            }
        }
        int dot = file.lastIndexOf('.');
        return file.substring(0, dot) + "-" + properties.getProperty("version", "unknown") + file.substring(dot);
    }

    private static void link(Path file, String from, String advice) {
        int version;
        try {
            System.load(file.toAbsolutePath().toString());
        } catch (IllegalCallerException forbidden) {
            Module module = NativeLibrary.class.getModule();
            throw new TollgateNativeException(
                    "this JVM forbids native libraries: add --enable-native-access="
                            + (module.isNamed() ? module.getName() : "ALL-UNNAMED") + " to its options",
                    forbidden);
        } catch (UnsatisfiedLinkError failure) {
            // Without the file's name, which both the JVM and the system's loader put first.
            String reason = String.valueOf(failure.getMessage()).replace(file.toAbsolutePath() + ": ", "");
            throw new TollgateNativeException(
                    "can't load the native library " + name(file) + " (" + reason + "): " + advice, failure);
        }
        try {
            version = NativeEngine.abiVersion();
        } catch (UnsatisfiedLinkError failure) {
            throw new TollgateNativeException(
                    "the native library " + name(file) + " is not Tollgate's library for Java: " + ADVICE, failure);
        }
        if (version != NativeEngine.ABI_VERSION) {
            wrongVersion = "the native library " + from + " has ABI version " + version + ", but this jar needs "
                    + NativeEngine.ABI_VERSION + ": use both from the same release, and restart the process";
            throw new TollgateNativeException(wrongVersion);
        }
        loadedFrom = from;
    }

    private static String name(Path file) {
        return file.toAbsolutePath().normalize().toString();
    }

    /** Deletes what earlier processes of this user left beside {@code mine}. */
    private static void deleteAbandoned(Path mine) {
        try (DirectoryStream<Path> all = Files.newDirectoryStream(mine.getParent(), PREFIX + "*")) {
            for (Path one : all) {
                deleteIfAbandoned(one, mine);
            }
        } catch (IOException | RuntimeException ignored) {
            // Loading does not depend on it, and the next process tries again.
        }
    }

    private static void deleteIfAbandoned(Path path, Path mine) {
        try {
            long ageMs = Files.getLastModifiedTime(mine).toMillis()
                    - Files.getLastModifiedTime(path).toMillis();
            // Only this user can write into the directory, so these files are the ones that were
            // unpacked.
            if (!Files.isSymbolicLink(path)
                    && Files.getOwner(path, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(mine))
                    && ageMs > ABANDONED_MS) {
                deleteWithFiles(path);
            }
        } catch (IOException inUse) {
            // On Windows, a running process has loaded it. That must not keep the other files.
        }
    }

    private static void deleteWithFiles(Path path) throws IOException {
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(path)) {
                for (Path file : files) {
                    Files.deleteIfExists(file);
                }
            }
        }
        Files.deleteIfExists(path);
    }

    private static void delete(Path path) {
        try {
            Files.deleteIfExists(path);
        } catch (IOException inUse) {
            // A later process deletes it. An exit hook would run while the library is still loaded.
        }
    }
}
