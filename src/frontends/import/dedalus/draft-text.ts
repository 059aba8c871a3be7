/** The YAML of a draft. It is written line by line, because most lines have a comment. */

import { stringify } from 'yaml';
import { impurityOf } from './rust.ts';
import type { Pipeline } from './syntax.ts';

export const indented = (lines: readonly string[]): readonly string[] =>
  lines.map((line) => `  ${line}`);

export function section(key: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [`${key}:`, ...indented(lines)];
}

export const scalar = (value: unknown): string =>
  stringify(value, {
    schema: 'failsafe',
    collectionStyle: 'flow',
    flowCollectionPadding: false,
    lineWidth: 0,
  }).trim();

/** Quotes a pipeline in a comment, and says if it has no translation. */
export function quote(pipeline: Pipeline | undefined): readonly string[] {
  if (pipeline === undefined) return [];
  const impurity = impurityOf(pipeline);
  const warning = `# This pipeline has no counterpart (${impurity}). The import explains how to replace it.`;
  return [`# Rust: ${pipeline.code.trim().replace(/\s+/g, ' ')}`, ...(impurity ? [warning] : [])];
}
