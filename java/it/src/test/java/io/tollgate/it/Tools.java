package io.tollgate.it;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Ends a test that cannot run on this machine. */
public final class Tools {
    private Tools() {}

    /**
     * Skips the test unless it has what it needs. It fails the test instead if the environment has
     * {@code REQUIRE_TOOLS=1}, as in CI.
     */
    public static void require(boolean isThere, String whatIsMissing) {
        assertTrue(isThere || !"1".equals(System.getenv("REQUIRE_TOOLS")), whatIsMissing);
        assumeTrue(isThere, whatIsMissing);
    }
}
