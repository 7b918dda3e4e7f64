package io.tollgate.kafka.clients;

import io.tollgate.kafka.config.ClientName;
import io.tollgate.kafka.config.Wildcard;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Finds the narrowest name of a quota that matches the IDs of one application's producers. */
final class LeakName {
    /**
     * A number or a suffix stays plain text if this share of the producers has the same one. The
     * others may be of another application, such as {@code sync-eu2} beside {@code sync-eu1}.
     */
    static final double MOST = 0.8;

    private LeakName() {}

    /** @param origins at least one. A name that matches most of them may miss the others */
    static ClientName of(List<Origin> origins) {
        List<String> ids = origins.stream().map(Origin::id).toList();
        List<String> texts = Phrases.commonest(ids, ClientIds::textsOf);
        List<List<String>> parts = ids.stream()
                .filter(id -> ClientIds.textsOf(id).equals(texts))
                .map(ClientIds::partsOf)
                .toList();
        List<String> plain = new ArrayList<>(List.of(texts.get(0)));
        List<Wildcard> wildcards = new ArrayList<>();
        for (int i = 0; i < texts.size() - 1; i++) {
            int index = i;
            List<String> values = parts.stream().map(all -> all.get(index)).toList();
            Wildcard kind = kindOf(values);
            String usual = Phrases.commonest(values, Function.identity());
            if (hasVaried(values, usual, kind)) {
                wildcards.add(kind);
                plain.add(texts.get(i + 1));
                parts = parts.stream()
                        .filter(all -> kind.matches(all.get(index)))
                        .toList();
            } else {
                plain.set(plain.size() - 1, plain.get(plain.size() - 1) + usual + texts.get(i + 1));
                parts = parts.stream()
                        .filter(all -> all.get(index).equals(usual))
                        .toList();
            }
        }
        return ClientName.of(plain, wildcards);
    }

    /** Returns the first of the kinds that match most values. */
    private static Wildcard kindOf(List<String> values) {
        return Stream.of(Wildcard.values())
                .min(Comparator.comparingLong(
                        kind -> -values.stream().filter(kind::matches).count()))
                .orElseThrow();
    }

    /** Nobody chooses a hash or a UUID to tell two applications apart, so any second one counts. */
    private static boolean hasVaried(List<String> values, String usual, Wildcard kind) {
        long same = values.stream().filter(usual::equals).count();
        boolean mayBeChosen = kind == Wildcard.NUMBER || kind == Wildcard.SUFFIX;
        return same < (mayBeChosen ? MOST : 1) * values.size();
    }
}
