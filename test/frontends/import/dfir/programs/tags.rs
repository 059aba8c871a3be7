//! Replicas of a map from topics to sets of tags, which gossip their whole state.

type Tags = MapUnionHashMap<String, SetUnionHashSet<String>>;

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Message {
    Tag { topic: String, tag: String },
    Ask { topic: String },
    Answer { topic: String, tags: HashSet<String> },
    Sync(Tags),
}

fn one_tag(topic: String, tag: String) -> Tags {
    MapUnionHashMap::new_from([(topic, SetUnionHashSet::new_from([tag]))])
}

pub async fn run_replica(outbound: UdpSink, inbound: UdpStream, peers: Vec<SocketAddr>) {
    let period = Duration::from_millis(50);
    let mut flow = hydroflow_syntax! {
        received = source_stream_serde(inbound)
            -> map(Result::unwrap)
            -> demux(|(message, from), var_args!(updates, questions, ignored)| match message {
                Message::Tag { topic, tag } => updates.give(one_tag(topic, tag)),
                Message::Sync(state) => updates.give(state),
                Message::Ask { topic } => questions.give((topic, from)),
                other => ignored.give(other),
            });
        received[ignored] -> null();
        out = merge() -> dest_sink_serde(outbound);

        known = received[updates] -> lattice_fold::<'static>(Tags::default) -> tee();

        received[questions] -> [input]answers;
        known -> [single]answers;
        answers = cross_singleton()
            -> map(|((topic, from), state)| {
                let tags = state.as_reveal_ref().get(&topic).cloned().unwrap_or_default();
                (Message::Answer { topic, tags: tags.into_reveal() }, from)
            })
            -> out;

        // Anti-entropy: tell all peers everything, now and then.
        source_interval(period) -> [0]round;
        known -> [1]round;
        round = cross_join::<'tick>()
            -> flat_map(|(_, state)| peers.iter().map(move |peer| (Message::Sync(state.clone()), *peer)))
            -> out;
    };
    flow.run().await;
}
