//! A row's ratio, its spread, and what they say about the target.

use super::rows::Target;

/// The median of all ratios, and the range of the others.
#[derive(Clone, Copy)]
pub struct Ratio {
    pub median: f64,
    pub low: f64,
    pub high: f64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Verdict {
    Met,
    /// The target lies within the spread, so the median may be on its other side in the next run.
    Close,
    Missed,
}

pub fn median(values: &[f64]) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted[sorted.len() / 2]
}

impl Ratio {
    /// Equally many numbers were measured in pairs. Otherwise each is compared with each.
    pub fn of(ours: &[f64], peers: &[f64]) -> Self {
        let ratios: Vec<_> = if ours.len() == peers.len() {
            ours.iter().zip(peers).map(|(ours, peers)| ours / peers).collect()
        } else {
            ours.iter().flat_map(|ours| peers.iter().map(move |peers| ours / peers)).collect()
        };
        let low = ratios.iter().copied().fold(f64::INFINITY, f64::min);
        let high = ratios.iter().copied().fold(0.0, f64::max);
        Self { median: median(&ratios), low, high }
    }

    pub fn verdict(self, target: Target) -> Verdict {
        match (target.is_met_by(self.low), target.is_met_by(self.high)) {
            (true, true) => Verdict::Met,
            (false, false) => Verdict::Missed,
            _ => Verdict::Close,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_spread_on_one_side_of_the_target_gives_a_clear_verdict() {
        // The second process was slow for both contestants.
        let ratio = Ratio::of(&[10.0, 24.0, 14.0], &[10.0, 20.0, 10.0]);
        assert_eq!([ratio.low, ratio.median, ratio.high], [1.0, 1.2, 1.4]);
        let verdicts = |target: fn(f64) -> Target| [0.9, 1.3, 1.5].map(|limit| ratio.verdict(target(limit)));
        assert_eq!(verdicts(Target::AtMost), [Verdict::Missed, Verdict::Close, Verdict::Met]);
        assert_eq!(verdicts(Target::AtLeast), [Verdict::Met, Verdict::Close, Verdict::Missed]);
    }
}
