/**
 * Reads the published measurements that the `throughput` cost model is fitted to and validated
 * against.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { workTerms } from '../../src/optimizer/extract/cost-model.ts';
import type { PlanLoad } from './fit.ts';

export interface PublishedPlan {
  readonly name: string;
  readonly protocol: string;
  /** The path of the program, relative to the project root. */
  readonly program: string;
  /** Values for the program's parameters. */
  readonly set: Readonly<Record<string, number>>;
  readonly machines: number;
  readonly commandsPerSecond: number;
  /**
   * The interval of commands per second that rounds to the published value. Null for a held-out
   * plan.
   */
  readonly between: readonly [number, number] | null;
  /**
   * Roles that the published system implemented in another language. Messages to them used the
   * client format, so they cost as much as messages to clients.
   */
  readonly outside: readonly string[];
  /** `fit` marks training data, and `check` a held-out plan. */
  readonly use: 'fit' | 'check';
}

export interface Published {
  readonly source: string;
  readonly plans: readonly PublishedPlan[];
}

const use = z.enum(['fit', 'check']);
const between = z.tuple([z.number().positive(), z.number().positive()]).nullable();

const published: z.ZodType<Published> = z.strictObject({
  source: z.string(),
  plans: z.array(
    z.strictObject({
      name: z.string(),
      protocol: z.string(),
      program: z.string(),
      set: z.record(z.string(), z.number().int()),
      machines: z.number().int(),
      commandsPerSecond: z.number().positive(),
      between,
      outside: z.array(z.string()),
      use,
    }),
  ),
});

const loads = z.strictObject({
  source: z.string(),
  plans: z.array(
    z.strictObject({
      name: z.string(),
      protocol: z.string(),
      use,
      machines: z.number().int(),
      commandsPerSecond: z.number().positive(),
      between,
      roles: z.array(
        z.strictObject({ role: z.string(), work: z.record(z.enum(workTerms), z.number()) }),
      ),
    }),
  ),
});

export function readPublished(root: string): Published {
  const text = readFileSync(join(root, 'cost-models/calibration/published.json'), 'utf8');
  return published.parse(JSON.parse(text));
}

/** Reads the work counts that the last calibration stored. */
export function readLoads(root: string): readonly PlanLoad[] {
  const text = readFileSync(join(root, 'cost-models/calibration/loads.json'), 'utf8');
  return loads.parse(JSON.parse(text)).plans;
}
