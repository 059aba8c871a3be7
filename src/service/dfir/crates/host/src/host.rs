//! The event loop of the process. It runs the successive lives of one node: when the
//! node's member begins a new incarnation, the host recovers another node from the folder.

use crate::clock::{Clock, Jitter, NEVER, Time, wall_clock_ms};
use crate::disk::{Disk, FolderError};
use crate::evaluator::{self, Program, Start};
use crate::event::{Event, Events};
use crate::log::{Log, LogOptions};
use crate::logger::Logger;
use crate::manifest::Manifest;
use crate::marks::{Mark, Marks};
use crate::net::Listener;
use crate::net::tls::Tls;
use crate::node::{EndReason, Env, Node};
use crate::settings::{Address, OnFault, Settings};
use crate::supervisor::{Supervisor, ToNode};
use crate::volume::{self, LOST_DISK_REMEDY, Tenant, Volume};
use crate::{Failure, FailureKind, metrics};
use serde_json::json;
use std::future::poll_fn;
use std::io;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

/// The delay before a restart after a fault doubles between these bounds.
const BACKOFF_FIRST_MS: f64 = 100.0;
const BACKOFF_LONGEST_MS: f64 = 5000.0;
/// The time that the sockets get to send the last replies.
const FAREWELL: Duration = Duration::from_millis(20);

pub enum Mode<'a> {
    Supervised(&'a Supervisor),
    /// Holds the address of each node.
    Standalone(Vec<Option<Address>>),
}

/// Recovers the node, and serves it until it has stopped. Returns the exit status.
pub async fn serve(
    program: Program,
    manifest: &'static Manifest,
    settings: &'static Settings,
    mode: Mode<'_>,
) -> Result<u8, Failure> {
    let (sender, mut receiver) = mpsc::unbounded_channel();
    let events = Events(sender);
    watch_signals(&events).map_err(|error| FailureKind::Bug.because(error))?;
    let disk = Disk { name: settings.folder.clone() };
    let _lock = disk
        .open()
        .and_then(|()| disk.lock())
        .map_err(|error| FailureKind::Log.because(disk.describe(error)))?;
    let env = open(manifest, settings, disk, events.clone()).await?;
    let (mut node, truncated) = begin_life(program, env)?;
    let env = &mut node.env;
    let recorded =
        env.disk.replace("program.json", ".new", settings.program_record.as_bytes(), true);
    recorded.map_err(|error| FailureKind::Disk.because(env.disk.describe(error)))?;
    if let Some(at) = &truncated {
        env.logger.warn(json!({ "at": at }), "discarded a torn write");
    }
    let (address, metrics_address) = listen(env).await?;
    let mut host = Host {
        supervisor: None,
        is_stopping: false,
        started_at: 0.0,
        backoff_ms: 0.0,
        restart: None,
        report_deadline: NEVER,
    };
    match mode {
        Mode::Supervised(supervisor) => {
            host.supervisor = Some(supervisor);
            host.report(&mut node);
            supervisor.send(json!({ "kind": "listening", "address": address, "metricsAddress": metrics_address, "cut": truncated }));
            supervisor.forward(events);
        }
        Mode::Standalone(addresses) => {
            if env.me.is_unwitnessed && env.volume.starts == 1 {
                let advice = "no durable peer would notice if it replaced a lost one (docs/reference/runtime.md)";
                env.logger.warn(
                    json!({ "folder": settings.folder }),
                    &format!("starting with an empty folder; {advice}"),
                );
            }
            env.addresses = Some(addresses);
            node.connect();
        }
    }
    loop {
        match host.run(&mut node, &mut receiver).await? {
            Next::Restart => {
                host.started_at = node.env.clock.now();
                node = begin_life(program, node.into_env())?.0;
            }
            Next::Exit(status) => return Ok(status),
            Next::Stopped => break,
        }
    }
    host.report(&mut node);
    node.env.logger.info(json!({}), "stopped");
    tokio::time::sleep(FAREWELL).await;
    Ok(0)
}

fn watch_signals(events: &Events) -> io::Result<()> {
    for number in [libc::SIGINT, libc::SIGTERM] {
        let (mut signals, events) = (signal(SignalKind::from_raw(number))?, events.clone());
        tokio::spawn(async move {
            while signals.recv().await.is_some() {
                events.send(Event::Signal(number));
            }
        });
    }
    Ok(())
}

