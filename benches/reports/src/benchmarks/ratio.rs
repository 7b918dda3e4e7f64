//! A row's ratio and its spread.

/// Compares two contestants, each at its best.
///
/// A neighbour on the machine can slow a whole process down, and one contestant more than the
/// other. So a median changes from run to run, but the best numbers come again.
#[derive(Clone, Copy)]
pub struct Ratio {
    pub of_best: f64,
    /// The lowest and the highest ratio of single measurements.
    pub spread: [f64; 2],
}

pub fn least(values: &[f64]) -> f64 {
    values.iter().copied().fold(f64::INFINITY, f64::min)
}

impl Ratio {
    /// Equally many numbers were measured in pairs. Otherwise each is compared with each.
    pub fn of(ours: &[f64], peers: &[f64]) -> Self {
        let ratios: Vec<_> = if ours.len() == peers.len() {
            ours.iter().zip(peers).map(|(ours, peers)| ours / peers).collect()
        } else {
            ours.iter().flat_map(|ours| peers.iter().map(move |peers| ours / peers)).collect()
        };
        let highest = ratios.iter().copied().fold(0.0, f64::max);
        Self { of_best: least(ours) / least(peers), spread: [least(&ratios), highest] }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_processes_widen_the_spread_and_leave_the_ratio() {
        let quiet = Ratio::of(&[12.0, 12.0, 12.0], &[10.0, 10.0, 10.0]);
        let noisy = Ratio::of(&[24.0, 12.0, 18.0], &[12.0, 15.0, 10.0]);
        assert_eq!((quiet.of_best, quiet.spread), (1.2, [1.2, 1.2]));
        assert_eq!((noisy.of_best, noisy.spread), (1.2, [0.8, 2.0]));
    }
}
