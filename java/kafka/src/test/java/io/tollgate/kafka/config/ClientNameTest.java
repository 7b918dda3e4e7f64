package io.tollgate.kafka.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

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
            """)
    void a_star_stands_for_any_text(String name, String clientId, boolean matches) {
        assertEquals(matches, ClientName.parse(name).matches(clientId));
    }

    @Test
    void a_name_made_of_any_texts_matches_what_a_regular_expression_does() {
        for (int run = 0; run < 20_000; run++) {
            List<String> parts =
                    Stream.generate(() -> text(3)).limit(1 + random.nextInt(3)).toList();
            ClientName name = ClientName.parse(ClientName.of(parts).name());
            assertEquals(parts, name.parts());
            String expression = parts.stream().map(Pattern::quote).collect(Collectors.joining(".*"));
            String clientId = random.nextBoolean() ? text(6) : String.join(text(2), parts);
            assertEquals(clientId.matches(expression), name.matches(clientId), name + " " + clientId);
        }
    }

    private String text(int maxLength) {
        return random.ints(random.nextInt(maxLength + 1), 0, 4)
                .mapToObj(index -> "ab*\\".substring(index, index + 1))
                .collect(Collectors.joining());
    }
}
