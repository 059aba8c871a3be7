/** Nodes that another of their class makes superfluous. */
import type { Option, Place, Places } from './places.ts';

/**
 * Removes each option that costs no less than another and needs all that the other needs. Those kept are found by
 * their first need: one of them can only be covered by an option that needs that too.
 */
export function removeDominated(places: Places, place: Place): void {
  const options = [...place.options];
  if (options.length < 2) return;
  options.sort((a, b) => a.cost - b.cost || a.needs.length - b.needs.length);
  const keptBy = new Map<Place | undefined, Option[]>();
  for (const option of options) {
    const isCovered = [undefined, ...option.needs].some((first) =>
      keptBy.get(first)?.some(({ needs }) => isSubset(needs, option.needs)),
    );
    if (isCovered) {
      places.remove(option);
      continue;
    }
    const [first] = option.needs;
    const kept = keptBy.get(first);
    if (kept === undefined) keptBy.set(first, [option]);
    else kept.push(option);
  }
}

/** Of lists by increasing number. */
function isSubset(few: readonly Place[], many: readonly Place[]): boolean {
  if (few.length > many.length) return false;
  let found = 0;
  for (const place of many) if (place === few[found]) found++;
  return found === few.length;
}
