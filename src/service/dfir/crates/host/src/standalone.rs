//! The command line of a process without a supervisor. It is that of `optimize node`, without the
//! plan, which is compiled in.

use crate::clock::wall_clock_ms;
use crate::logger::iso_time;
use crate::manifest::Manifest;
use crate::net::tls::{Tls, node_identity};
use crate::settings::{Address, Batching, Credentials, Durability, OnFault, Settings};
use serde_json::Value;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

const PEERS_SCHEMA: &str = "compart/peers@1";

pub const HELP: &str = "\
Runs one node of the compiled plan until SIGTERM. Nodes may start in any order, on any machines.

  --name <node>           the node to run, such as acceptor:0 (required)
  --peers <file>          a JSON file with the address of each node (required)
  --folder <folder>       where to keep this node's state (required)
  --credentials <folder>  the output of `optimize credentials`, or this node's part of it
                          (default: credentials, beside the peers file)
  --listen <host:port>    the address to listen on (default: from the peers file)
  --metrics <host:port>   where to serve metrics and health (default: likewise)
  --wait-for-peers        serve only after every peer has found the folder up to date
  --durability <kind>     when durable facts are synced to disk: none, group (default) or each
  --batching <kind>       messages per tick: tick (all that have arrived; default) or none (one)
  --on-fault <kind>       when a clause faults: skip what faulted (default), or stop the node
  --insecure              use no TLS, so that anyone can pose as a node or a client
  --client-ids <n>        number of client ids (default: 4096)
  --seed <n>              seed of random delays (default: 0)
  --limit-ticks <n>       ticks without input within which the node must settle
";

/// The value of each flag. An error of any method is a message for the user.
struct Flags(BTreeMap<String, String>);

impl Flags {
    fn parse(arguments: &[String]) -> Result<Flags, String> {
        let mut flags = BTreeMap::new();
        let mut rest = arguments.iter().map(String::as_str);
        while let Some(argument) = rest.next() {
            let (flag, inline) = argument
                .split_once('=')
                .map_or((argument, None), |(flag, value)| (flag, Some(value)));
            if !HELP
                .lines()
                .any(|line| flag.starts_with("--") && line.split_whitespace().next() == Some(flag))
            {
                return Err(format!("unknown argument `{argument}`; see --help"));
            }
            let is_switch = ["--insecure", "--wait-for-peers"].contains(&flag);
            let value = match (is_switch, inline) {
                (true, Some(_)) => return Err(format!("{flag} takes no value")),
                (true, None) => "",
                _ => inline.or_else(|| rest.next()).ok_or(format!("{flag} needs a value"))?,
            };
            flags.insert(flag.into(), value.into());
        }
        Ok(Flags(flags))
    }

    fn required(&self, flag: &str) -> Result<&String, String> {
        self.0.get(flag).ok_or(format!("{flag} is required; see --help"))
    }

