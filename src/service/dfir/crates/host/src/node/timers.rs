//! Periodic timers and `after D since r` delays (`src/service/runtime/node/timers.ts`).

use super::Env;
use super::queue::Queue;
use crate::clock::{NEVER, Time};
use std::collections::{HashMap, VecDeque};
use std::rc::Rc;

/// The running delays of one `after D since r`.
struct Site {
    delay_ms: f64,
    /// Sorted by due time, because all entries have the same delay.
    queue: VecDeque<(Rc<[u8]>, Time)>,
    /// The latest due time of each fact. It identifies the old entries of a fact that was armed again.
    latest: HashMap<Rc<[u8]>, Time>,
    deadline: Time,
}

#[derive(Default)]
pub struct Timers {
    deadlines: Vec<Time>,
    sites: Vec<Site>,
}

impl Timers {
    /// Starts the periodic timers. Replacing the result with the default stops everything.
    pub fn start(env: &mut Env) -> Timers {
        let role = env.role;
        let site = |&delay_ms| Site {
            delay_ms,
            queue: VecDeque::new(),
            latest: HashMap::new(),
            deadline: NEVER,
        };
        Timers {
            deadlines: role
                .timers_ms
                .iter()
                .map(|&period_ms| next_deadline(period_ms, env))
                .collect(),
            sites: role.delays_ms.iter().map(site).collect(),
        }
    }

    pub fn arm(&mut self, site: u16, fact: &[u8], env: &mut Env) {
        let Some(site) = self.sites.get_mut(usize::from(site)) else { return };
        let (fact, due) = (Rc::<[u8]>::from(fact), env.clock.after(site.delay_ms));
        site.latest.insert(fact.clone(), due);
        site.queue.push_back((fact, due));
        site.deadline = site.deadline.min(due);
    }

    /// Calls `on_timer` for each timer that is due, and adds the facts whose delay has passed to
    /// `expired`. The caller must skip those that are no longer armed.
    pub fn check_deadlines(
        &mut self,
        env: &mut Env,
        expired: &mut Queue<u16>,
        mut on_timer: impl FnMut(u16),
    ) {
        for (timer, deadline) in self.deadlines.iter_mut().enumerate() {
            if env.clock.is_due(deadline) {
                *deadline = next_deadline(env.role.timers_ms[timer], env);
                on_timer(timer as u16);
            }
        }
        for (at, site) in self.sites.iter_mut().enumerate() {
            if !env.clock.is_due(&mut site.deadline) {
                continue;
            }
            let now = env.clock.now();
            let count = site.queue.partition_point(|&(_, due)| due <= now);
            for (fact, due) in site.queue.drain(..count) {
                if site.latest.get(&fact) == Some(&due) {
                    site.latest.remove(&fact);
                    expired.push(at as u16, &fact);
                }
            }
            if let Some((_, due)) = site.queue.front() {
                site.deadline = env.clock.after((due - now).max(1.0));
            }
        }
    }
}

/// A timer fires after 0.5 to 1.5 periods, so that nodes that start together do not act in lockstep.
fn next_deadline(period_ms: f64, env: &mut Env) -> Time {
    env.clock.after(env.jitter.between(0.5 * period_ms, 1.5 * period_ms).max(1.0))
}
