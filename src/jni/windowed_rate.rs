//! The native methods of `io.tollgate.WindowedRate`.

use super::boundary::{to_clock_kind, to_jlong, to_unsigned, with_original_value};
use super::handles::{Handle, into_handle};
use crate::rate::{Policy, WindowedRate};
use jni::sys::{jint, jlong};

/// The constants of `WindowedRate.Policy`, in their order.
const POLICIES: [Policy; 3] = [Policy::Grid, Policy::Overlap, Policy::Sliding];

native_methods! {
    class WindowedRate;

    fn make(_, policy: jint, samples: jint, sample_ms: jlong, is_event_time: bool) -> jlong {
        let given = [("samples", samples.into()), ("sample_ms", sample_ms)];
        let rate = WindowedRate::new(POLICIES[policy as usize], to_unsigned(samples), to_unsigned(sample_ms));
        let rate = rate.map_err(|error| with_original_value(error, &given))?;
        Ok(into_handle(rate.clock_kind(to_clock_kind(is_event_time))))
    }

    #[on_error(())]
    fn record(_, rate: Handle<WindowedRate>, events: u64, now_ms: u64) {
        rate.get().map(|rate| rate.record(events, now_ms))
    }

    #[on_error(f64::NAN)]
    fn perSecond(_, rate: Handle<WindowedRate>, now_ms: u64) -> f64 {
        Ok(rate.get()?.per_second(now_ms))
    }

    #[on_error(0)]
    fn windowMs(_, rate: Handle<WindowedRate>, now_ms: u64) -> jlong {
        Ok(to_jlong(rate.get()?.window_ms(now_ms)))
    }

    #[on_error(0)]
    fn throttleMs(_, rate: Handle<WindowedRate>, per_second_limit: f64, now_ms: u64) -> jlong {
        Ok(to_jlong(rate.get()?.throttle_ms(per_second_limit, now_ms)))
    }
}
