//! Limits the client requests that are in progress in the whole deployment
//! (`src/service/runtime/node/admission.ts`).
//!
//! After each quota of requests, the node measures how long the deployment takes to finish them. It
//! admits one more quota meanwhile. The quota adapts so that a measurement takes `admission_ms`.

use super::queue::Queue;
use super::waves::Waiter;
use super::{InputKind, Node};
use crate::clock::{NEVER, Time};
use crate::settings::Limits;
use crate::wire::control::{Probe, WaveId};

/// A measurement is abandoned after this multiple of `admission_ms`: a peer may have stopped.
const PATIENCE: f64 = 3.0;

/// The patience for a single request doubles up to this multiple, because one may be that slow.
const PATIENCE_MAX: f64 = 24.0;

/// A smaller quota may take twice `admission_ms`, so that a long round trip alone does not shrink it.
const SMALL_QUOTA: f64 = 64.0;

/// The share of `cost_ms` that is left after a measurement, or after the time of a slow one.
const COST_DECAY: f64 = 0.9;

/// A request counts once more for each this many bytes.
const BYTES_PER_REQUEST: usize = 4096;

/// See `src/service/wire/limits.ts`.
const BYTES_PER_RETRY: usize = 256 << 10;

pub struct Admission {
    /// The channel of each request, and the time after which it is dropped.
    waiting: Queue<(u16, Time)>,
    quota: f64,
    /// The requests admitted since the last measurement began.
    used: f64,
    /// The number of the last measurement, its start, and the time since the start of the one before.
    number: u64,
    measured_at: Time,
    fill_ms: f64,
    took_ms: f64,
    /// The longest time that a served request has lately needed.
    cost_ms: f64,
    cost_at: Time,
    is_measuring: bool,
    deadline: Time,
}

impl Admission {
    pub fn new(limits: &Limits) -> Admission {
        Admission {
            waiting: Queue::new(),
            quota: limits.quota_min as f64,
            used: 0.0,
            number: 0,
            measured_at: f64::NEG_INFINITY,
            fill_ms: 0.0,
            took_ms: 0.0,
            cost_ms: 0.0,
            cost_at: 0.0,
            is_measuring: false,
            deadline: NEVER,
        }
    }

    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Returns true if the node should stop reading from clients.
    pub fn is_full(&self, limits: &Limits) -> bool {
        self.waiting.len() > limits.inbox_high || self.waiting.bytes() > limits.waiting_high_bytes
    }

    /// A follower learns here that commands are slow, because its waves end early while there is no leader.
    pub fn note_batch(&mut self, took_ms: f64, now: Time, limits: &Limits) {
        if took_ms > limits.admission_ms / 2.0 {
            self.note_cost(took_ms / self.quota, now, limits);
        }
    }

    fn note_cost(&mut self, cost_ms: f64, now: Time, limits: &Limits) {
        let periods = ((now - self.cost_at) / (2.0 * limits.admission_ms)).max(1.0);
        self.cost_ms = cost_ms.max(self.cost_ms * COST_DECAY.powf(periods));
        self.cost_at = now;
    }

    fn target_ms(&self, limits: &Limits) -> f64 {
        limits.admission_ms * if self.quota < SMALL_QUOTA { 2.0 } else { 1.0 }
    }
}

impl Node {
    /// Admits a request now or later. It may be dropped instead if it is lossy and clients retry.
    pub(super) fn offer(&mut self, channel: u16, fact: &[u8]) {
        if self.admission.used < self.admission.quota {
            self.inbox.push(InputKind::Message(channel), fact);
            return self.count_admission(fact.len());
        }
        let may_shed = self.env.manifest.channels[usize::from(channel)].may_shed;
        let intervals = (1 + fact.len() / BYTES_PER_RETRY) as f64;
        let retry_ms = intervals * self.env.settings.retry_ms.filter(|_| may_shed).unwrap_or(NEVER);
        // After half of the retry time, the reply would come too late to prevent a second copy.
        self.admission.waiting.push((channel, self.env.clock.now() + retry_ms / 2.0), fact);
    }

    fn count_admission(&mut self, bytes: usize) {
        self.admission.used += (1 + bytes / BYTES_PER_REQUEST) as f64;
        if self.admission.used >= self.admission.quota && !self.admission.is_measuring {
            self.measure();
        }
    }

    fn measure(&mut self) {
        let (admission, env) = (&mut self.admission, &mut self.env);
        let began = env.clock.now();
        admission.fill_ms = began - std::mem::replace(&mut admission.measured_at, began);
        let admission_ms = env.limits.admission_ms;
        let needed =
            if admission.quota == 1.0 { 2.0 * admission.took_ms / admission_ms } else { 0.0 };
        admission.deadline = env.clock.after(needed.clamp(PATIENCE, PATIENCE_MAX) * admission_ms);
        (admission.is_measuring, admission.used, admission.number) =
            (true, 0.0, admission.number + 1);
        let (number, requests) = (admission.number, admission.quota.ceil() as u32);
        let id = WaveId {
            origin: env.me.index as u32,
            life: env.volume.life as f64,
            number: number as f64,
        };
        self.enqueue_probe(Probe { id, depth: 0, requests }, Waiter::Admission { number, began });
    }

    pub(super) fn check_admission_deadline(&mut self) {
        if self.env.clock.is_due(&mut self.admission.deadline) {
            self.finish_measurement(false);
        }
    }

    /// Handles the end of a wave. `is_serving` is false if the requests had no result, as without a leader.
    pub(super) fn handle_measured(&mut self, number: u64, is_serving: bool) {
        let (admission, clock) = (&mut self.admission, &mut self.env.clock);
        if !admission.is_measuring || number != admission.number {
            return;
        }
        let took_ms = clock.now() - admission.measured_at;
        let cost_ms = if is_serving { took_ms / admission.quota } else { 0.0 };
        admission.note_cost(cost_ms, clock.now(), self.env.limits);
        // The program may only have stored the requests, so they get the time that others needed.
        let owed_ms = admission.quota * admission.cost_ms - took_ms;
        if admission.quota < SMALL_QUOTA && !is_serving && owed_ms > 0.0 {
            admission.deadline = admission.deadline.min(clock.after(owed_ms));
        } else {
            self.finish_measurement(is_serving);
        }
    }

    fn finish_measurement(&mut self, is_serving: bool) {
        let (admission, limits, now) = (&mut self.admission, self.env.limits, self.env.clock.now());
        let target_ms = admission.target_ms(limits);
        // The quota grows only as far as the deployment has shown that it can serve.
        let growth_max = if is_serving || admission.quota < SMALL_QUOTA {
            (target_ms / admission.fill_ms).clamp(1.0, 2.0)
        } else {
            1.0
        };
        admission.took_ms = now - admission.measured_at;
        let factor = (target_ms / admission.took_ms).clamp(0.5, growth_max);
        let was_used_up = admission.used >= admission.quota;
        admission.quota =
            (admission.quota * factor).max(limits.quota_min as f64).min(limits.inbox_high as f64);
        (admission.is_measuring, admission.deadline) = (false, NEVER);
        if was_used_up || admission.used >= admission.quota {
            self.measure();
        }
        loop {
            let Some(((channel, stale_at), fact)) = self.admission.waiting.iter().next() else {
                break;
            };
            if stale_at < now {
                self.env.counters.shed += 1;
            } else if self.admission.used < self.admission.quota {
                self.inbox.push(InputKind::Message(channel), fact);
                self.count_admission(fact.len());
            } else {
                break;
            }
            self.admission.waiting.take(1);
        }
    }
}
