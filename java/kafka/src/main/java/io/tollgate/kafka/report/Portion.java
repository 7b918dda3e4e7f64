package io.tollgate.kafka.report;

/** A part of a whole, of which only bounds may be known. It decides who may be named as a cause. */
public record Portion(long atLeast, long atMost, long all) {
    public static Portion exact(long part, long all) {
        return new Portion(part, part, all);
    }

    /** Nobody with less than a tenth is named. */
    public boolean isLarge() {
        return atLeast * 10 >= all;
    }

    /** Those who are named must have a quarter together. Otherwise the cause lies elsewhere. */
    public boolean explainsEnough() {
        return atLeast * 4 >= all;
    }

    @Override
    public String toString() {
        long percent = Math.round(100.0 * atLeast / all);
        boolean isCertain = percent == Math.round(100.0 * atMost / all);
        return isCertain ? percent + " %" : "at least " + 100 * atLeast / all + " %";
    }
}
