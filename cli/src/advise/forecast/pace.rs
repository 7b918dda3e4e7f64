//! How fast an amount grows. This is the rule of the agent's class `Trend`, and both are tested
//! with tests/vectors/pace.csv.

pub const SAMPLE_S: i64 = 30;
pub const DAY_S: i64 = 86_400;
/// Kafka removes expired state in batches. So small a part of the amount may be one batch.
const NOISE_DIVISOR: i64 = 16;

#[derive(Clone, Copy)]
pub struct Pace {
    pub per_s: f64,
    /// The end of the log that it was measured in.
    pub span_s: i64,
    /// Otherwise it is only an average.
    pub is_steady: bool,
}

impl Pace {
    /// The pace of the last day, or that of a newer leak if it is faster. `ago` gives the amount so
    /// many seconds ago.
    pub fn of(ago: impl Fn(i64) -> i64) -> Self {
        let day: Vec<i64> = (0..=DAY_S / SAMPLE_S).map(|age| ago(age * SAMPLE_S)).collect();
        let now = day[0];
        let daily = (now - ago(DAY_S)).max(0) as f64 / DAY_S as f64;
        // The latest half of the rise came in two spans. The slower counts, so a burst has no pace.
        let rise = now - day.iter().min().unwrap_or(&now);
        let span = (day.iter().take_while(|amount| **amount > now - rise / 2).count() / 2).max(2);
        let slower = (now - day[span]).min(day[span] - day[2 * span]);
        let span_s = span as i64 * SAMPLE_S;
        let recent = if rise > now / NOISE_DIVISOR { slower as f64 / span_s as f64 } else { 0.0 };
        let span_s = if recent > daily { 2 * span_s } else { DAY_S };
        Self { per_s: recent.max(daily), span_s, is_steady: recent > daily / 2.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vectors;

    #[test]
    fn the_pace_is_that_of_the_agent() {
        let rows = vectors::rows(include_str!("../../../../tests/vectors/pace.csv"));
        assert!(rows.len() >= 10);
        let number = |text: &str| text.parse::<i64>().unwrap();
        for [name, first, series, per_hour] in rows {
            let mut samples = vec![number(first)];
            for (count, change) in series.split(' ').map(|word| word.split_once('*').unwrap()) {
                let last = samples[samples.len() - 1];
                samples.extend((1..=number(count)).map(|n| last + n * number(change)));
            }
            let pace = Pace::of(|age_s| samples[(samples.len() - 1).saturating_sub(age_s as usize / 30)]);
            assert_eq!((pace.per_s * 3_600.0).round() as i64, number(per_hour), "{name}");
        }
    }
}
