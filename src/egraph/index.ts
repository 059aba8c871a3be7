/**
 * The entry point of `compart/egraph`: e-graphs, equality saturation and extraction for any term
 * language. See docs/reference/egraph.md.
 */
export type { AnalysisFacts } from './analysis.ts';
export { type Analysis, EGraph, type EGraphOptions, type ENode } from './egraph.ts';
export { bestTrees, type TreeCosts, type TreeSpace } from './extract/best-trees.ts';
export {
  type CostFunction,
  extractTree,
  type TreeExtraction,
  termSize,
} from './extract/extract-tree.ts';
export type { Extraction } from './extract/extraction.ts';
export type { ClassId, NodeId, OpId } from './ids.ts';
export {
  anyPayload,
  literal,
  node,
  type Pattern,
  payloadVariable,
  variable,
} from './match/pattern.ts';
export {
  type Parsed,
  parsePattern,
  parseRule,
  parseTerm,
  printPattern,
  type TextProblem,
} from './match/pattern-text.ts';
export { matchesOf } from './match/query.ts';
export type { Match } from './match/rule-runner.ts';
export type { Substitution } from './match/substitution.ts';
export {
  type Applier,
  type Condition,
  type Rule,
  type RuleOptions,
  rewrite,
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
  type BackoffOptions,
  backoffScheduler,
  type Scheduler,
  simpleScheduler,
} from './scheduler.ts';
export {
  printSerialized,
  readSerialized,
  type SerializedEGraph,
  serialize,
} from './serialize.ts';
export { printTerm, type Term, term } from './term.ts';