/// Checks that the node may use the folder.
async fn open(
    manifest: &'static Manifest,
    settings: &'static Settings,
    disk: Disk,
    events: Events,
) -> Result<Env, Failure> {
    let me = manifest
        .nodes
        .iter()
        .find(|node| node.name == settings.name)
        .expect("the plan has this node");
    let tenant = Tenant {
        node: &me.name,
        plan: &manifest.plan,
        is_durable: manifest.is_durable(me),
        expects_data: settings.expects_data,
        waits_for_peers: settings.waits_for_peers,
    };
    let tls = settings.credentials.as_ref().map(Tls::new).transpose();
    Ok(Env {
        manifest,
        me,
        role: &manifest.roles[me.role],
        settings,
        limits: &settings.limits,
        addresses: None,
        tls: tls.map_err(|error| FailureKind::Bug.because(error))?,
        volume: Volume::open(&disk, tenant)
            .map_err(|error| FailureKind::Log.because(disk.describe(error)))?,
        marks: Marks::read(&disk, manifest.nodes.len())
            .map_err(|error| FailureKind::Log.because(disk.describe(error)))?,
        durable_tick: 0,
        disk,
        clock: Clock::new(),
        jitter: Jitter(settings.seed + me.index as u64),
        logger: Logger::new(&me.name),
        counters: Default::default(),
        timings: Default::default(),
        events,
        waker: poll_fn(|context| Poll::Ready(context.waker().clone())).await,
        started_ms: wall_clock_ms(),
        has_changed: false,
        last_number: 0,
    })
}

/// Recovers the log, and makes the numbers of the next life durable before anyone can see them.
/// Also returns a description of the torn write that was discarded.
fn begin_life(program: Program, mut env: Env) -> Result<(Node, Option<String>), Failure> {
    let Env { manifest, me, role, settings, limits, .. } = env;
    let unusable = |error: FolderError| FailureKind::Log.because(env.disk.describe(error));
    let (mut log, mut recovered, mut truncated) = (None, None, None);
    if !role.durable.is_empty() {
        let last = env.volume.last_durable_tick(&env.disk, env.marks.get(me.index));
        let options = LogOptions {
            disk: &env.disk,
            plan: &manifest.plan,
            node: &me.name,
            shapes: &role.durable,
            durability: settings.durability,
            tick_min: last.map_err(unusable)?,
            bytes_max: limits.log_bytes_max,
        };
        let (opened, found) = Log::open(options, &env.events).map_err(unusable)?;
        (log, recovered, truncated) = (Some(opened), found.image, found.truncated);
    }
    let tick = log.as_ref().map_or(0, |log| log.flushed);
    // The first start creates `node.json` before it logs any tick.
    if tick > 0 && !env.disk.path(volume::FILE).exists() {
        let problem = format!("{}/{} is missing", env.disk.name, volume::FILE);
        return Err(unusable(FolderError::Damaged(problem)));
    }
    let mut next = env.volume.clone();
    if log.is_some() {
        next.check_origin(&env.disk).map_err(|error| unusable(error.into()))?;
    }
    if next.is_copy {
        env.logger.warn(json!({ "folder": env.disk.name }), volume::COPY_WARNING);
    }
    next.begin_next_life(tick);
    env.durable_tick = tick;
    env.marks.set(me.index, Mark { life: next.life, tick });
    env.marks.create(&env.disk).map_err(|error| unusable(error.into()))?;
    env.volume
        .update(&env.disk, |volume| *volume = next)
        .map_err(|error| unusable(error.into()))?;
    let limits = evaluator::Limits {
        ticks: limits.exec.settle_ticks_max,
        facts: limits.exec.facts_per_tick_max,
        join_steps: limits.exec.join_steps_max,
        skips_faults: limits.exec.on_fault == OnFault::Skip,
    };
    let start = Start { me: me.member as u32, clients: settings.clients, limits, recovered };
    let evaluator =
        (program.evaluator)(&role.name, start).expect("the program has the roles of its manifest");
    Ok((Node::new(env, evaluator, log), truncated))
}

/// Returns the addresses of the node and of its metrics.
async fn listen(env: &Env) -> Result<(Address, Option<Address>), Failure> {
    let bind = async |address| {
        Listener::bind(address).await.map_err(|error| match error.kind() {
            io::ErrorKind::AddrInUse => FailureKind::Port
                .because(format!("{address} is taken by another process (EADDRINUSE)")),
            _ => FailureKind::Port.because(format!("{address} cannot be listened on: {error}")),
        })
    };
    let listener = bind(&env.settings.address).await?;
    let (address, mut metrics_address) = (listener.address.clone(), None);
    tokio::spawn(listener.serve(env.tls.clone(), env.limits.connections_max, env.events.clone()));
    if let Some(wanted) = &env.settings.metrics_address {
        let listener = bind(wanted).await?;
        metrics_address = Some(listener.address.clone());
        tokio::spawn(metrics::serve(listener, env.events.clone()));
    }
    let metrics = metrics_address.as_ref().map(Address::to_string);
    env.logger.info(
        json!({ "address": address.to_string(), "metrics": metrics, "tls": env.tls.is_some() }),
        "listening",
    );
    Ok((address, metrics_address))
}

enum Next {
    Restart,
    Stopped,
    /// The process exits at once with this status.
    Exit(u8),
}

struct Host<'a> {
    supervisor: Option<&'a Supervisor>,
    is_stopping: bool,
    started_at: Time,
    backoff_ms: f64,
    /// The earliest time for the next life, once this one has ended.
    restart: Option<Time>,
    report_deadline: Time,
}