    fn read<T>(
        &self,
        flag: &str,
        expected: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, String> {
        let read = |text: &String| {
            parse(text).ok_or(format!("{flag} is `{text}`, but must be {expected}"))
        };
        self.0.get(flag).map(read).transpose()
    }

    fn choice<T: serde::de::DeserializeOwned>(
        &self,
        flag: &str,
        choices: &str,
    ) -> Result<Option<T>, String> {
        self.read(flag, choices, |text| serde_json::from_value(text.into()).ok())
    }

    fn integer(&self, flag: &str, range: RangeInclusive<u64>) -> Result<Option<u64>, String> {
        let expected = format!("an integer from {} to {}", range.start(), range.end());
        self.read(flag, &expected, |text| text.parse().ok().filter(|value| range.contains(value)))
    }
}

/// Returns the settings and the address of each node. An error is a message for the user.
pub fn read(
    manifest: &Manifest,
    arguments: &[String],
) -> Result<(Settings, Vec<Option<Address>>), String> {
    let standalone = manifest.standalone.as_ref();
    let standalone = standalone
        .ok_or("this binary needs `optimize run`; build one from `optimize emit --format dfir`")?;
    let flags = Flags::parse(arguments)?;
    let names: Vec<&str> = manifest.nodes.iter().map(|node| node.name.as_str()).collect();
    // Folders and pods are named without `:` and `/`, so that spelling is accepted too.
    let wanted = flags.required("--name")?;
    let index = names.iter().position(|name| name == wanted || file_name_of(name) == *wanted);
    let index =
        index.ok_or(format!("--name is `{wanted}`, but must be one of {}", names.join(", ")))?;
    let mut limits = standalone.limits.clone();
    limits.exec.on_fault = flags.choice("--on-fault", "skip or stop")?.unwrap_or(OnFault::Skip);
    limits.exec.settle_ticks_max =
        flags.integer("--limit-ticks", 1..=(1 << 53) - 1)?.unwrap_or(limits.exec.settle_ticks_max);
    let (peers_file, folder) = (flags.required("--peers")?, flags.required("--folder")?);
    let peers = read_peers(peers_file, &names)
        .map_err(|problem| format!("cannot use {peers_file}: {problem}"))?;
    let mut settings = Settings {
        name: names[index].into(),
        program_record: standalone.program_record.clone(),
        retry_ms: standalone.retry_ms,
        clients: flags.integer("--client-ids", 1..=10_000_000)?.unwrap_or(4096) as u32,
        batching: flags.choice("--batching", "tick or none")?.unwrap_or(Batching::Tick),
        durability: flags
            .choice("--durability", "none, group or each")?
            .unwrap_or(Durability::Group),
        limits,
        seed: flags.integer("--seed", 0..=(1 << 31) - 1)?.unwrap_or(0),
        address: flags
            .read("--listen", "HOST:PORT", Address::parse)?
            .unwrap_or(peers[index].0.clone()),
        metrics_address: flags
            .read("--metrics", "HOST:PORT", Address::parse)?
            .or(peers[index].1.clone()),
        credentials: None,
        folder: folder.clone(),
        expects_data: false,
        waits_for_peers: flags.0.contains_key("--wait-for-peers"),
    };
    if !flags.0.contains_key("--insecure") {
        let folder = flags
            .0
            .get("--credentials")
            .map_or(Path::new(peers_file).with_file_name("credentials"), PathBuf::from);
        let credentials = read_credentials(&folder, &settings.name).map_err(|problem| {
            let help = "issue them with `optimize credentials`, or use --insecure";
            format!("cannot use the credentials in {}: {problem}; {help}", folder.display())
        });
        settings.credentials = Some(credentials?);
    }
    Ok((settings, peers.into_iter().map(|(address, _)| Some(address)).collect()))
}

fn file_name_of(node: &str) -> String {
    node.replace([':', '/'], "-")
}

/// Returns the address of each node and of its metrics.
fn read_peers(file: &str, names: &[&str]) -> Result<Vec<(Address, Option<Address>)>, String> {
    let text = std::fs::read_to_string(file).map_err(|error| error.to_string())?;
    let document: Value =
        serde_json::from_str(&text).map_err(|error| format!("it is not JSON ({error})"))?;
    if document["schema"] != PEERS_SCHEMA {
        let entry = format!(r#""{}": {{"address": "HOST:PORT"}}"#, names[0]);
        return Err(format!(
            r#"it must have the form {{"schema": "{PEERS_SCHEMA}", "nodes": {{{entry}}}}}"#
        ));
    }
    let read_entry = |&name: &&str| {
        let entry =
            document["nodes"].get(name).ok_or(format!("\"nodes\" has no entry for {name}"))?;
        let address = |field| {
            entry[field]
                .as_str()
                .and_then(Address::parse)
                .ok_or(format!("\"{field}\" of {name} must be HOST:PORT"))
        };
        Ok((address("address")?, entry.get("metrics").map(|_| address("metrics")).transpose()?))
    };
    names.iter().map(read_entry).collect()
}

/// Reads a node's credentials, and checks what every peer would otherwise reject without a reason.
fn read_credentials(folder: &Path, name: &str) -> Result<Credentials, String> {
    let own = folder.join("nodes").join(file_name_of(name));
    let read = |file: &str| {
        let path = if own.exists() { own.join(file) } else { folder.join(file) };
        std::fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))
    };
    let credentials =
        Credentials { ca: read("ca.crt")?, cert: read("tls.crt")?, key: read("tls.key")? };
    let tls = Tls::new(&credentials).map_err(|error| error.to_string())?;
    if !tls.identities.contains(&node_identity(name)) {
        return Err(format!(
            "the certificate is for {}, not for {name}",
            tls.identities.join(", ")
        ));
    }
    if tls.expiry * 1000 < wall_clock_ms() as u64 {
        return Err(format!("they expired on {}", iso_time(tls.expiry * 1000)));
    }
    Ok(credentials)
}
