/**
 * Fits unit costs to the CPU time measured on this project's runtime.
 *
 * Each role of each program gives one equation: its work per command times the costs equals its CPU
 * time per command. The fit is non-negative least squares by coordinate descent. It minimizes
 * relative errors, so a lightly loaded process weighs as much as a busy one.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import {
  mapWork,
  NO_WORK,
  timeOf,
  type Work,
  type WorkTerm,
  workTerms,
} from '../../src/extract/cost-model.ts';
import { type BothSides, sides } from '../../src/measure/sides.ts';
import { busiestRole } from './fit.ts';

export interface ProcessTime {
  readonly role: string;
  /** The work per command at the busiest process of the role. */
  readonly work: Work;
  /** The CPU time per command at that process. */
  readonly microseconds: number;
}

/** A program and its plan, measured with every process capped to the same fraction of a core. */
export interface MeasuredProgram {
  readonly program: string;
  readonly use: 'fit' | 'check';
  readonly machines: BothSides<number>;
  /** Commands per second. */
  readonly throughput: BothSides<number>;
  readonly roles: BothSides<readonly ProcessTime[]>;
}

const both = <T extends z.ZodType>(of: T) => z.strictObject({ original: of, optimized: of });

const recorded = z.strictObject({
  source: z.string(),
  programs: z.array(
    z.strictObject({
      program: z.string(),
      use: z.enum(['fit', 'check']),
      machines: both(z.number().int()),
      throughput: both(z.number().positive()),
      roles: both(
        z.array(
          z.strictObject({
            role: z.string(),
            work: z.record(z.enum(workTerms), z.number()),
            microseconds: z.number().positive(),
          }),
        ),
      ),
    }),
  ),
});

export function measurementsFile(root: string): string {
  return join(root, 'cost-models/calibration/processes.json');
}

/** Reads the measurements that `calibrate-processes.ts` recorded. */
export function readMeasured(root: string): readonly MeasuredProgram[] {
  return recorded.parse(JSON.parse(readFileSync(measurementsFile(root), 'utf8'))).programs;
}

/**
 * The terms that cause system calls: handling a command at all, sending a message, and writing a
 * record to disk. One call reads many messages, and the time in the program's own code is absorbed
 * by these terms. Adding terms did not improve predictions for held-out programs.
 */
const fittedTerms: readonly WorkTerm[] = ['wake', 'send', 'sync'];

/** Far more iterations than convergence needs. */
const rounds = 2000;

/**
 * Fits costs in microseconds to the programs whose `use` is `fit`.
 *
 * Each program also gets its own speed factor, because the same work took up to three times as long
 * at different times on the same machine. The two sides of a program were measured in alternation,
 * so only the ratios between their processes are reliable. The geometric mean of the factors is 1.
 */
export function fitProcessCosts(programs: readonly MeasuredProgram[]): Work {
  const shares = programs
    .filter(({ use }) => use === 'fit')
    .map(({ roles }) =>
      sides
        .flatMap((side) => roles[side])
        .map((time) => {
          return mapWork((term) => time.work[term] / time.microseconds);
        }),
    );
  let factors: readonly number[] = shares.map(() => 1);
  let costs = NO_WORK;
  for (let round = 0; round < rounds; round++) {
    const scaled = shares.flatMap((programShares, at) =>
      programShares.map((share) => mapWork((term) => share[term] / (factors[at] ?? 1))),
    );
    costs = fittedTerms.reduce((before, term) => optimizeTerm(before, term, scaled), costs);
    factors = normalized(
      shares.map((programShares) => factorOf(programShares.map((share) => timeOf(share, costs)))),
    );
  }
  return costs;
}

/**
 * One step of coordinate descent: optimizes the cost of `term` with the others fixed, so that each
 * row times the costs is close to 1.
 */
function optimizeTerm(costs: Work, term: WorkTerm, rows: readonly Work[]): Work {
  const others = { ...costs, [term]: 0 };
  const product = rows.reduce((sum, row) => sum + row[term] * (1 - timeOf(row, others)), 0);
  const square = rows.reduce((sum, row) => sum + row[term] ** 2, 0);
  return { ...others, [term]: square === 0 ? 0 : Math.max(0, product / square) };
}

/** Returns the divisor that brings the values closest to 1, by least squares. */
function factorOf(predicted: readonly number[]): number {
  const sum = predicted.reduce((total, each) => total + each, 0);
  return sum === 0 ? 1 : predicted.reduce((total, each) => total + each ** 2, 0) / sum;
}

/** Scales the factors to a geometric mean of 1. */
function normalized(factors: readonly number[]): readonly number[] {
  const logs = factors.reduce((sum, factor) => sum + Math.log(factor), 0);
  return factors.map((factor) => factor / Math.exp(logs / factors.length));
}

export interface Gain {
  readonly program: string;
  readonly use: MeasuredProgram['use'];
  readonly measured: number;
  readonly predicted: number;
}

/** Returns the measured and the predicted speedup of each plan over its original. */
export function gainsOf(programs: readonly MeasuredProgram[], costs: Work): readonly Gain[] {
  return programs.map(({ program, use, throughput, roles }) => {
    const time = (side: 'original' | 'optimized'): number =>
      busiestRole({ roles: roles[side] }, costs).microseconds;
    return {
      program,
      use,
      measured: throughput.optimized / throughput.original,
      predicted: time('original') / time('optimized'),
    };
  });
}

/** Returns the root-mean-square relative error of the predicted speedups. */
export function rmsError(gains: readonly Gain[]): number {
  const squares = gains.map(({ measured, predicted }) => (predicted / measured - 1) ** 2);
  return Math.sqrt(squares.reduce((sum, each) => sum + each, 0) / gains.length);
}
