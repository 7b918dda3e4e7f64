//! The answer as a report for people.

use std::collections::BTreeMap;

use super::{Answer, Found, Measured, PartitionRow, PrincipalRow, QUOTA_RISK, Read};
use crate::advise::quota::Recommendation;
use crate::advise::times::HOUR_MS;
use crate::report::{Report, Table};
use crate::text::{bytes, count, duration, heap_size, number, share, thousands, time};

/// Rows of a table.
const ROWS: usize = 10;

impl Answer {
    pub fn report(&self) -> Report {
        let mut report = Report::new("The producer IDs of a broker");
        report.page_chart(self.state_chart.clone());
        self.summary(&mut report);
        self.what_was_read(&mut report);
        self.totals(&mut report);
        self.tables(&mut report);
        if let Some(agent) = &self.agent {
            agent.thresholds.report(&mut report, None);
        }
        self.restart.report(&mut report);
        match &self.recommendation {
            Some(recommended) => self.recommended(&mut report, recommended),
            None => report.heading("No recommendation: the log has no producer IDs."),
        }
        self.found(&mut report);
        report
    }

    fn what_was_read(&self, report: &mut Report) {
        report.heading("The log");
        let Read { segments, snapshots, bytes: read, seconds, .. } = &self.read;
        report.paragraph(format!(
            "Read {} and {} of {}: {} in {}",
            count(*segments, "segment"),
            count(*snapshots, "producer snapshot"),
            count(self.partitions.len() as u64, "partition"),
            bytes(*read as f64),
            duration((seconds * 1e3) as u64),
        ));
        if let (Some(from), Some(to)) = (self.from_ms, self.to_ms) {
            let length = duration(to.abs_diff(from));
            report.paragraph(format!("Batches from {} to {} UTC ({length})", time(from), time(to)));
            if let Some(oldest) = self.total.batches.first_ms.filter(|oldest| from - oldest > HOUR_MS) {
                report.paragraph(format!(
                    "Most topics have no older producers. Older batches, back to {}, are counted all the same.",
                    time(oldest)
                ));
            }
        }
        if self.total.batches.batches_without_time > 0 {
            report.paragraph(format!(
                "{} of {} batches have no timestamp, or a wrong one. Their times are estimated.",
                thousands(self.total.batches.batches_without_time),
                thousands(self.total.batches.batches)
            ));
        }
        let warnings = self.odd_times.warnings();
        if !warnings.is_empty() {
            report.heading("Odd timestamps of producers");
            report.list(warnings);
        }
    }

    fn totals(&self, report: &mut Report) {
        let Measured { batches, counts, entries, heap_bytes } = &self.total;
        let of_ids = |n: u64| format!("{} ({})", thousands(n), share(n, counts.producer_ids));
        let per_hour = &counts.new_per_hour;
        let returns = match &counts.returns {
            returns if returns.count == 0 => "never".to_owned(),
            returns => format!(
                "{} times (median pause {}, longest {})",
                thousands(returns.count),
                duration(u64::from(returns.median_s) * 1_000),
                duration(u64::from(returns.most_s) * 1_000)
            ),
        };
        report.heading("Producer IDs");
        report.table(Table::facts([
            (
                "in the log",
                format!("{} in {} batches", thousands(counts.producer_ids), thousands(batches.batches)),
            ),
            ("new", of_ids(counts.new)),
            ("older than the log", of_ids(counts.older_than_log)),
            ("transactional", of_ids(counts.transactional)),
            ("used for a single batch", of_ids(counts.seen_once)),
            (
                "gone within a minute",
                format!(
                    "{} ({} of those old enough to tell)",
                    thousands(counts.short_lived),
                    counts.short_lived_share()
                ),
            ),
            (
                "new per hour",
                format!("median {}, busiest hour {}", thousands(per_hour.median), thousands(per_hour.most)),
            ),
            ("came back after a pause", returns),
            (
                "kept by the broker",
                format!(
                    "{} in {} entries: {} of heap",
                    thousands(counts.alive),
                    thousands(*entries),
                    heap_size(*heap_bytes)
                ),
            ),
        ]));
        if self.read.packed_files > 0 {
            let effect = if self.is_budget_off { "" } else { ", so the broker needs less with the agent" };
            report.paragraph(format!(
                "The agent has packed producers in {}. They count as kept. Each heap in this report is that of \
                 unpacked entries{effect}.",
                count(self.read.packed_files, "partition")
            ));
        }
        for chart in &self.charts {
            report.chart(chart.clone());
        }
    }

