import io.tollgate.kip936.ProducerIdQuotaManagerCache;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

class Demo {
    public static void main(String[] arguments) {
        var alice = new KafkaPrincipal("User", "alice");
        try (var cache = new ProducerIdQuotaManagerCache(0.001, 3_600_000, 4)) { // false positives, window, layers
            if (!cache.track(alice, 100, 7)) System.out.println("new"); // the KIP's rate, producer ID
            if (cache.track(alice, 100, 7)) System.out.println("known");
        }
    }
}
