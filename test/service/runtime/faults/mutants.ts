/**
 * Mutants of the runtime, for mutation testing. Each is a text edit that introduces a plausible bug
 * (some were real), together with the test that must then fail. They are only ever applied to a
 * copy of the project.
 */

export interface Edit {
  /** Must occur exactly once in the file. */
  readonly from: string;
  readonly to: string;
}

export interface Mutant {
  readonly name: string;
  readonly file: string;
  readonly edits: readonly Edit[];
  /**
   * A substring of the full name of the killing test. A leading space anchors it at the start of
   * the name.
   */
  readonly test: string;
  readonly testFile: string;
}

const unit = (name: string): string => `test/service/runtime/${name}.test.ts`;
const faults = (name: string): string => `test/service/runtime/faults/${name}.test.ts`;

const edit = (from: string, to: string): readonly Edit[] => [{ from, to }];

/** Mutants that break durability. */
const disk: readonly Mutant[] = [
  {
    name: 'replies leave before the flush',
    file: 'src/service/runtime/node/node.ts',
    edits: edit('const needed = log?.appended ?? 0;', 'const needed = 0;'),
    test: 'a message waits for the flush only if it may depend on it',
    testFile: unit('node'),
  },
  {
    name: 'the log is written but not flushed',
    file: 'src/service/runtime/log/durable-log.ts',
    edits: edit('        await this.#file.sync();\n', ''),
    test: 'a power failure leaves an earlier state',
    testFile: unit('durable-log'),
  },
  {
    name: 'a snapshot is renamed before it is flushed',
    file: 'src/service/runtime/log/durable-log.ts',
    edits: edit('      await file.sync();\n', ''),
    test: 'a power failure leaves an earlier state',
    testFile: unit('durable-log'),
  },
  {
    name: 'the old log is removed before its snapshot exists',
    file: 'src/service/runtime/log/durable-log.ts',
    edits: edit('      full.close();\n', '      full.close();\n      this.#removeOld(tick);\n'),
    test: 'a power failure leaves an earlier state',
    testFile: unit('durable-log'),
  },
  {
    name: 'record checksums are ignored',
    file: 'src/service/runtime/log/record.ts',
    edits: edit(
      "return isIntact ? { kind: 'record', end }",
      "return isIntact || end > 0 ? { kind: 'record', end }",
    ),
    test: 'one flipped bit anywhere is reported',
    testFile: unit('durable-log'),
  },
  {
    name: 'corruption is mistaken for a torn write',
    file: 'src/service/runtime/log/record.ts',
    edits: edit("if (evidence !== null) return { kind: 'corrupt', at, reason: evidence };", ''),
    test: 'zeroed sectors are a torn write at the end',
    testFile: unit('durable-log'),
  },
  {
    name: 'the log of another plan is read',
    file: 'src/service/runtime/log/recovery.ts',
    edits: edit(
      'if (header.toString() !== JSON.stringify(recovery.owner)) {',
      "if (header.toString() === '') {",
    ),
    test: 'a file of another plan or node',
    testFile: unit('durable-log'),
  },
  {
    name: 'a failed flush counts as successful',
    file: 'src/service/runtime/log/durable-log.ts',
    edits: edit(
      'this.#events?.onFailed(thrown instanceof Error ? thrown.message : String(thrown));',
      'if (thrown instanceof Error) this.#events?.onFlushed(this.#appended);',
    ),
    test: 'stops the node and acknowledges nothing',
    testFile: unit('node'),
  },
  {
    name: 'a lost log is treated as a first start',
    file: 'src/service/runtime/node/runner.ts',
    edits: edit('if (isDurable && !hasLog && (', 'if (!isDurable && hasLog && ('),
    test: 'or one without its log, is refused at once',
    testFile: unit('membership'),
  },
  {
    name: 'a lost tail is mistaken for a torn write',
    file: 'src/service/runtime/log/recovery.ts',
    edits: edit('recovery.tick < tickMin', 'recovery.tick < 0'),
    test: 'whose damage looks like a torn write',
    testFile: unit('lost-data'),
  },
  {
    name: 'the marks of peers stay in memory',
    file: 'src/service/runtime/node/node.ts',
    edits: [
      { from: 'ticks.some(hasEffect) && !this.#writeMarks(false)', to: 'false' },
      { from: 'this.#isEnded() || !this.#writeMarks(false)', to: 'this.#isEnded()' },
    ],
    test: 'any one peer that it sends to refuses the copy',
    testFile: unit('lost-data'),
  },
  {
    name: 'a node acts on a message before it writes the mark ahead of it',
    file: 'src/service/runtime/node/node.ts',
    edits: edit('ticks.some(hasEffect) && !this.#writeMarks(false)', 'false'),
    test: 'a peer that has acted on a write refuses a copy without it',
    testFile: unit('lost-data'),
  },
  {
    name: 'a peer that gets no messages gets no marks',
    file: 'src/service/runtime/node/node.ts',
    edits: edit('      for (const link of this.#peerLinks) link.announce();\n', ''),
    test: 'any one peer that it sends to refuses the copy',
    testFile: unit('lost-data'),
  },
  {
    name: 'a new volume of a known peer is accepted',
    file: 'src/service/runtime/node/membership.ts',
    edits: edit('known.volume !== id', 'known.volume === undefined'),
    test: 'an empty one is refused for good',
    testFile: unit('membership'),
  },
  {
    name: 'one witness is enough to join',
    file: 'src/service/runtime/node/membership.ts',
    edits: edit('this.#acceptedBy.size < needed', 'this.#acceptedBy.size < 1'),
    test: 'a minority of peers that has lost its records',
    testFile: unit('membership'),
  },
  {
    name: 'a disk failure is retried',
    file: 'src/service/runtime/supervisor/restart-policy.ts',
    edits: edit("failure !== 'port' &&", "failure !== 'disk' &&"),
    test: 'is permanent',
    testFile: unit('restart-policy'),
  },
];

