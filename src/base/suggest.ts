/** "Did you mean" suggestions, based on Levenshtein distance. */
import { distance } from 'fastest-levenshtein';
import { defaultLimits } from './limits.ts';
import { by, inOrder, sorted } from './order.ts';

/**
 * Returns up to `count` candidates within `max(1, name.length / 3)` edits of `name`, nearest first
 * and with ties in string order. A candidate that differs only in letter case has distance 0.
 */
export function nearestNames(
  name: string,
  candidates: Iterable<string>,
  count: number = 3,
): readonly string[] {
  const allowed = Math.max(1, Math.floor(name.length / 3));
  const near: { readonly candidate: string; readonly edits: number }[] = [];
  const seen = new Set<string>();
  for (const candidate of candidates) {
    if (seen.size >= defaultLimits.suggestionCandidatesMax) break;
    if (candidate === name || seen.has(candidate)) continue;
    seen.add(candidate);
    const edits = editsBetween(name, candidate, allowed);
    if (edits <= allowed) near.push({ candidate, edits });
  }
  const ranked = sorted(
    near,
    inOrder(
      by((item) => item.edits),
      by((item) => item.candidate),
    ),
  );
  return ranked.slice(0, count).map((item) => item.candidate);
}

/** Returns the nearest candidate, or undefined if none is near enough. */
export function nearestName(name: string, candidates: Iterable<string>): string | undefined {
  return nearestNames(name, candidates, 1)[0];
}

/** Returns zero or one "did you mean" lines, to be spread into a diagnostic's `help`. */
export function didYouMean(name: string, candidates: Iterable<string>): readonly string[] {
  const near = nearestName(name, candidates);
  return near === undefined ? [] : [`did you mean \`${near}\`?`];
}

function editsBetween(name: string, candidate: string, allowed: number): number {
  if (name.toLowerCase() === candidate.toLowerCase()) return 0;
  if (Math.abs(name.length - candidate.length) > allowed) return Number.POSITIVE_INFINITY;
  return isTransposition(name, candidate) ? 1 : distance(name, candidate);
}

/**
 * Returns true if the names differ by one transposition of adjacent letters, which counts as one
 * edit.
 */
function isTransposition(name: string, candidate: string): boolean {
  if (name.length !== candidate.length) return false;
  const at = [...name].findIndex((letter, index) => letter !== candidate[index]);
  const swapped = `${name.slice(0, at)}${name[at + 1]}${name[at]}${name.slice(at + 2)}`;
  return at >= 0 && swapped === candidate;
}
