/**
 * Named limits on input sizes and on diagnostic output. They bound work rather than time, so the
 * same input gives the same result on every machine.
 */
export type Limits = {
  /** Diagnostics printed per source file. The rest are only counted. */
  readonly diagnosticsShownMax: number;
  /** Candidates examined for one "did you mean" suggestion. */
  readonly suggestionCandidatesMax: number;
  /** Columns of a source line shown in a snippet. Longer lines are cut around the marked span. */
  readonly snippetColumnsMax: number;
  /** Members per role, and partitions per member. */
  readonly membersMax: number;
  /** The largest value of `--machines`. */
  readonly machinesMax: number;
  /** Timer periods, delays and retry intervals, in milliseconds. */
  readonly periodMsMax: number;
  /** Characters in a payload that a client sends. */
  readonly payloadMax: number;
  /** Keys, clients and command weights of a workload. */
  readonly workloadMax: number;
  /** The exponent of a Zipf distribution. At 10, one key already gets 99.9 % of the commands. */
  readonly zipfMax: number;
  /** The declared cost of one call of a function, in microseconds. */
  readonly callCostMax: number;
};

export const defaultLimits: Limits = {
  diagnosticsShownMax: 20,
  suggestionCandidatesMax: 2_000,
  snippetColumnsMax: 120,
  membersMax: 10_000,
  machinesMax: 10_000,
  periodMsMax: 2 ** 31,
  payloadMax: 2 ** 20,
  workloadMax: 1_000_000_000,
  zipfMax: 10,
  callCostMax: 10_000_000,
};
