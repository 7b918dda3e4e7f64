import io.tollgate.kip936.ProducerIdQuotaManagerCache;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Prints a line for each use: "+ use", or "- use" if the answer is wrong. */
public final class Uses {
    static void use(String what, boolean holds) {
        System.out.println((holds ? "+ " : "- ") + what);
    }

    public static void main(String[] arguments) {
        try (var cache = new ProducerIdQuotaManagerCache(0.001, 3_600_000L, 4)) {
            use("a producer ID is new", !cache.track(new KafkaPrincipal("User", "alice"), 100, 7));
            use("a subclass of KafkaPrincipal is the same user", cache.track(new KafkaPrincipal("User", "alice") {}, 100, 7));
            use("another type is another user", !cache.track(new KafkaPrincipal("Group", "alice"), 100, 7));
        }
    }
}
