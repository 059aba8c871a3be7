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

pub struct Admission {
    /// The channel of each request, and the time after which it is dropped.
    waiting: Queue<(u16, Time)>,
    quota: usize,
    /// The requests admitted since the last measurement began.
    used: usize,
    /// The number of the last measurement, its start, and the time since the start of the one before.
    number: u64,
    measured_at: Time,
    fill_ms: f64,
    is_measuring: bool,
    deadline: Time,
}

impl Admission {
    pub fn new(limits: &Limits) -> Admission {
        Admission {
            waiting: Queue::new(),
            quota: limits.quota_min,
            used: 0,
            number: 0,
            measured_at: f64::NEG_INFINITY,
            fill_ms: 0.0,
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
}

impl Node {
    /// Admits a request now or later. It may be dropped instead if it is lossy and clients retry.
    pub(super) fn offer(&mut self, channel: u16, fact: &[u8]) {
        if self.admission.used < self.admission.quota {
            self.inbox.push(InputKind::Message(channel), fact);
            return self.count_admission();
        }
        let is_lossy = self.env.manifest.channels[usize::from(channel)].is_lossy;
        let retry_ms = self.env.settings.retry_ms.filter(|_| is_lossy).unwrap_or(NEVER);
        // After half of the retry time, the reply would come too late to prevent a second copy.
        self.admission.waiting.push((channel, self.env.clock.now() + retry_ms / 2.0), fact);
    }

    fn count_admission(&mut self) {
        self.admission.used += 1;
        if self.admission.used >= self.admission.quota && !self.admission.is_measuring {
            self.measure();
        }
    }

    fn measure(&mut self) {
        let (admission, env) = (&mut self.admission, &mut self.env);
        let began = env.clock.now();
        admission.fill_ms = began - std::mem::replace(&mut admission.measured_at, began);
        admission.deadline = env.clock.after(PATIENCE * env.limits.admission_ms);
        (admission.is_measuring, admission.used, admission.number) =
            (true, 0, admission.number + 1);
        let (number, requests) = (admission.number, admission.quota as u32);
        let id = WaveId {
            origin: env.me.index as u32,
            life: env.volume.life as f64,
            number: number as f64,
        };
        self.enqueue_probe(Probe { id, depth: 0, requests }, Waiter::Admission { number, began });
    }

    pub(super) fn check_admission_deadline(&mut self) {
        if self.env.clock.is_due(&mut self.admission.deadline) {
            self.finish_measurement(self.admission.number, false);
        }
    }

    /// Adapts the quota. `is_serving` is false if the requests had no result, as without a leader.
    pub(super) fn finish_measurement(&mut self, number: u64, is_serving: bool) {
        let (admission, limits, now) = (&mut self.admission, self.env.limits, self.env.clock.now());
        if !admission.is_measuring || number != admission.number {
            return;
        }
        // The quota grows only as far as the deployment has shown that it can serve.
        let growth_max = if is_serving {
            (limits.admission_ms / admission.fill_ms).clamp(1.0, 2.0)
        } else {
            1.0
        };
        let factor = (limits.admission_ms / (now - admission.measured_at)).clamp(0.5, growth_max);
        let was_used_up = admission.used >= admission.quota;
        admission.quota = ((admission.quota as f64 * factor).round() as usize)
            .max(limits.quota_min)
            .min(limits.inbox_high);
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
                self.count_admission();
            } else {
                break;
            }
            self.admission.waiting.take(1);
        }
    }
}
