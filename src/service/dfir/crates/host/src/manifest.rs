//! What the host knows about a plan. `src/service/dfir/manifest.ts` writes it.

use crate::settings::Limits;
use crate::wire::shape::Shape;
use serde::Deserialize;

#[derive(Deserialize)]
pub struct Manifest {
    /// The plan hash.
    pub plan: String,
    pub roles: Vec<Role>,
    pub channels: Vec<Channel>,
    pub nodes: Vec<NodeInfo>,
    /// `None` if the binary was built for the supervisor only.
    pub standalone: Option<Standalone>,
}

/// An external role has only the first three fields.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Role {
    pub name: String,
    pub members: u64,
    pub is_external: bool,
    /// Its nodes are numbered from here, by group, then by member, and then by partition.
    pub first_node: usize,
    pub groups: usize,
    pub parts: usize,
    pub timers_ms: Vec<f64>,
    pub delays_ms: Vec<f64>,
    /// The shape of the facts of each durable relation.
    pub durable: Vec<Shape>,
    pub clauses: Vec<String>,
    pub restarts_alone: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Channel {
    pub name: String,
    /// `from` and `to` index the roles.
    pub from: usize,
    pub to: usize,
    pub shape: Shape,
    /// True if its messages are numbered, and retransmitted until they are acknowledged.
    pub is_sequenced: bool,
    /// True if admission control may drop a request on it.
    pub may_shed: bool,
    /// True if both ends are in one family, so that the receiver has the sender's group.
    pub stays_in_group: bool,
    /// The place at which a request names its client.
    pub sender_path: Option<Path>,
}

/// The index of a column, and then indexes into nested tuples.
pub type Path = Vec<usize>;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeInfo {
    pub index: usize,
    pub name: String,
    pub role: usize,
    pub member: u64,
    pub group: usize,
    /// `group * partitions + partition`.
    pub part: u64,
    /// The fault domain, which all nodes of one member share.
    pub domain: usize,
    /// The node that leads this member through restarts and pauses.
    pub hub: usize,
    /// The nodes that this one connects to.
    pub links: Vec<usize>,
    /// The nodes that record the identity of this one's folder.
    pub witnesses: Vec<usize>,
    /// True if the node is durable and none of its witnesses is.
    pub is_unwitnessed: bool,
    pub accepts: Vec<Accepted>,
}

/// The nodes `from` may send on `channel`, with their own member number at each path.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Accepted {
    pub from: Vec<usize>,
    pub channel: usize,
    pub sender_paths: Vec<Path>,
}

/// The settings that a supervisor would otherwise supply.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Standalone {
    pub program_record: String,
    pub retry_ms: Option<f64>,
    pub limits: Limits,
}

impl Manifest {
    /// Returns true if the node keeps facts on disk.
    pub fn is_durable(&self, node: &NodeInfo) -> bool {
        !self.roles[node.role].durable.is_empty()
    }

    /// Returns the other nodes of a node's member.
    pub fn siblings(&self, node: &NodeInfo) -> Vec<usize> {
        let is_sibling = |each: &&NodeInfo| each.domain == node.domain && each.index != node.index;
        self.nodes.iter().filter(is_sibling).map(|each| each.index).collect()
    }

    /// Counts the members with the role and group of `like` that have a node among `nodes`.
    pub fn count_members(&self, nodes: &[usize], like: &NodeInfo) -> u64 {
        let is_alike = |node: &&NodeInfo| node.role == like.role && node.group == like.group;
        let of_role = nodes.iter().map(|&index| &self.nodes[index]).filter(is_alike);
        let members: std::collections::BTreeSet<u64> = of_role.map(|node| node.member).collect();
        members.len() as u64
    }
}
