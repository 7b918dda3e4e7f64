//! The first lines of the report. They answer what an operator came for.

use std::collections::BTreeMap;

use super::{Answer, QUOTA_RISK};
use crate::advise::STATUS;
use crate::advise::forecast::{Forecast, TopTopic};
use crate::advise::quota::Leak;
use crate::advise::times::HOUR_MS;
use crate::budget::{Budget, ONLY_PACKS, Outlook, Step, cleaner_fits, disk_text, switched_off};
use crate::report::Report;
use crate::text::{about, count, heap_size, number, share, thousands, time};

/// Leaks that are named. The others are counted.
const MOST_LEAKS: usize = 3;
const TOO_SHORT: &str = "The log is shorter than an hour, or ends in a surge, so the times below are rough. \
    If you can, run this command again in an hour.";
const GROWING_IDS: &str = "Transactional IDs keep growing. Let their client reuse them. Flink can do that with \
    POOLING, if its sink lists its topics (docs/clients.md).";

fn when(in_ms: u64) -> String {
    if in_ms == 0 { "already".to_owned() } else { format!("in about {}", about(in_ms)) }
}

impl Answer {
    pub(super) fn summary(&self, report: &mut Report) {
        let mut lines = vec![("Leak", self.leaks()), ("Now", self.state())];
        if let Some(agent) = &self.agent {
            lines.push(("Without the agent", self.without_agent(&agent.thresholds.budget)));
            lines.push(("With the agent", self.with_agent(agent)));
            lines.push(("Assumed", self.assumed()));
        } else {
            let hint = "Add the broker's heap, such as --heap 6G, to see when it is full and what the agent would do.";
            lines.push(("Without the agent", format!("{} {hint}", self.peak())));
        }
        if !self.unknown_settings.is_empty() {
            let keys = self.unknown_settings.join(", ");
            lines.push((
                "Unknown",
                format!("a config provider sets {keys}. This report assumes the defaults."),
            ));
        }
        let is_full = self.forecast.heap_full_in_ms == Some(0);
        lines.extend(self.restart.summary(is_full).map(|text| ("A restart", text)));
        lines.extend(self.restart.can_remove().map(|text| ("Can the agent go", text)));
        lines.extend(self.quota().map(|text| ("A quota", text)));
        if self.skipped > 0 {
            let parts = count(self.skipped, "part");
            lines.push((
                "Gaps",
                format!("{parts} of the log could not be read, so there may be more entries."),
            ));
        }
        report.heading(format!("Summary as of {} UTC", time(self.as_of_ms)));
        report.labelled_list(lines.into_iter().map(|(label, text)| (format!("{label}: "), text)).collect());
    }

    /// The report's one verdict.
    fn leaks(&self) -> String {
        let Forecast { is_too_short, has_growing_ids, growing_topic, .. } = &self.forecast;
        let leaks = self.recommendation.as_ref().map_or(&[][..], |recommended| &recommended.leaks);
        let verdict = match growing_topic {
            _ if !leaks.is_empty() => self.proven(leaks),
            Some(TopTopic::Spread) => {
                "likely. New entries keep coming, spread over many topics. Let each client reuse one producer."
                    .to_owned()
            }
            Some(TopTopic::Named(topic)) => format!(
                "likely. New entries keep coming, and {topic} has most new producer IDs. Let each client there \
                 reuse one producer."
            ),
            None if *has_growing_ids => "likely.".to_owned(),
            None if self.recommendation.is_none() => {
                "none found, because the log has no batch with a producer ID.".to_owned()
            }
            None => "none found.".to_owned(),
        };
        let mut sentences = vec![verdict.as_str()];
        sentences.extend(has_growing_ids.then_some(GROWING_IDS));
        sentences.extend(is_too_short.then_some(TOO_SHORT));
        sentences.join(" ")
    }

    fn proven(&self, leaks: &[Leak]) -> String {
        let named = |Leak { topic, most_per_hour, last_ms }: &Leak| {
            let has_stopped = self.as_of_ms - last_ms > HOUR_MS;
            let until = if has_stopped { format!(", the last at {}", time(*last_ms)) } else { String::new() };
            format!("{topic} ({} new producer IDs in its busiest hour{until})", thousands(*most_per_hour))
        };
        let mut topics: Vec<String> = leaks.iter().take(MOST_LEAKS).map(named).collect();
        if leaks.len() > MOST_LEAKS {
            topics.push(format!("and {}", count((leaks.len() - MOST_LEAKS) as u64, "more topic")));
        }
        format!("yes, in {}. Let each client there reuse one producer.", topics.join(", "))
    }

    fn state(&self) -> String {
        match self.forecast.new_transactional_id_bytes_per_hour {
            0 => self.state_of_entries(),
            bytes => format!(
                "{} New transactional IDs are assumed to add {} per hour.",
                self.state_of_entries(),
                heap_size(bytes as f64)
            ),
        }
    }

