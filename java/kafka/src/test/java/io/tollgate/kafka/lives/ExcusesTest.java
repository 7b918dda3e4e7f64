package io.tollgate.kafka.lives;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ExcusesTest {
    private final Excuses excuses = new Excuses();

    @Test
    void the_usual_rates_pass_in_a_run_of_any_length() {
        SplittableRandom random = new SplittableRandom(1);
        for (int life = 0; life < 5_000; life++) {
            for (Excuse excuse : Excuse.values()) {
                excuses.useIf(random.nextInt(100) < excuse.usualPercent, excuse);
            }
            excuses.endLife();
            assertEquals(List.of(), excuses.tooCommon(), "after life " + life);
        }
    }

    @Test
    void a_rare_excuse_fails_forty_lives_if_each_fifth_needs_it() {
        for (int life = 0; life < 40; life++) {
            excuses.useIf(life % 5 == 0, Excuse.NEITHER_STARTS);
            excuses.endLife();
        }
        assertEquals(List.of(Excuse.NEITHER_STARTS), excuses.tooCommon());
    }

    @Test
    void a_common_excuse_fails_the_fixed_lives_if_a_few_more_need_it() {
        excuses.expectFixedSeeds();
        for (int life = 0; life < 40; life++) {
            excuses.useIf(life < 28, Excuse.EXPIRED);
            excuses.useIf(life < 15, Excuse.FULL_DISK);
            excuses.endLife();
        }
        assertEquals(List.of(Excuse.EXPIRED, Excuse.FULL_DISK), excuses.tooCommon());
    }

    @Test
    void no_excuse_may_become_the_rule() {
        for (int life = 0; life < 300; life++) {
            List.of(Excuse.values()).forEach(excuses::use);
            excuses.endLife();
        }
        assertEquals(List.of(Excuse.values()), excuses.tooCommon());
    }
}
