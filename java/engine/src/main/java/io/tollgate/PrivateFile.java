package io.tollgate;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tells whether another user could replace a file between its writing and its loading. Not API. */
final class PrivateFile {
    private static final int ROOT = 0;
    private static final int WRITABLE_BY_OTHERS = 0022;
    /** In such a directory, only a file's owner may rename or delete it. */
    private static final int STICKY = 01000;

    private PrivateFile() {}

    /** @param file one that this process has just created, by a path without links */
    static boolean isPrivate(Path file) throws IOException {
        int user = number(file, "uid");
        for (Path path = file; path != null; path = path.getParent()) {
            int owner = number(path, "uid");
            int mode = number(path, "mode");
            boolean isShared = (mode & WRITABLE_BY_OTHERS) != 0 && (mode & STICKY) == 0;
            if (isShared || owner != user && owner != ROOT) {
                return false;
            }
        }
        return true;
    }

    private static int number(Path path, String attribute) throws IOException {
        return (Integer) Files.getAttribute(path, "unix:" + attribute);
    }
}
