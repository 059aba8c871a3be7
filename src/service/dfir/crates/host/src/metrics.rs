//! The Prometheus metrics and the health checks of a node, as in `src/service/runtime/metrics.ts`.

use crate::clock::cpu_ms;
use crate::event::{Event, Events};
use crate::net::Listener;
use crate::net::socket::Socket;
use crate::node::Node;
use crate::status::resident_bytes;
use serde::{Serialize, Serializer};
use std::future::poll_fn;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, oneshot};

/// The upper bounds of the buckets are 4^n / 2^14 seconds.
const BUCKETS: usize = 9;
/// Strangers must not use up the file descriptors that the log and the peers need.
const CONNECTIONS_MAX: usize = 256;
const REQUEST_BYTES_MAX: usize = 16 << 10;
const REQUEST_TIME: Duration = Duration::from_secs(5);

#[derive(Default)]
pub struct Histogram {
    /// The last bucket has no bound.
    counts: [u64; BUCKETS + 1],
    seconds: f64,
}

impl Histogram {
    pub fn observe(&mut self, ms: f64) {
        self.seconds += ms / 1e3;
        self.counts[(0..BUCKETS).find(|&at| ms / 1e3 <= bound(at)).unwrap_or(BUCKETS)] += 1;
    }
}

fn bound(bucket: usize) -> f64 {
    f64::from(1 << (2 * bucket)) / f64::from(1 << 14)
}

#[derive(Default)]
pub struct Timings {
    pub batch: Histogram,
    pub flush: Histogram,
    pub quota: Histogram,
}