    fn tables(&self, report: &mut Report) {
        report.heading("Users or topics with the most new producer IDs");
        let mut table =
            Table::new(1, &["", "new", "median hour", "busiest hour", "gone within a minute", "kept"]);
        for PrincipalRow { name, has_leak, counts } in self.principals.iter().take(ROWS) {
            let mark = if *has_leak { " !" } else { "" };
            table.row([
                format!("{name}{mark}"),
                thousands(counts.new),
                thousands(counts.new_per_hour.median),
                thousands(counts.new_per_hour.most),
                counts.short_lived_share(),
                thousands(counts.alive),
            ]);
        }
        report.table(table);
        if self.principals.iter().take(ROWS).any(|row| row.has_leak) {
            report.paragraph("! marks those whose clients create producers and soon throw them away.");
        }
        report.heading("Partitions that keep the most producer IDs");
        let mut table = Table::new(1, &["", "kept", "heap", "new", "busiest hour", "transactional"]);
        for PartitionRow { topic, number, measured } in self.partitions.iter().take(ROWS) {
            table.row([
                format!("{topic}-{number}"),
                thousands(measured.entries),
                heap_size(measured.heap_bytes),
                thousands(measured.counts.new),
                thousands(measured.counts.new_per_hour.most),
                thousands(measured.counts.transactional),
            ]);
        }
        report.table(table);
        if self.principals.len().max(self.partitions.len()) > ROWS {
            report.paragraph("Use --json to see all rows.");
        }
    }

    fn recommended(&self, report: &mut Report, recommended: &Recommendation) {
        let rate = number(recommended.producer_ids_rate);
        report.heading(format!("Optional quota: {rate} new producer IDs per hour for each user"));
        report.list(recommended.reasons.clone());
        let purpose = if recommended.is_needed { "To set it" } else { "To set it as a precaution" };
        report.paragraph(format!(
            "{QUOTA_RISK} {purpose}, install the agent (docs/install.md), and add this to server.properties:"
        ));
        report.code(recommended.properties());
        self.throttled(report);
    }

    fn throttled(&self, report: &mut Report) {
        report.heading("What it would have throttled");
        let has_pool = self.candidates.iter().any(|it| it.throttled_ids_as_one_principal.is_some());
        let mut head = vec!["quota", "IDs throttled", "of new IDs", "users"];
        head.extend(has_pool.then_some("IDs with one user"));
        head.push("broker heap at worst");
        let mut table = Table::new(0, &head);
        for candidate in &self.candidates {
            let mut row = vec![
                number(candidate.rate_per_hour),
                thousands(candidate.throttled_ids),
                format!("{:.1} %", 100.0 * candidate.throttled_share),
                thousands(candidate.principals_throttled),
            ];
            row.extend(candidate.throttled_ids_as_one_principal.map(thousands));
            row.push(heap_size(candidate.worst_heap_bytes));
            table.row(row);
        }
        report.table(table);
        if has_pool {
            report.paragraph(
                "A topic whose user is not known has a quota of its own here. In \"IDs with one user\", all such topics share one.",
            );
        }
        if !self.is_budget_off {
            report.paragraph(
                "The last column leaves out the agent's heap budget, which holds with any quota or none.",
            );
        }
    }

    fn found(&self, report: &mut Report) {
        if self.findings.is_empty() {
            return;
        }
        let skipped = count(self.skipped, "part");
        report.heading(format!("Notes on the files ({skipped} could not be read)"));
        // Findings with the same text are listed once.
        let mut texts: BTreeMap<(bool, &str), (&Found, u64)> = BTreeMap::new();
        for found in &self.findings {
            texts.entry((!found.skipped, &found.text)).or_insert((found, 0)).1 += 1;
        }
        let line = |(found, files): &(&Found, u64)| {
            let at = found.offset.map_or(String::new(), |offset| format!(" at byte {offset}"));
            let others = if *files > 1 { format!(" ({} more like it)", files - 1) } else { String::new() };
            (format!("{}{at}: ", found.file), format!("{}{others}", found.text))
        };
        report.labelled_list(texts.values().take(2 * ROWS).map(line).collect());
        if texts.len() > 2 * ROWS {
            report.paragraph("Use --json to see more of them.");
        }
    }
}