/** Mutants that break the wire protocol or message delivery. */
const wire: readonly Mutant[] = [
  {
    name: 'the length of a frame is not bounded',
    file: 'src/service/wire/frame-reader.ts',
    edits: edit('if (length > this.bytesMax) throw', 'if (length < 0) throw'),
    test: 'closes only that connection',
    testFile: unit('hostile-peers'),
  },
  {
    name: 'a bounds check of the decoder is off by one',
    file: 'src/service/wire/byte-reader.ts',
    edits: edit(
      'if (this.at + count > this.end) throw',
      'if (this.at + count > this.end + 1) throw',
    ),
    test: 'are rejected when truncated or followed by extra bytes',
    testFile: 'test/service/wire/fact-codec.test.ts',
  },
  {
    name: 'trailing bytes are ignored',
    file: 'src/service/wire/byte-reader.ts',
    edits: edit('if (this.at !== this.end) throw', 'if (this.at > this.end) throw'),
    test: 'are rejected when truncated or followed by extra bytes',
    testFile: 'test/service/wire/fact-codec.test.ts',
  },
  {
    name: 'the check of member ids is off by one',
    file: 'src/service/wire/value-codec.ts',
    edits: edit('if (value >= members) throw', 'if (value > members) throw'),
    test: 'values that no encoder produces',
    testFile: 'test/service/wire/fact-codec.test.ts',
  },
  {
    name: 'the plan hash is not checked',
    file: 'src/service/runtime/transport/inbound.ts',
    edits: edit('hello.plan !== plan', "hello.plan === ''"),
    test: 'another plan is refused with a reason',
    testFile: unit('hostile-peers'),
  },
  {
    name: 'the version is not checked',
    file: 'src/service/runtime/transport/inbound.ts',
    edits: edit(
      'if (hello.compart !== PROTOCOL_VERSION) {',
      'if (hello.compart > PROTOCOL_VERSION + 1) {',
    ),
    test: 'another version is refused with a reason',
    testFile: unit('hostile-peers'),
  },
  {
    name: "a node's certificate is not checked",
    file: 'src/service/runtime/transport/inbound.ts',
    edits: edit('(nodeIdentity(node.name)) === false', '(nodeIdentity(node.name)) === null'),
    test: 'is forbidden',
    testFile: unit('hostile-peers'),
  },
  {
    name: "a client's certificate is not checked",
    file: 'src/service/runtime/transport/inbound.ts',
    edits: edit('if (!isCovered &&', 'if (isCovered === null &&'),
    test: 'is forbidden',
    testFile: unit('hostile-peers'),
  },
  {
    name: 'a message may name another sender',
    file: 'src/service/runtime/transport/permissions.ts',
    edits: edit(' || id >= first + count', ''),
    test: 'is forbidden',
    testFile: unit('hostile-peers'),
  },
  {
    name: 'an old copy of a folder is accepted',
    file: 'src/service/runtime/node/membership.ts',
    edits: edit(' || lacksLife(process, known?.life ?? -1)', ''),
    test: 'a copy from before a restart',
    testFile: unit('membership'),
  },
  {
    name: 'a reconnection resets the sequence numbers',
    file: 'src/service/runtime/transport/inbound.ts',
    edits: edit('previous?.life === from.life', 'previous?.life === -1'),
    test: 'reliable messages arrive exactly once',
    testFile: unit('link'),
  },
  {
    name: 'three sends to one member count as a broadcast',
    file: 'src/service/runtime/node/dispatcher.ts',
    edits: edit(' || each.destination !== member', ''),
    test: 'even if they only resemble a broadcast',
    testFile: unit('dispatcher'),
  },
  {
    name: 'batched reliable broadcasts count as one message',
    file: 'src/service/runtime/transport/retransmit-buffer.ts',
    edits: edit('this.#last += count;', 'this.#last += 1;'),
    test: 'a disconnected member misses lossy broadcasts',
    testFile: unit('dispatcher'),
  },
  {
    name: 'delivered messages are retransmitted',
    file: 'src/service/runtime/transport/link.ts',
    edits: [
      {
        from: '      this.#unacked.discard(this.#checkSent(received));\n    } else {',
        to: '      this.#checkSent(received);\n    } else {',
      },
    ],
    test: 'reliable messages arrive exactly once',
    testFile: unit('link'),
  },
  {
    name: 'reliable messages are dropped like lossy ones',
    file: 'src/service/runtime/transport/link.ts',
    edits: edit('if (!sequenced && (!isOpen || this.#isSlow)) {', 'if (!isOpen || this.#isSlow) {'),
    test: 'reliable messages arrive exactly once',
    testFile: unit('link'),
  },
  {
    name: 'a restarted process receives old messages again',
    file: 'src/service/runtime/transport/link.ts',
    edits: edit('counters.lostWithPeer += this.#unacked.discard(this.#lastSent);', ''),
    test: 'a restarted process does not receive messages',
    testFile: unit('link'),
  },
];