    fn state_of_entries(&self) -> String {
        let entries = self.total.entries;
        let mut of_topics: BTreeMap<&str, u64> = BTreeMap::new();
        for partition in &self.partitions {
            *of_topics.entry(&partition.topic).or_default() += partition.measured.entries;
        }
        let topics = of_topics.values().filter(|own| **own > 0).count();
        let fullest = of_topics.into_iter().max_by_key(|(_, own)| *own).filter(|_| entries > 0);
        let Some((topic, own)) = fullest else { return "the broker keeps no producer IDs.".to_owned() };
        let place = match TopTopic::of(topic, own, entries) {
            TopTopic::Named(topic) => format!("{topic} has {} of them", share(own, entries)),
            TopTopic::Spread => format!("They are spread over {topics} topics"),
        };
        let Forecast { new_entries_per_hour, measured_ms, .. } = self.forecast;
        format!(
            "{} in {} {}: {} unpacked. {place}. The next lines assume {} new entries per hour, as in the last {}.",
            count(self.total.counts.alive, "producer ID"),
            thousands(entries),
            if entries == 1 { "entry" } else { "entries" },
            heap_size(self.total.heap_bytes),
            thousands(new_entries_per_hour),
            about(measured_ms)
        )
    }

    fn peak(&self) -> String {
        let ids = match self.forecast.peak_transactional_id_bytes {
            0 => String::new(),
            bytes => format!(", and the transactional IDs up to {}", heap_size(bytes as f64)),
        };
        match self.forecast.peak_entry_bytes {
            Some(bytes) => format!("the entries take up to {}{ids}.", heap_size(bytes)),
            None => "the entries grow without end, because their timestamps are in the future.".to_owned(),
        }
    }

    fn without_agent(&self, budget: &Budget) -> String {
        let (heap, cleaner_bytes) = (budget.broker_heap_bytes, budget.settings.cleaner_bytes);
        let text = match self.forecast.heap_full_in_ms {
            Some(in_ms) => format!("the heap of {} would be full {}.", heap_size(heap as f64), when(in_ms)),
            None if self.forecast.log_peak_fills_heap == Some(true) => format!(
                "the past peak, {} at {} UTC, would fill the heap of {}. That happens again if the load returns.",
                heap_size(self.forecast.log_peak.heap_bytes as f64),
                time(self.forecast.log_peak.at_ms),
                heap_size(heap as f64)
            ),
            None => format!("{} That does not fill the heap of {}.", self.peak(), heap_size(heap as f64)),
        };
        if cleaner_fits(heap, cleaner_bytes) {
            text
        } else {
            text + " That leaves out the log cleaner's buffer."
        }
    }

    fn with_agent(&self, agent: &Outlook) -> String {
        if let Some(setting) = &agent.thresholds.switched_off_by {
            return format!("the same. {}", switched_off(setting));
        }
        let forecast = &self.forecast;
        let mut sentences = vec![match forecast.packs_in_ms {
            Some(in_ms) => format!("it would pack entries {}, which loses nothing.", when(in_ms)),
            None if agent.verdict.packs == Some(true) => {
                "it would pack entries at the past peak, which loses nothing.".to_owned()
            }
            None => "the entries stay within its budget, so it would pack none.".to_owned(),
        }];
        sentences.extend(
            forecast.moves_to_disk_in_ms.map(|ms| format!("It would move entries to disk {}.", when(ms))),
        );
        match agent.verdict.disk_bytes {
            Some(0) => {}
            Some(bytes) => sentences.push(disk_text(bytes)),
            None => {
                sentences.push("The entries need more and more disk, because some never expire.".to_owned());
            }
        }
        if agent.thresholds.only_packs {
            sentences.push(ONLY_PACKS.to_owned());
        }
        for (in_ms, what) in [
            (forecast.refuses_entries_in_ms, "new producers from the heaviest clients"),
            (forecast.refuses_transactional_ids_in_ms, "new transactional IDs"),
        ] {
            sentences.extend(in_ms.map(|in_ms| format!("It would refuse {what} {}.", when(in_ms))));
        }
        if agent.verdict.step == Some(Step::None) {
            sentences.push("It would refuse nobody.".to_owned());
        } else if forecast.refuses_in_ms.is_none() {
            sentences.push("At the past peak, it would refuse the heaviest clients.".to_owned());
        }
        sentences.join(" ")
    }

    fn assumed(&self) -> String {
        let failover = if self.forecast.peak_transactional_id_bytes > 0 {
            ", and a coordinator failover in which this broker loads all its replicas of __transaction_state. \
             The log does not show racks"
        } else {
            ""
        };
        format!("a typical size for each entry{failover}. To see what a running agent does, use: {STATUS}")
    }

    fn quota(&self) -> Option<String> {
        let recommended = self.recommendation.as_ref()?;
        let may_be_in_danger = match self.agent {
            Some(_) => !self.forecast.is_heap_safe(),
            None => self.forecast.suspects_leak(),
        };
        if recommended.leaks.is_empty() && may_be_in_danger {
            return Some(
                "none offered, because the log does not show which producers are safe to throttle."
                    .to_owned(),
            );
        }
        if !recommended.is_needed {
            return Some("not needed.".to_owned());
        }
        if self.agent.is_none() {
            return Some("only if the heap is in danger. Add --heap to see that.".to_owned());
        }
        let impact = self.candidates.iter().find(|it| it.rate_per_hour == recommended.producer_ids_rate)?;
        Some(format!(
            "optional. The end of this report has one of {} new IDs per hour. It would have throttled {:.1} % of \
             the new producers. {QUOTA_RISK}",
            number(impact.rate_per_hour),
            100.0 * impact.throttled_share
        ))
    }
}
