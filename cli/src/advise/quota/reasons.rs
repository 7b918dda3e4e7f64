//! Says why a quota is recommended, and what was assumed for it.

use super::clients::{Application, Clients};
use crate::advise::census::Census;
use crate::advise::census::period::Period;
use crate::advise::forecast::Forecast;
use crate::budget::{ONLY_PACKS, switched_off};
use crate::text::{count, duration, number, thousands};

/// Topics of each kind that get a reason of their own. The others are counted.
const MOST_TOPICS: usize = 5;

pub fn reasons(census: &Census<'_>, clients: &Clients, rate: f64, forecast: &Forecast) -> Vec<String> {
    let mut reasons = Vec::new();
    if let Some(setting) = census.budget_off {
        reasons.push(format!(
            "{} What follows about the agent holds only without that line.",
            switched_off(setting)
        ));
    } else if census.only_packs {
        reasons.push(ONLY_PACKS.to_owned());
    }
    reasons.extend(why_not_offered(clients, forecast).map(str::to_owned));
    reasons.extend(too_short(&census.period));
    reasons.extend(gaps(census));
    reasons.extend(assumed_users(census, clients));
    reasons.push(basis(census, clients, rate));
    reasons.extend(each(census, &clients.steady, steady));
    reasons.extend(each(census, &clients.leaks, leak));
    if !clients.leaks.is_empty() {
        reasons.push(
            "A leak uses up the quota of its user. Applications with the same user and address wait with it, and \
             those at other addresses may wait when they start many producers at once. So fix it first, or give it \
             a user of its own."
                .to_owned(),
        );
    }
    reasons
}

fn why_not_offered(clients: &Clients, forecast: &Forecast) -> Option<&'static str> {
    if !clients.leaks.is_empty() {
        forecast.is_heap_safe().then_some("No quota is needed now: the leak does not endanger this heap.")
    } else if forecast.suspects_leak() {
        Some(
            "A leak is likely, but the log does not show which producers are safe to throttle. So this quota \
             counts them all as normal load. Fix the client instead.",
        )
    } else {
        Some(
            "No quota is needed now: the log shows no leak, and the agent protects the heap without a quota.",
        )
    }
}

fn too_short(period: &Period) -> Option<String> {
    let what = if period.covered_s == 0 {
        "The log covers only a few moments".to_owned()
    } else if period.is_short() {
        format!("The log covers only {}", duration(u64::from(period.covered_s) * 1_000))
    } else {
        let (first, all) = (period.short_topics.first()?, period.short_topics.len() as u64);
        format!("In {}, such as {first}, the log covers less than a day", count(all, "topic"))
    };
    Some(format!(
        "{what}, which is too short to show what is usual. Before you set a quota, run the agent without one for a \
         week, and read each user's Rate (docs/quotas.md). It protects the heap meanwhile, but not with \
         producer.id.quota.mode=observe."
    ))
}

/// What the counts leave out.
fn gaps(census: &Census<'_>) -> Vec<String> {
    let (skipped, one_in) = (census.scan.skipped(), census.scan.producers.one_in());
    let mut gaps = Vec::new();
    if skipped > 0 {
        let parts = count(skipped, "part");
        gaps.push(format!(
            "{parts} of the log could not be read, so the producer IDs there are not counted."
        ));
    }
    if one_in > 1 {
        gaps.push(format!(
            "Only one in {} producer IDs fitted into memory, so the counts are estimates. For exact ones, raise --memory.",
            thousands(one_in)
        ));
    }
    gaps
}

fn assumed_users(census: &Census<'_>, clients: &Clients) -> Option<String> {
    let text = if !census.is_named.contains(&true) {
        "A log does not name users, so the tables above show topics in their place. The quota assumes that all \
         clients are one user, as on a broker without authentication. If they are not, say who writes what with --principals."
    } else if clients.unnamed.quota() > 0 {
        "The list of --principals leaves out topics with producers. The quota assumes that one user writes to all of them, \
         besides its own."
    } else {
        return None;
    };
    Some(text.to_owned())
}

fn basis(census: &Census<'_>, clients: &Clients, rate: f64) -> String {
    let (need, rate) = (clients.most(), number(rate));
    if need.quota() == 0 {
        return format!(
            "The log does not show what an ordinary user needs. So {rate} is only a guess: the agent protects \
             the heap without a quota, too."
        );
    }
    let who = match clients.named {
        Some((principal, _)) if census.names.len() > 1 => {
            format!("{} needs the most. It had", census.names[principal])
        }
        _ if clients.leaks.is_empty() => "The clients had".to_owned(),
        _ => "Apart from leaks, the clients had".to_owned(),
    };
    let what = if need.together > need.per_hour() {
        format!(
            "up to {} at a time, and a deployment can replace them all.",
            count(need.together, "long-lived producer")
        )
    } else if need.transactional > 0 {
        format!(
            "{} in the busiest hour. Up to {} in an hour were transactional. Those count twice, because this broker \
             also coordinates some that write elsewhere.",
            count(need.new, "new producer ID"),
            thousands(need.transactional)
        )
    } else {
        format!("{} in the busiest hour.", count(need.new, "new producer ID"))
    };
    format!("{who} {what} The quota is at least twice that.")
}

fn each(census: &Census<'_>, all: &[Application], reason: fn(&str, &Application) -> String) -> Vec<String> {
    let mut reasons: Vec<String> =
        all.iter().take(MOST_TOPICS).map(|it| reason(&census.scan.topics[it.topic], it)).collect();
    if all.len() > MOST_TOPICS {
        reasons
            .push(format!("The same holds for {}.", count((all.len() - MOST_TOPICS) as u64, "more topic")));
    }
    reasons
}

fn steady(topic: &str, Application { counts, .. }: &Application) -> String {
    format!(
        "{topic} gets new transactional IDs all the time, up to {} in an hour. Flink's exactly-once sink needs them by \
         design, so the quota covers them. Idle subtasks and restarts take further ones, which the log does \
         not show: see docs/clients.md. If this is another client, let it keep its transactional ID.",
        thousands(counts.new_per_hour.most)
    )
}

fn leak(topic: &str, Application { counts, .. }: &Application) -> String {
    format!(
        "{topic} creates producers and soon throws them away: {} of its IDs were gone within a minute, and \
         up to {} new ones came in an hour. That is a leak, so the quota leaves it out. To fix it, let the \
         client reuse one producer. If it needs them, raise its user's quota by {}.",
        counts.short_lived_share(),
        thousands(counts.new_per_hour.most),
        thousands(2 * counts.new_per_hour.most),
    )
}