/** Mutants that break timing or resource limits. */
const bounds: readonly Mutant[] = [
  {
    name: 'back-pressure is off',
    file: 'src/service/runtime/node/node.ts',
    edits: edit(
      'this.#inbound.pauseReading(waiting > 4 ? all : clients);',
      "this.#inbound.pauseReading('none');",
    ),
    test: 'back-pressure keeps excess requests at the clients',
    testFile: unit('node'),
  },
  {
    name: 'the backlog of a client is unbounded',
    file: 'src/service/runtime/transport/client-port.ts',
    edits: edit('this.#stream.queued() > queueMax', 'this.#stream.queued() > 1e12'),
    test: 'a client that stops reading is disconnected',
    testFile: unit('hostile-peers'),
  },
  {
    name: 'a peer that stops reading stays connected',
    file: 'src/service/runtime/transport/link.ts',
    edits: edit('clock.now() - this.#drainedAt > limits.frameMs', 'clock.now() < this.#drainedAt'),
    test: 'a node that stops reading loses lossy messages',
    testFile: unit('link'),
  },
  {
    name: 'the handshake has no timeout',
    file: 'src/service/runtime/transport/inbound.ts',
    edits: edit(
      'connection.cancelHandshakeTimeout = clock.after(limits.handshakeMs, () => {',
      'connection.cancelHandshakeTimeout = clock.after(1e9, () => {',
    ),
    test: 'a peer that sends nothing or half a hello',
    testFile: unit('hostile-peers'),
  },
  {
    name: 'an incomplete frame has no timeout',
    file: 'src/service/runtime/transport/inbound.ts',
    edits: edit('now - connection.progressAt > limits.frameMs', 'now < connection.progressAt'),
    test: 'a peer that never finishes a frame',
    testFile: unit('hostile-peers'),
  },
  {
    name: 'the number of connections is unbounded',
    file: 'src/service/runtime/transport/inbound.ts',
    edits: edit('same.length > limits.connectionsMax', 'same.length < 0'),
    test: 'connections beyond the limit are refused',
    testFile: unit('hostile-peers'),
  },
  {
    name: 'a deleted fact expires',
    file: 'src/service/runtime/node/node.ts',
    edits: edit(
      'group.filter(({ site, fact }) => this.#evaluator.isArmed(site, fact))',
      'group.filter(() => true)',
    ),
    test: 'timers fire repeatedly',
    testFile: unit('node'),
  },
  {
    name: 'a stopping node does not drain',
    file: 'src/service/runtime/node/node.ts',
    edits: edit('if (wasRunning) this.#poll();', 'if (wasRunning) this.#end();'),
    test: 'a stopping node answers earlier requests',
    testFile: unit('node'),
  },
];

