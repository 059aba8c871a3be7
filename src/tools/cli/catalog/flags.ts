/** Every flag of the command line. A flag is defined only here, so it has one meaning everywhere. */

export interface Flag {
  readonly help: string;
  /** The placeholder of the value, in square brackets if it is optional. A switch has none. */
  readonly value?: string;
  readonly short?: string;
  readonly default?: string;
  readonly isRepeatable?: true;
}

export const flags = {
  // Loading a program
  set: { value: '<name=value>', help: 'override a parameter of the program', isRepeatable: true },
  tolerate: { value: '<f>', help: 'replicate the state, so that f members may fail' },
  log: { value: '<name>', help: 'the log: paxos (default), raft, vr or a .ir file' },
  consistency: {
    value: '<level>',
    help: 'linearizable, or convergent to avoid a log where possible',
  },
  functions: { value: '<file.mjs>', help: "a module with the program's extern functions" },

  // Choosing a plan
  cost: { value: '<objective>', short: 'c', help: 'throughput, latency, machines or dollars' },
  machines: { value: '<n>', help: 'the most machines to use' },
  target: { value: '<rate>', help: 'commands per second to reach, such as 50k' },
  latency: { value: '<ms>', help: 'the highest predicted latency of one command, without load' },
  cores: { value: '<n>', help: 'the most hosts (processes) on one machine (default: 1)' },
  zones: { value: '<n>', help: 'spread the machines over n zones, and survive the loss of one' },
  'zone-delay': { value: '<ms>', help: 'the one-way delay between zones (default: 1)' },
  via: { value: '<transport>', help: 'plan for requests that pass through the gateway: http' },
  'route-clients': { help: 'let clients address partitions themselves, without a relay' },
  'no-partition': { help: 'keep each sequential role in one group' },
  model: { value: '<name>', help: 'the cost model: node, dfir, published or a JSON file' },
  rules: { value: '<list>', help: 'the rewrite rules: all (default), published or their names' },
  alternative: { value: '<name>', help: 'take the best plan of a shape that `trace` lists' },
  'certified-only': { help: 'use only rewrites that are proved, which is the default' },
  'allow-uncertified': { help: 'also use rewrites that are not proved, and may be wrong' },
  measure: { help: 'benchmark the best few plans for some minutes, and take the fastest' },
  'limit-ms': { value: '<ms>', help: 'limit the search time; the plan may then vary between runs' },

  // Input and output
  from: { value: '<folder>', help: 'the folder with the data to convert' },
  to: { value: '<folder>', help: 'a new folder for the converted data' },
  wiring: { value: '<file>', help: 'the roles, channels and workload of the source' },
  out: { value: '<path>', short: 'o', help: 'where to write' },
  format: { value: '<name>', help: 'the format:' },
  json: { help: 'print one JSON document' },
  verbose: { short: 'v', help: 'print all details' },
  'no-save': { help: 'do not save the run under .compart/runs' },
  check: { help: 'write nothing, and exit with 1 if a file would change' },
  stdio: { help: 'use stdin and stdout, which is the default' },
  clientProcessId: { value: '<pid>', help: 'exit when this process ends; editors append it' },

  // Explaining
  step: { value: '<n>', help: 'show one rewrite, with its effect and its proof' },
  full: { help: 'add the diff and all obligations of a step, and all alternatives' },
  declined: { help: 'list the rejected rewrites, with reasons' },
  why: { value: '<subject>', help: 'explain the origin' },
  'why-not': { value: '<subject>', help: 'explain the absence' },
  history: { help: 'print what the clients sent and received' },
  events: { help: 'print every message, up to the last 10,000' },

  // Checking
  invariants: { help: 'prove the invariants that the program declares' },
  all: { help: 'also redo the recorded proofs of the logs and templates' },
  contract: { value: '<log>', help: 'check only this log, against the contract of logs' },
  smt2: { value: '<folder>', help: 'write the solver queries as SMT-LIB scripts' },
  exhaustive: { help: 'explore all states within the bounds, or exit with 3' },
  states: { value: '<n>', help: 'the most states to search' },
  faults: { value: '<list>', help: 'the faults to inject' },
  send: { value: '<list>', help: 'model-check only these commands; put@0 goes to member 0' },
  retries: { value: '<n>', help: 'client retries in a model-checked run', default: '1' },
  batch: { value: '<n>', help: 'the most inputs per tick in a model-checked run', default: '3' },
  seeds: { value: '<n>', help: 'the number of simulated runs', default: '60' },
  seed: { value: '<n>', help: 'the seed of random choices', default: '0' },
  replay: { value: '<run>', help: 'repeat a counterexample; `verify` prints the value' },
  workers: { value: '<n>', help: 'worker processes (default: one per core)' },
  initial: { value: '<value>', help: 'the value of every key at the start (default: nil)' },

  // Generating load
  clients: { value: '<n>', help: 'concurrent requests' },
  commands: { value: '<n>', help: 'client commands in a run' },
  keys: { value: '<n>', help: 'the most distinct keys in the workload' },
  duration: { value: '<seconds>', help: 'the length of one measurement' },
  repeats: { value: '<n>', help: 'the number of measurements' },
  warmup: { value: '<seconds>', help: 'the longest warm-up of the smaller side' },
  cap: {
    value: '<percent>',
    help: 'the share of a core per process (default: the most that fits)',
  },

  // Running processes
  engine: { value: '<name>', help: 'node (default), or dfir, which needs cargo' },
  folder: { value: '<folder>', help: 'where a deployment keeps its data and logs' },
  for: { value: '<seconds>', help: 'stop after this time' },
  name: { value: '<node>', help: 'the node to run, such as acceptor:0' },
  durability: {
    value: '<kind>',
    help: 'when durable facts are synced to disk: none, group or each',
    default: 'group',
  },
  batching: {
    value: '<kind>',
    help: 'messages handled at once: tick (all that wait) or none (one)',
    default: 'tick',
  },
  'on-fault': {
    value: '<action>',
    help: 'when a clause faults: skip what faulted, or stop the node',
    default: 'skip',
  },
  'limit-ticks': {
    value: '<n>',
    help: 'ticks that a process may take without input (default: 1000000)',
  },
  'wait-for-peers': { help: 'let a node serve only after every peer has found it up to date' },
  'client-ids': { value: '<n>', help: "the deployment's number of client ids", default: '4096' },

  // Network and security
  http: { value: '<port>', help: 'serve requests as HTTP and JSON on this loopback port' },
  port: { value: '<n>', help: 'the first loopback port to use (default: any free one)' },
  listen: { value: '<host:port>', help: 'the address to listen on' },
  metrics: { value: '<host:port>', help: 'the address for metrics and health checks' },
  timeout: {
    value: '<seconds>',
    help: 'the time limit of a request with its retries',
    default: '10',
  },
  peers: { value: '<file>', help: 'a JSON file with the address of each node' },
  credentials: { value: '<folder>', help: 'the key and certificate to connect with' },
  insecure: { help: 'use no TLS with nodes, so that anyone can pose as a node or a client' },
  tls: { value: '<folder>', help: 'serve HTTPS with tls.crt and tls.key of this folder' },
  'token-file': { value: '<file>', help: "the gateways' bearer token (default: COMPART_TOKEN)" },
  identity: {
    value: '<name=ids>',
    help: 'issue this identity instead of `client`',
    isRepeatable: true,
  },
  days: { value: '<n>', help: 'how long the certificates are valid', default: '365' },
  caller: { value: '<name>', help: 'the caller whose token to revoke' },
  revoked: { value: '<file>', help: 'a list of the serial numbers of revoked certificates' },

  // Deploying and changing a service
  image: { value: '<name>', help: 'the container image (default: PROGRAM:HASH)' },
  namespace: { value: '<name>', help: 'the Kubernetes namespace (default: that of kubectl)' },
  storage: { value: '<size>', help: 'the size of each Kubernetes volume (default: 1Gi)' },
  movable: { help: 'allow only plans that `apply` can change' },
  fixed: { help: 'leave out the controller, and allow plans that `apply` cannot change' },
  autoscale: {
    value: '[percent]',
    help: 'change the plan within --machines, to keep the load below this share of its predicted throughput (default: 60)',
  },
  'dry-run': { help: 'check and report, but change nothing' },
  groups: { value: '<n>', help: "the number of groups (default: the plan's, or 1)" },
  replace: { value: '<group>', help: 'also replace this group, such as g2', isRepeatable: true },
  mapping: {
    value: '<file>',
    help: 'a module that converts stored data, or for a class the name of an exported function',
  },
} as const;

export type FlagName = keyof typeof flags;
