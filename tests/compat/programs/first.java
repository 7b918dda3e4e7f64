import io.tollgate.*;

class Demo {
    public static void main(String[] arguments) {
        try (var seen = LayeredBloomFilter.create(1_000_000, java.time.Duration.ofHours(1), 0.001);
                var series = KeyLimiter.builder().keyLimit(1).build()) {
            if (seen.insert("order-17")) System.out.println("new");
            if (series.check("acme", "cpu").isAllowed()) System.out.println("allowed");
        }
    }
}