impl Host<'_> {
    /// Runs one life.
    async fn run(
        &mut self,
        node: &mut Node,
        events: &mut mpsc::UnboundedReceiver<Event>,
    ) -> Result<Next, Failure> {
        let mut sleep = std::pin::pin!(tokio::time::sleep(Duration::ZERO));
        let mut alarm = None;
        let turns = poll_fn(|context| {
            if let Some(next) = self.turn(node, events, context).transpose() {
                return Poll::Ready(next);
            }
            node.env.clock.charge();
            let wanted = node.env.clock.alarm();
            if let Some(time) = wanted {
                if std::mem::replace(&mut alarm, wanted) != wanted {
                    sleep.as_mut().reset(time.into());
                }
                if sleep.as_mut().poll(context).is_ready() {
                    context.waker().wake_by_ref();
                }
            }
            Poll::Pending
        });
        // A turn must visit every socket, however many there are.
        tokio::task::coop::unconstrained(turns).await
    }

    fn turn(
        &mut self,
        node: &mut Node,
        events: &mut mpsc::UnboundedReceiver<Event>,
        context: &mut Context,
    ) -> Result<Option<Next>, Failure> {
        while let Poll::Ready(Some(event)) = events.poll_recv(context) {
            if let Some(status) = self.handle(event, node) {
                return Ok(Some(Next::Exit(status)));
            }
        }
        let has_alarm = node.env.clock.take_alarm();
        node.turn(has_alarm);
        if let Some((reason, message)) = node.end.take() {
            self.handle_end(reason, message, &mut node.env)?;
        }
        if (has_alarm && node.env.clock.is_due(&mut self.report_deadline)) || node.env.has_changed {
            self.report(node);
        }
        if self.is_stopping && node.is_ended() {
            return Ok(Some(Next::Stopped));
        }
        let is_due = !node.is_flushing()
            && self.restart.as_mut().is_some_and(|time| node.env.clock.is_due(time));
        Ok(self.restart.take_if(|_| is_due).map(|_| Next::Restart))
    }

    /// Returns a status if the process must exit at once.
    fn handle(&mut self, event: Event, node: &mut Node) -> Option<u8> {
        match event {
            Event::Accepted(socket) => node.accept(socket),
            Event::Dialed { peer, attempt, result } => node.handle_dialed(peer, attempt, result),
            Event::Written(written) => node.handle_written(written),
            Event::Scrape(scrape) => scrape.answer(node),
            Event::Unauthenticated(reason) => {
                node.env.counters.count_refusal("unauthenticated");
                node.env.logger.warn(json!({ "reason": reason }), "a TLS handshake failed");
            }
            Event::Orphaned => return Some(0),
            // Ctrl-C reaches the whole process group. Only the supervisor acts on it.
            Event::Signal(libc::SIGINT) if self.supervisor.is_some() => {}
            Event::Signal(number) if self.supervisor.is_none() && self.is_stopping => {
                return Some(128 + number as u8);
            }
            Event::Signal(_) | Event::Control(ToNode::Stop) => {
                self.report(node);
                self.is_stopping = true;
                node.stop();
            }
            Event::Control(ToNode::Peers { addresses }) => {
                node.env.addresses = Some(addresses);
                node.connect();
            }
            Event::Control(ToNode::Report) => self.report(node),
            Event::Control(ToNode::Metrics) => self
                .supervisor?
                .send(json!({ "kind": "metrics", "metrics": metrics::collect(node) })),
            Event::Control(ToNode::Throttle { setting }) => node.env.clock.set_throttle(setting),
        }
        None
    }

    fn handle_end(
        &mut self,
        reason: EndReason,
        message: String,
        env: &mut Env,
    ) -> Result<(), Failure> {
        if env.clock.now() - self.started_at > BACKOFF_LONGEST_MS {
            self.backoff_ms = 0.0;
        }
        let delay_ms = match reason {
            EndReason::Failed(kind) => return Err(kind.because(message)),
            EndReason::Outdated => {
                // Otherwise an old copy would be accepted once it had been started often enough. The
                // node stops for good even if this write fails.
                if !env.role.durable.is_empty() {
                    let _ = env
                        .volume
                        .update(&env.disk, |volume| volume.retired = Some(message.clone()));
                }
                return Err(FailureKind::Log
                    .because(format!("{}: {message}; {LOST_DISK_REMEDY}", env.disk.name)));
            }
            EndReason::Sibling => 0.0,
            EndReason::Recoverable => {
                let next = (2.0 * self.backoff_ms).clamp(BACKOFF_FIRST_MS, BACKOFF_LONGEST_MS);
                std::mem::replace(&mut self.backoff_ms, next)
            }
        };
        env.logger
            .warn(json!({ "cause": message, "delayMs": delay_ms as u64 }), "restarting in place");
        self.restart = Some(env.clock.after(delay_ms));
        Ok(())
    }

    fn report(&mut self, node: &mut Node) {
        node.env.has_changed = false;
        if let Some(supervisor) = self.supervisor {
            supervisor.report(&node.status());
            self.report_deadline = node.env.clock.after_real(supervisor.status_ms);
        }
    }
}
