package io.tollgate.kafka.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientNameTest {
    private final Random random = new Random(150);

    @ParameterizedTest
    @CsvSource(delimiter = ' ', textBlock = """
            checkout checkout true
            checkout checkout-1 false
            checkout-* checkout-7d9f8-x2x7z true
            checkout-* checkout false
            checkout-* my-checkout-1 false
            ab*ba aba false
            a\\b a\\b true
            b\\* billing false
            b\\* b* true
            producer-{number} producer-4711 true
            producer-{number} producer-sink-0-1 false
            producer-{number} producer- false
            checkout-{pod} checkout-7d9f8b6c5-x2x7z true
            checkout-{pod} checkout-worker-7d9f8b6c5-x2x7z false
            checkout-{suffix} checkout-admin false
            ip-{ip}.internal ip-10-0-3-17.internal true
            *-{hex} a-b-0123456789ab true
            {uuid}-* 123e4567-e89b-12d3-a456-426614174000-1 true
            a\\{number} a{number} true
            a\\{number} a1 false
            a{other} a{other} true
            """)
    void a_star_stands_for_any_text_and_a_wildcard_for_its_kind(String name, String clientId, boolean matches) {
        assertEquals(matches, ClientName.parse(name).matches(clientId));
    }

    @Test
    void a_name_made_of_any_texts_matches_what_a_regular_expression_does() {
        for (int run = 0; run < 20_000; run++) {
            List<String> texts = Stream.generate(() -> "-" + text(3))
                    .limit(1 + random.nextInt(3))
                    .toList();
            ClientName name = ClientName.of(texts, Collections.nCopies(texts.size() - 1, Wildcard.NUMBER));
            assertEquals(String.join("", texts), name.plainText());
            assertMatchesAs(name, texts, "\\d+", String.join(random.nextBoolean() ? "42" : text(2), texts));
        }
    }

    @Test
    void so_does_a_name_with_stars() {
        for (int run = 0; run < 20_000; run++) {
            List<String> texts =
                    Stream.generate(() -> text(3)).limit(2 + random.nextInt(3)).toList();
            String name =
                    texts.stream().map(text -> text.replaceAll(".", "\\\\$0")).collect(Collectors.joining("*"));
            assertMatchesAs(ClientName.parse(name), texts, ".*", String.join(text(2), texts));
        }
    }

    @Test
    void no_id_makes_a_name_slow() {
        ClientName name = ClientName.parse("*1*{number}*1*{hex}*1*1*{number}x");
        assertTimeoutPreemptively(Duration.ofSeconds(20), () -> assertFalse(name.matches("1".repeat(32_000))));
    }

    private void assertMatchesAs(ClientName name, List<String> texts, String between, String likely) {
        String expression = texts.stream().map(Pattern::quote).collect(Collectors.joining(between));
        String clientId = random.nextBoolean() ? text(6) : likely;
        assertEquals(clientId.matches(expression), name.matches(clientId), name.name() + " " + clientId);
    }

    private String text(int maxLength) {
        List<String> pieces = List.of("a", "b", "*", "\\", "{", "{number}");
        return random.ints(random.nextInt(maxLength + 1), 0, pieces.size())
                .mapToObj(pieces::get)
                .collect(Collectors.joining());
    }
}
