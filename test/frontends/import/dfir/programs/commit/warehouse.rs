use crate::protocol::{Message, STOCK};

pub async fn run_warehouse(outbound: UdpSink, inbound: UdpStream) {
    let mut flow = dfir_syntax! {
        source_stream_serde(inbound)
            -> map(Result::unwrap)
            -> filter_map(|(message, from)| match message {
                Message::Prepare { xid, quantity } if quantity >= 0 => {
                    Some((Message::Ballot { xid, agrees: quantity <= STOCK }, from))
                }
                _ => None,
            })
            -> dest_sink_serde(outbound);
    };
    flow.run().await;
}
