package io.tollgate.measure;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * All measurements of one {@link CostShape}, turn by turn: the slices of a stock broker, of a
 * second one and of the guarded one.
 */
final class CostRow {
    private final CostShape shape;
    private final List<CostSide.Slice> stock = new ArrayList<>();
    private final List<CostSide.Slice> secondStock = new ArrayList<>();
    private final List<CostSide.Slice> guarded = new ArrayList<>();

    CostRow(CostShape shape) {
        this.shape = shape;
    }

    void add(CostSide.Slice stock, CostSide.Slice secondStock, CostSide.Slice guarded) {
        this.stock.add(stock);
        this.secondStock.add(secondStock);
        this.guarded.add(guarded);
    }

    int turns() {
        return stock.size();
    }

    /** Records per second. For a paced shape, the 99th percentile of the latency in ms. */
    ToDoubleFunction<CostSide.Slice> measure() {
        return shape.isPaced() ? CostSide.Slice::p99Ms : CostSide.Slice::perSecond;
    }

    Ratio guarded(ToDoubleFunction<CostSide.Slice> measure) {
        return ratio(guarded, measure);
    }

    Ratio secondStock(ToDoubleFunction<CostSide.Slice> measure) {
        return ratio(secondStock, measure);
    }

    private Ratio ratio(List<CostSide.Slice> side, ToDoubleFunction<CostSide.Slice> measure) {
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < side.size(); i++) {
            ratios.add(measure.applyAsDouble(side.get(i)) / measure.applyAsDouble(stock.get(i)));
        }
        return Ratio.of(ratios);
    }

    /**
     * Whether the whole interval is worse. On a busy machine, the median alone may be off by more.
     */
    boolean isWorseThan(double share) {
        Ratio ratio = guarded(measure());
        return shape.isPaced() ? ratio.low() > 1 + share : ratio.high() < 1 - share;
    }

    String line() {
        if (turns() < 10) {
            return shape.name() + ": " + turns() + " turns so far";
        }
        Ratio guarded = guarded(measure());
        Ratio secondStock = secondStock(measure());
        Ratio cpu = guarded(CostSide.Slice::brokerMicros);
        return String.format(
                Locale.ROOT,
                "%s, %d turns: %s %.3f (%.3f to %.3f) of stock, a second stock broker %.3f (%.3f to %.3f);"
                        + " broker's CPU per record %.3f (%.3f to %.3f)",
                shape.name(),
                turns(),
                shape.isPaced() ? "p99" : "throughput",
                guarded.median(),
                guarded.low(),
                guarded.high(),
                secondStock.median(),
                secondStock.low(),
                secondStock.high(),
                cpu.median(),
                cpu.low(),
                cpu.high());
    }
}