/// One metric, in the JSON form of `prom-client`, which the supervisor expects.
#[derive(Serialize)]
pub struct Metric {
    name: &'static str,
    help: &'static str,
    r#type: &'static str,
    aggregator: &'static str,
    values: Vec<Series>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Series {
    metric_name: String,
    #[serde(serialize_with = "as_map")]
    labels: Vec<(&'static str, String)>,
    value: f64,
}

fn as_map<S: Serializer>(labels: &[(&str, String)], to: S) -> Result<S::Ok, S::Error> {
    to.collect_map(labels.iter().cloned())
}

pub fn collect(node: &Node) -> Vec<Metric> {
    let (status, env) = (node.status(), &node.env);
    let series = |metric_name: String, label: Option<(&'static str, String)>, value: f64| {
        let labels = label.into_iter().chain([("node", env.me.name.clone())]).collect();
        Series { metric_name, labels, value }
    };
    let metric =
        |r#type, name, help, values| Metric { name, help, r#type, aggregator: "sum", values };
    let single = |kind, name: &'static str, help, value| {
        metric(kind, name, help, vec![series(name.into(), None, value)])
    };
    let counter = |name, help, value| single("counter", name, help, value);
    let gauge = |name, help, value| single("gauge", name, help, value);
    let histogram = |name, help, Histogram { counts, seconds }: &Histogram| {
        let below = |bucket: usize| counts[..=bucket].iter().sum::<u64>() as f64;
        let label =
            |bucket| if bucket < BUCKETS { bound(bucket).to_string() } else { "+Inf".into() };
        let buckets = (0..=BUCKETS)
            .map(|at| series(format!("{name}_bucket"), Some(("le", label(at))), below(at)));
        let totals = [
            series(format!("{name}_sum"), None, *seconds),
            series(format!("{name}_count"), None, below(BUCKETS)),
        ];
        metric("histogram", name, help, buckets.chain(totals).collect())
    };
    let refused = "compart_connections_refused_total";
    let reasons = status.counters.refused.iter();
    let reasons = reasons.map(|(reason, &count)| {
        series(refused.into(), Some(("reason", reason.clone())), count as f64)
    });
    let totals = status.counters.totals().into_iter();
    let mut metrics: Vec<_> =
        totals.map(|(name, help, value)| counter(name, help, value as f64)).collect();
    metrics.extend([
        gauge(
            "compart_ready",
            "Whether the node can serve.",
            f64::from(status.waits_for.is_none()),
        ),
        gauge(
            "compart_incarnation",
            "The incarnation of the node's member.",
            status.incarnation as f64,
        ),
        gauge(
            "compart_inbox_messages",
            "Inputs that wait for admission or for a tick.",
            status.inbox as f64,
        ),
        gauge("compart_queued_bytes", "Bytes queued for peers and clients.", status.queued as f64),
        gauge(
            "compart_held_messages",
            "Messages that wait for a flush of the log.",
            status.held as f64,
        ),
        gauge("compart_connections", "Open inbound connections.", status.connections as f64),
        counter(
            "compart_restarts_total",
            "Restarts with this folder, in a new process or in place.",
            status.starts as f64 - 1.0,
        ),
        counter("process_cpu_seconds_total", "User and system CPU time.", cpu_ms() / 1e3),
        gauge("process_resident_memory_bytes", "Resident memory.", resident_bytes() as f64),
        gauge("process_start_time_seconds", "Start time since 1970.", env.started_ms / 1e3),
        metric("counter", refused, "Connections refused, by reason.", reasons.collect()),
        histogram(
            "compart_batch_duration_seconds",
            "Time to evaluate one batch of inputs.",
            &env.timings.batch,
        ),
        histogram(
            "compart_flush_duration_seconds",
            "Time until a write to the log is durable.",
            &env.timings.flush,
        ),
        histogram(
            "compart_quota_duration_seconds",
            "Time in which the whole deployment finishes the requests that were admitted together.",
            &env.timings.quota,
        ),
    ]);
    metrics.extend(env.tls.as_ref().map(|tls| {
        gauge(
            "compart_certificate_expiry_timestamp_seconds",
            "When the certificate expires.",
            tls.expiry as f64,
        )
    }));
    metrics
}

/// Prints the text format of Prometheus. No label value needs an escape.
fn print(metrics: &[Metric]) -> String {
    let mut text = String::new();
    for Metric { name, help, r#type: kind, values, .. } in metrics {
        text += &format!("# HELP {name} {help}\n# TYPE {name} {kind}\n");
        for Series { metric_name, labels, value } in values {
            let labels: Vec<_> =
                labels.iter().map(|(label, value)| format!("{label}=\"{value}\"")).collect();
            text += &format!("{metric_name}{{{}}} {value}\n", labels.join(","));
        }
    }
    text
}

/// An HTTP request. The event loop answers it, so an answer shows that the loop runs.
pub struct Scrape {
    path: String,
    has_body: bool,
    response: oneshot::Sender<String>,
}

impl Scrape {
    pub fn answer(self, node: &Node) {
        let plain = "text/plain";
        let (code, kind, body) = match (self.path.as_str(), node.status().waits_for) {
            ("/metrics", _) => {
                ("200 OK", "text/plain; version=0.0.4; charset=utf-8", print(&collect(node)))
            }
            ("/readyz/links", None) if !node.status().connected => {
                ("503 Service Unavailable", plain, "waiting for a link\n".into())
            }
            ("/healthz", _) | ("/readyz" | "/readyz/links", None) => {
                ("200 OK", plain, "ok\n".into())
            }
            ("/readyz" | "/readyz/links", Some(what)) => {
                ("503 Service Unavailable", plain, format!("waiting for {what}\n"))
            }
            _ => ("404 Not Found", plain, "the paths are /metrics, /healthz and /readyz\n".into()),
        };
        let head =
            format!("content-type: {kind}\r\ncontent-length: {}\r\nconnection: close", body.len());
        let body = if self.has_body { body.as_str() } else { "" };
        let _ = self.response.send(format!("HTTP/1.1 {code}\r\n{head}\r\n\r\n{body}"));
    }
}

/// Serves one request on each connection.
pub async fn serve(listener: Listener, events: Events) {
    let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let socket = listener.accept().await;
        let Ok(slot) = slots.clone().try_acquire_owned() else { continue };
        let exchange = tokio::time::timeout(REQUEST_TIME, exchange(socket, events.clone()));
        tokio::spawn(async move { drop((exchange.await, slot)) });
    }
}

async fn exchange(socket: socket2::Socket, events: Events) -> io::Result<()> {
    let mut socket = Socket::open(socket, None).await?;
    let mut request = Vec::new();
    while !request.windows(4).any(|bytes| bytes == b"\r\n\r\n") {
        if request.len() > REQUEST_BYTES_MAX {
            return Ok(());
        }
        poll_fn(|context| socket.poll_read(context, &mut request)).await?;
    }
    let request = String::from_utf8_lossy(&request);
    let path = request.split([' ', '?']).nth(1).unwrap_or("").into();
    let (response, answer) = oneshot::channel();
    events.send(Event::Scrape(Scrape { path, has_body: !request.starts_with("HEAD "), response }));
    socket.queue(answer.await.unwrap_or_default().as_bytes());
    poll_fn(|context| socket.poll_flush(context)).await
}
