//! Kinds of applications, and the batches that they write in a day.

use super::batch::Batch;
use super::broker::{CONTROL, LogDir, TRANSACTIONAL, batch};

pub const START_MS: i64 = 1_700_000_000_000;
pub const HOUR_S: i64 = 3_600;
pub const DAY_S: i64 = 24 * HOUR_S;

#[derive(Clone, Copy, Debug)]
pub enum Application {
    /// Makes a producer for each message, for two hours.
    Leak { from_s: i64, per_hour: i64 },
    /// Starts its producers within ten seconds, and ends.
    Job { producers: i64, every_s: i64, runs_s: i64 },
    /// Runs since before the log. A deployment replaces one producer after the other.
    Service { producers: i64, deployed_s: i64, apart_s: i64 },
    /// Has a new transactional ID for each subtask and checkpoint, for four hours.
    Flink { subtasks: i64, checkpoint_s: i64 },
    /// Restarts its tasks now and then. Its records keep the times that they had at their source.
    Mirror { tasks: i64, every_s: i64, lag_s: i64 },
}

/// One producer. Times are seconds since `START_MS`.
pub struct Life {
    pub from_s: i64,
    pub to_s: i64,
}

impl Application {
    pub fn is_leak(self) -> bool {
        matches!(self, Self::Leak { .. })
    }

    /// A producer that began before the log has a negative `from_s`.
    pub fn lives(self) -> Vec<Life> {
        let life = |from_s, length_s: i64| Life { from_s, to_s: DAY_S.min(from_s + length_s) };
        let waves = |until_s: i64, every_s: i64, producers: i64, length_s: i64| {
            let wave = move |at_s| (0..producers).map(move |n| life(at_s + n % 10, length_s));
            (0..until_s - 10).step_by(every_s as usize).flat_map(wave).collect()
        };
        match self {
            Self::Leak { from_s, per_hour } => {
                (0..2 * per_hour).map(|n| life(from_s + n * HOUR_S / per_hour, 0)).collect()
            }
            Self::Job { producers, every_s, runs_s } => waves(DAY_S, every_s, producers, runs_s),
            Self::Flink { subtasks, checkpoint_s } => waves(4 * HOUR_S, checkpoint_s, subtasks, checkpoint_s),
            Self::Mirror { tasks, every_s, .. } => waves(DAY_S, every_s, tasks, every_s - 1),
            Self::Service { producers, deployed_s, apart_s } => (0..producers)
                .map(|n| DAY_S.min(deployed_s + n * apart_s))
                .flat_map(|at_s| [Life { from_s: -DAY_S, to_s: at_s }, life(at_s, DAY_S)])
                .filter(|life| life.from_s < DAY_S)
                .collect(),
        }
    }

    /// Each producer writes when it begins, every four hours, and when it ends.
    fn batches(self, id: i64, Life { from_s, to_s }: Life) -> Vec<Batch> {
        let lag_s = if let Self::Mirror { lag_s, .. } = self { lag_s } else { 0 };
        let at = |sequence, at_s| batch(id, sequence, START_MS + 1_000 * (at_s - lag_s));
        if let Self::Flink { .. } = self {
            let marker = Batch { attributes: TRANSACTIONAL | CONTROL, ..at(-1, to_s) };
            return vec![Batch { attributes: TRANSACTIONAL, ..at(0, from_s) }, marker];
        }
        let times_s = (from_s..to_s).step_by(4 * HOUR_S as usize).chain([to_s]);
        times_s.zip(0..).filter(|(at_s, _)| *at_s >= 0).map(|(at_s, sequence)| at(sequence, at_s)).collect()
    }

    /// Writes the topic `app{number}`.
    pub fn write(self, log: &LogDir, number: i64) {
        let lives = (number * 1_000_000..).zip(self.lives());
        let mut batches: Vec<Batch> = lives.flat_map(|(id, life)| self.batches(id, life)).collect();
        batches.sort_by_key(|batch| batch.time_ms);
        log.segment(&format!("app{number}-0"), 0, &batches);
    }
}
