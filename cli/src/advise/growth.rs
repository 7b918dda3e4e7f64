//! How the entries of a broker without the agent grow, if new ones keep their pace and old ones
//! expire. All times are milliseconds from now.

use super::inflow::Pace;

pub struct Growth {
    pub entries: u64,
    /// When how many of them expire, in order.
    pub expiring: Vec<(u64, u64)>,
    /// Those of them that stay all the same, because they are in use or have a time in the future.
    pub staying: u64,
    pub pace: Pace,
    pub expiration_ms: u64,
}

impl Growth {
    /// The spans up to the expiration, each with its end and with what is left of today's entries.
    /// No new entry expires within them.
    fn spans(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        let ends = self.expiring.iter().copied().take_while(|(at_ms, _)| *at_ms < self.expiration_ms);
        let mut left = self.entries;
        ends.chain([(self.expiration_ms, 0)]).map(move |(end_ms, expired)| {
            let span = (end_ms, left.max(self.staying));
            left = left.saturating_sub(expired);
            span
        })
    }

    fn added(&self, ms: u64) -> f64 {
        self.pace.per_ms * ms as f64
    }

    /// `None` if the entries grow without end.
    pub fn peak(&self) -> Option<u64> {
        let peak = self.spans().map(|(end_ms, left)| left.saturating_add(self.added(end_ms) as u64)).max();
        peak.filter(|_| self.pace.lasting_per_ms <= 0.0)
    }

    /// When there are first more than so many. `None` if there never are.
    pub fn time_to(&self, entries: u64) -> Option<u64> {
        if self.entries > entries {
            return Some(0);
        }
        for (end_ms, left) in self.spans() {
            let missing = entries.saturating_sub(left) as f64;
            if self.added(end_ms) > missing {
                return Some((missing / self.pace.per_ms).ceil() as u64);
            }
        }
        // From here on, the new entries only replace expired ones, except for those that last.
        let missing = entries.saturating_sub(self.staying) as f64 - self.added(self.expiration_ms);
        let lasting_per_ms = self.pace.lasting_per_ms;
        (lasting_per_ms > 0.0).then(|| self.expiration_ms.saturating_add((missing / lasting_per_ms) as u64))
    }
}
