package io.tollgate.kafka.hooks;

/** The table of features is one for the JVM, and the tests share a JVM. */
final class Features {
    private Features() {}

    static void assumeApplied(Feature feature) {
        feature.hooks().forEach(feature::recordApplied);
    }
}
