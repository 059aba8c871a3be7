use crate::protocol::{Message, Verdict};

pub async fn run_coordinator(outbound: UdpSink, inbound: UdpStream, warehouses: Vec<SocketAddr>) {
    let quorum = warehouses.len();
    let mut flow = dfir_syntax! {
        inbox = source_stream_serde(inbound) -> map(Result::unwrap) -> tee();
        outbox = union() -> dest_sink_serde(outbound);

        orders = inbox
            -> filter_map(|(message, from)| {
                let Message::Order { xid, quantity } = message else { return None };
                Some((xid, quantity, from))
            })
            -> tee();
        orders
            -> flat_map(|(xid, quantity, _)| {
                warehouses.iter().map(move |&to| (Message::Prepare { xid, quantity }, to))
            })
            -> outbox;

        // A ballot counts once, however often it arrives.
        tally = inbox
            -> filter_map(|(message, from)| match message {
                Message::Ballot { xid, agrees } => Some((xid, agrees, from)),
                _ => None,
            })
            -> unique::<'static>()
            -> map(|(xid, agrees, _)| (xid, agrees))
            -> fold_keyed::<'static>(|| (0, true), |(votes, unanimous), agrees| {
                *votes += 1;
                *unanimous = *unanimous && agrees;
            });
        tally -> filter(|(_, (votes, _))| *votes == quorum) -> [0]decided;
        orders -> map(|(xid, _, from)| (xid, from)) -> [1]decided;
        decided = join::<'tick, 'static>()
            -> map(|(xid, ((_, unanimous), from))| {
                let verdict = if unanimous { Verdict::Commit } else { Verdict::Abort };
                (Message::Outcome { xid, verdict }, from)
            })
            -> outbox;
    };
    flow.run().await;
}
