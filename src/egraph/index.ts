/** `compart/egraph`: e-graphs, equality saturation, proofs and extraction for any language (docs/egraph.md). */
export { Prng } from '../base/prng.ts';
export { inAnyOrder } from './any-order.ts';
export { collectionCheck } from './check-collection.ts';
export {
  type CheckedProof,
  checkProof,
  type ProofChecks,
  type ProofProblem,
} from './check-proof.ts';
export { type Balanced, chooseBalanced } from './choice/balance.ts';
export { bestTrees, type TreeCosts, type TreeSpace } from './choice/best-trees.ts';
export {
  type ChoiceGraph,
  type ChoiceNode,
  type ChoiceProblem,
  choiceGraph,
} from './choice/choice-graph.ts';
export {
  type Answer,
  type ChooseOptions,
  choose,
  chooseBest,
  type ProveOptions,
} from './choice/choose.ts';
export { rankedAnswers } from './choice/rank.ts';
export { type Choices, choicesOfEGraph, choicesOfSerialized } from './choice/sources.ts';
export type { Analysis, AnalysisFacts } from './class-analysis.ts';
export { type CollectionKind, type CollectionOptions, collectionRule } from './collection.ts';
export { type DotOptions, printDot } from './dot.ts';
export { EGraph, type EGraphOptions, type ENode } from './egraph.ts';
export { explain, explainTerms, type Origin, originOf } from './explain.ts';
export { Explainer, type ExplainOptions } from './explainer.ts';
export { type DagExtraction, extractDag, extractOptimal, type NodeCost } from './extract-dag.ts';
export { extractRandom, RandomExtractor } from './extract-random.ts';
export { type CostFunction, extractTree, type TreeExtraction, termSize } from './extract-tree.ts';
export type { Extraction } from './extraction.ts';
export type { ClassId, NodeId, OpId } from './ids.ts';
export { checkInvariants } from './invariants.ts';
export { Goal, matchesOf, Query } from './matcher.ts';
export {
  type Atom,
  anyPayload,
  atom,
  literal,
  node,
  type Pattern,
  payloadVariable,
  rest,
  variable,
} from './pattern.ts';
export {
  parsePattern,
  parseRule,
  parseTerm,
  printPattern,
  type TextProblem,
} from './pattern-text.ts';
export { type Proof, type ProofStep, proofLength } from './proof.ts';
export { readSerialized } from './read-serialized.ts';
export type { JoinMethod } from './relational-query.ts';
export {
  type Applier,
  type Condition,
  type Match,
  multiRewrite,
  type Rule,
  type RuleOptions,
  type Ruleset,
  rewrite,
  type Searcher,
  searchRewrite,
} from './rule.ts';
export {
  type Iteration,
  type SaturateOptions,
  Saturation,
  type SaturationReport,
  type StopReason,
  saturate,
} from './saturate.ts';
export {
  repeat,
  run,
  runSchedule,
  type Schedule,
  type ScheduleReport,
  saturated,
  sequence,
  until,
} from './schedule.ts';
export {
  type BackoffOptions,
  backoffScheduler,
  type Scheduler,
  simpleScheduler,
} from './scheduler.ts';
export { deserialize, printSerialized, type SerializedEGraph, serialize } from './serialize.ts';
export { type Binding, type Substitution, substitution } from './substitution.ts';
export { printTerm, type Term, term } from './term.ts';
export { type Termination, terminationOf } from './termination.ts';
