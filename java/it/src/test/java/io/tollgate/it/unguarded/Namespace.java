package io.tollgate.it.unguarded;

import io.tollgate.it.Tools;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Launchers for a broker that has mounts of its own or fewer rights. The mounts are in a namespace
 * of the broker's process. Nobody else sees them, and they disappear when the process ends.
 */
public final class Namespace {
    private static final String MOUNT = "mount -t tmpfs -o \"$1\" tmpfs \"$2\" && shift 2 && exec \"$@\"";
    /** The working directory still shows the files that the mount hides. */
    private static final String COPY = """
            (cd "$2" && mount -t tmpfs tmpfs "$2" && cp -a . "$2") &&
            mount -o remount,size=$(($(df -B1 --output=used "$2" | tail -n 1) + $1)) "$2" &&
            shift 2 && exec "$@"
            """;

    private Namespace() {}

    /**
     * Mounts an empty tmpfs for the broker. The test {@linkplain Tools#require requires} a machine
     * that allows that.
     *
     * @param options as mount takes them
     * @param directory the mount point, which must exist
     */
    static String[] withTmpfs(String options, Path directory) throws Exception {
        return mounting(MOUNT, options, directory);
    }

    /** The same with a copy of the directory's files, and so much room beside them. */
    public static String[] withCopyOf(Path directory, long freeBytes) throws Exception {
        return mounting(COPY, "" + freeBytes, directory.toAbsolutePath());
    }

    private static String[] mounting(String script, String argument, Path directory) throws Exception {
        for (String unshare : List.of("-rm", "-m")) {
            List<String> command =
                    List.of("unshare", unshare, "/bin/sh", "-c", script, "mounting", argument, directory.toString());
            if (works(command)) {
                return command.toArray(String[]::new);
            }
        }
        Tools.require(false, "neither unshare -rm nor unshare -m can mount a tmpfs here");
        throw new AssertionError();
    }

    /**
     * Lets file permissions apply to the broker, even if the tests run as root. The test
     * {@linkplain Tools#require requires} that to be possible.
     */
    static String[] withoutRights() throws Exception {
        if (!isRoot()) {
            return new String[0];
        }
        List<String> command = List.of("setpriv", "--bounding-set=-dac_override,-dac_read_search");
        Tools.require(
                works(command),
                "the tests run as root, and setpriv can't drop the rights that override file permissions");
        return command.toArray(String[]::new);
    }

    static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    private static boolean works(List<String> launcher) throws InterruptedException {
        List<String> command = new ArrayList<>(launcher);
        command.add("true");
        try {
            return new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException missing) {
            return false;
        }
    }
}
