//! The system's monotonic clock that goes on while the machine sleeps.
//!
//! On Linux and macOS, the clock of `Instant` stands still during sleep. Keys would then outlast
//! their window, and quotas would not refill.

#[cfg(not(any(target_os = "linux", target_vendor = "apple")))]
pub(super) use std::time::Instant as Uptime;
#[cfg(any(target_os = "linux", target_vendor = "apple"))]
pub(super) use with_sleep::Uptime;

/// The whole milliseconds of a duration, or `u64::MAX` if it has more.
#[inline]
pub(super) fn whole_ms(time: std::time::Duration) -> u64 {
    time.as_secs().saturating_mul(1000).saturating_add(time.subsec_millis().into())
}

#[cfg(any(target_os = "linux", target_vendor = "apple"))]
mod with_sleep {
    use nix::time::{ClockId, clock_gettime};
    use std::time::Duration;

    #[cfg(target_os = "linux")]
    const CLOCK: ClockId = ClockId::CLOCK_BOOTTIME;
    #[cfg(target_vendor = "apple")]
    const CLOCK: ClockId = ClockId::CLOCK_MONOTONIC;

    /// A reading of the time since the machine started.
    #[derive(Clone, Copy)]
    pub(crate) struct Uptime(Duration);

    impl Uptime {
        #[inline]
        pub(crate) fn now() -> Self {
            Self(clock_gettime(CLOCK).expect("each supported system has this clock").into())
        }

        #[inline]
        pub(crate) fn elapsed(self) -> Duration {
            Self::now().0.saturating_sub(self.0)
        }
    }

    /// The test runs itself again in a time namespace, in which the machine has slept for years.
    #[cfg(all(test, target_os = "linux"))]
    #[test]
    fn it_counts_the_time_in_which_the_machine_has_slept() {
        const SLEPT_S: u64 = 1_000_000_000;
        if std::env::var_os("TOLLGATE_HAS_SLEPT").is_some() {
            return assert!(Uptime::now().0.as_secs() >= SLEPT_S);
        }
        let after_sleep = || {
            let mut command = std::process::Command::new("unshare");
            command.args(["--map-root-user", "--time", "--fork", &format!("--boottime={SLEPT_S}")]);
            command
        };
        if !after_sleep().arg("true").output().is_ok_and(|output| output.status.success()) {
            return eprintln!("skipped: this system allows no time namespace");
        }
        let mut again = after_sleep();
        again.arg(std::env::current_exe().unwrap()).arg("in_which_the_machine_has_slept");
        let printed =
            String::from_utf8(again.env("TOLLGATE_HAS_SLEPT", "1").output().unwrap().stdout).unwrap();
        assert!(printed.contains(" 1 passed"), "{printed}");
    }
}
