package io.tollgate.measure;

import java.util.List;

/**
 * The median of ratios that were measured in pairs, with its 95 % confidence interval. The bounds
 * are two ranks of the binomial distribution, so they hold for any distribution of the ratios.
 */
record Ratio(double low, double median, double high) {
    /**
     * @throws IllegalArgumentException with fewer than ten ratios, whose interval would say nothing
     */
    static Ratio of(List<Double> ratios) {
        int count = ratios.size();
        if (count < 10) {
            throw new IllegalArgumentException("ratios: " + count + ", must be 10 or more");
        }
        List<Double> sorted = ratios.stream().sorted().toList();
        int out = (int) Math.floor((count - 1.96 * Math.sqrt(count)) / 2);
        return new Ratio(
                sorted.get(Math.max(0, out - 1)), median(sorted), sorted.get(Math.min(count - 1, count - out)));
    }

    /** @param values sorted, at least one */
    private static double median(List<Double> values) {
        int middle = values.size() / 2;
        return values.size() % 2 == 1 ? values.get(middle) : (values.get(middle - 1) + values.get(middle)) / 2;
    }
}
