import io.tollgate.*;

class Demo {
    public static void main(String[] arguments) {
        var config = TollgateConfig.builder().defaultQuota(2, 1.0).build();
        try (var engine = Tollgate.create(config)) {
            Principal alice = engine.intern("alice", 0);
            for (long nowMs : new long[] {0, 7_200_000}) {
                engine.sweep(nowMs); // drops alice once she is idle
                for (long producerId : new long[] {1, 2, 3, 1}) {
                    long decision = engine.track(alice, producerId, nowMs);
                    System.out.print(Decision.isThrottled(decision) ? "refused " : "passed ");
                }
                System.out.printf("%.0f/h%n", engine.stats(alice, nowMs).ratePerHour());
            }
        }
    }
}
