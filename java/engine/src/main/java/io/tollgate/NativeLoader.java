package io.tollgate;

import java.nio.file.Path;
import java.util.List;

/**
 * Loads the native library ahead of its first use. A program needs this only if its temporary
 * directory may be full, read-only or mounted noexec.
 */
public final class NativeLoader {
    private NativeLoader() {}

    /**
     * Does nothing if the library is loaded already.
     *
     * @param spare directories that are tried in turn if the temporary one fails. Each gets one
     *     file for a moment, and no folder. One is skipped if another user could replace that file
     * @throws TollgateNativeException says what failed in the temporary directory, and what to do
     */
    public static void load(List<Path> spare) {
        NativeLibrary.load(null, List.copyOf(spare));
    }
}