/** Mutants that break supervision, or the fault tolerance of a protocol. */
const members: readonly Mutant[] = [
  {
    name: 'a process with volatile state restarts alone',
    file: 'src/service/runtime/node/membership.ts',
    edits: edit('if (process.restartsAlone) this.#pinned', 'this.#pinned'),
    test: 'restarts the others in place',
    testFile: unit('membership'),
  },
  {
    name: 'siblings outlive their hub',
    file: 'src/service/runtime/node/membership.ts',
    edits: edit(
      'if (!this.#pin(peer, process.life)) return notReady;\n      this.#incarnation',
      'this.#incarnation',
    ),
    test: 'restarts the others in place',
    testFile: unit('membership'),
  },
  {
    name: 'processes outlive their supervisor',
    file: 'src/service/runtime/host-process.ts',
    edits: edit("process.on('disconnect', () => process.exit(0));", ''),
    test: 'all processes exit when the supervisor dies',
    testFile: unit('processes'),
  },
  {
    name: 'votes are not durable',
    file: 'protocols/paxos.ir',
    edits: [
      { from: 'durable relation log(', to: 'relation log(' },
      {
        from: 'p2b@i(me, x, s, n) :~ stable log(x, s, n, i)\n    p2b@i(me, x, s, n) :~ p2a(i, x, s, n), stable log(x, s, n, i)',
        to: 'p2b@i(me, x, s, n) :~ log(x, s, n, i)\n    p2b@i(me, x, s, n) :~ p2a(i, x, s, n), log(x, s, n, i)',
      },
      { from: '=> stable log@a(x, s, n, i)', to: '=> log@a(x, s, n, i)' },
    ],
    test: 'no vote counts before it is on disk',
    testFile: faults('disks'),
  },
  {
    name: 'one vote is enough',
    file: 'protocols/paxos.ir',
    edits: edit(
      'commit(x, s) :- p2b(_, x, s, n), tally(k, s, n), k >= phase2',
      'commit(x, s) :- p2b(_, x, s, n), tally(k, s, n), k > 0',
    ),
    test: ' paxos stays correct on a faulty network',
    testFile: faults('partitions'),
  },
  {
    name: 'a retried request is executed again',
    file: 'protocols/std/sessions.ir',
    edits: edit('last < id,', 'last <= id,'),
    test: 'a request is executed once',
    testFile: faults('hostile'),
  },
  {
    name: 'a participant loses its vote in a crash',
    file: 'protocols/2pc-recovery.ir',
    edits: [
      { from: 'durable relation prepared(', to: 'relation prepared(' },
      {
        from: 'vote@l(me, c, id, true) :~ stable prepared(c, id, _), coordinator(l)',
        to: 'vote@l(me, c, id, true) :~ prepared(c, id, _), coordinator(l)',
      },
      {
        from: 'voteReq(c, id, _, _), stable prepared(c, id, _), coordinator(l)',
        to: 'voteReq(c, id, _, _), prepared(c, id, _), coordinator(l)',
      },
      { from: 'outcome(c, id, ok), stable prepared(', to: 'outcome(c, id, ok), prepared(' },
      { from: '=> stable prepared@p(c, id, _)', to: '=> prepared@p(c, id, _)' },
    ],
    test: 'is atomic when all processes are killed at once',
    testFile: faults('commits'),
  },
  {
    name: 'a transaction commits with one vote missing',
    file: 'protocols/2pc-recovery.ir',
    edits: edit(
      'commits(c, id, x) :- tally(n, c, id), n == participants',
      'commits(c, id, x) :- tally(n, c, id), n + 1 == participants',
    ),
    test: 'is atomic when processes are killed one or two at a time',
    testFile: faults('commits'),
  },
];

export const mutants: readonly Mutant[] = [...disk, ...wire, ...bounds, ...members];
