//! Time, the throttle of `optimize bench`, and random delays.
//!
//! A timer is a field with a deadline, so cancelling it is an assignment. The clock remembers only
//! the earliest deadline. When that has passed, the node asks [`Clock::is_due`] about all of them.

use std::time::{Duration, Instant, SystemTime};

/// A time in milliseconds on the process's clock.
pub type Time = f64;
pub const NEVER: Time = f64::INFINITY;

/// See `src/service/runtime/throttle.ts`.
const CREDIT_MS: f64 = 100.0;
const PAUSE_MIN_MS: f64 = 2.0;

#[derive(Clone, Copy, serde::Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Throttle {
    /// The fraction of a core that the process may use. `None` removes the limit.
    share: Option<f64>,
    /// The real milliseconds that one millisecond on the process's clock takes.
    time_factor: f64,
}

pub struct Clock {
    throttle: Throttle,
    /// The real time and the process's time when the throttle last changed.
    epoch: Instant,
    at_epoch: Time,
    /// The CPU time that is charged, and the real time since `epoch` by which the share covers it.
    charged_ms: f64,
    covered_ms: f64,
    alarm: Time,
}

impl Clock {
    pub fn new() -> Clock {
        let throttle = Throttle { share: None, time_factor: 1.0 };
        Clock {
            throttle,
            epoch: Instant::now(),
            at_epoch: 0.0,
            charged_ms: 0.0,
            covered_ms: 0.0,
            alarm: NEVER,
        }
    }

    fn real_ms(&self) -> f64 {
        self.epoch.elapsed().as_secs_f64() * 1e3
    }

    pub fn now(&self) -> Time {
        self.at_epoch + self.real_ms() / self.throttle.time_factor
    }

    /// Returns a deadline, and makes sure that the event loop wakes up for it.
    pub fn after(&mut self, delay_ms: f64) -> Time {
        let deadline = self.now() + delay_ms;
        self.alarm = self.alarm.min(deadline);
        deadline
    }

    /// Like `after`, for a delay that the throttle does not stretch.
    pub fn after_real(&mut self, delay_ms: f64) -> Time {
        self.after(delay_ms / self.throttle.time_factor)
    }

    /// Returns true, and clears the deadline, if it has passed. Otherwise the alarm covers it.
    pub fn is_due(&mut self, deadline: &mut Time) -> bool {
        let is_due = *deadline != NEVER && *deadline <= self.now();
        if is_due {
            *deadline = NEVER;
        }
        self.alarm = self.alarm.min(*deadline);
        is_due
    }

    /// Returns true if some deadline may have passed. The caller must then check all of them.
    pub fn take_alarm(&mut self) -> bool {
        let is_ringing = self.alarm <= self.now();
        if is_ringing {
            self.alarm = NEVER;
        }
        is_ringing
    }

    /// Returns the real time of the earliest deadline.
    pub fn alarm(&self) -> Option<Instant> {
        let real_ms = (self.alarm - self.at_epoch) * self.throttle.time_factor;
        self.epoch.checked_add(Duration::try_from_secs_f64(real_ms.max(0.0) / 1e3).ok()?)
    }

    pub fn set_throttle(&mut self, throttle: Throttle) {
        (self.at_epoch, self.epoch) = (self.now(), Instant::now());
        (self.throttle, self.charged_ms, self.covered_ms) = (throttle, cpu_ms(), 0.0);
    }

    /// Charges the CPU time used since the last call, and blocks until the share covers it.
    pub fn charge(&mut self) {
        let Some(share) = self.throttle.share else { return };
        let (now, cpu_ms) = (self.real_ms(), cpu_ms());
        let used_ms = cpu_ms - std::mem::replace(&mut self.charged_ms, cpu_ms);
        self.covered_ms = self.covered_ms.max(now - used_ms - CREDIT_MS) + used_ms / share;
        if self.covered_ms - now >= PAUSE_MIN_MS {
            std::thread::sleep(Duration::from_secs_f64((self.covered_ms - now) / 1e3));
        }
    }
}

/// Returns the milliseconds since 1970.
pub fn wall_clock_ms() -> f64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs_f64() * 1e3
}

/// Returns the user and system CPU time of all threads of this process, in milliseconds.
pub fn cpu_ms() -> f64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the pointer is valid for the duration of the call.
    unsafe { libc::clock_gettime(libc::CLOCK_PROCESS_CPUTIME_ID, &mut time) };
    time.tv_sec as f64 * 1e3 + time.tv_nsec as f64 / 1e6
}

/// Seeded random delays, from the generator SplitMix64.
pub struct Jitter(pub u64);

impl Jitter {
    /// Draws a uniform number from `low` up to `high`.
    pub fn between(&mut self, low: f64, high: f64) -> f64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let bits = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        low + (high - low) * ((bits ^ (bits >> 31)) as f64 / u64::MAX as f64)
    }
}
