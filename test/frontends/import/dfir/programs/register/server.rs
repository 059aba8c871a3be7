use dfir_rs::dfir_syntax;
use dfir_rs::util::{UdpSink, UdpStream};

use crate::protocol::{Reply, Request, Routed, Versioned};

pub async fn run_store(outbound: UdpSink, inbound: UdpStream) {
    let mut flow = dfir_syntax! {
        requests = source_stream_serde(inbound)
            -> filter_map(|received| received.ok())
            -> map(Routed::from)
            -> demux_enum::<Routed>();
        replies = union() -> dest_sink_serde(outbound);

        // Every write is acknowledged, and the greatest version stays.
        writes = requests[Write] -> tee();
        writes -> map(|(key, _, from)| (Reply::Written { key }, from)) -> replies;
        cells = writes
            -> map(|(key, entry, _)| (key, entry))
            -> reduce_keyed::<'static>(|kept: &mut Versioned, new| {
                if new > *kept {
                    *kept = new;
                }
            })
            -> tee();

        // A read of an unknown key finds nothing.
        reads = requests[Read] -> tee();
        reads -> [0]hits;
        cells -> [1]hits;
        hits = join::<'tick, 'tick>()
            -> map(|(key, (from, cell))| (Reply::Found { key, text: Some(cell.text) }, from))
            -> replies;
        reads -> [pos]misses;
        cells -> map(|cell| cell.0) -> [neg]misses;
        misses = anti_join()
            -> map(|(key, from)| (Reply::Found { key, text: None }, from))
            -> replies;
    };
    flow.run().await;
}
