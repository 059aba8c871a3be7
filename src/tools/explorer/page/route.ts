/** The fragment of the address, `#view/argument`, so that every selection can be linked to. */

import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import type { PlanDocument } from '../../../language/plan/document.ts';

/** What a view of a plan receives. */
export interface ViewProps {
  readonly plan: PlanDocument;
  /** The selection within the view. It is empty at first. */
  readonly argument: string;
  /** See `ExplorerDocument.edit`. */
  readonly edit: string | null;
}

export function useRoute(): { readonly view: string; readonly argument: string } {
  const [fragment, setFragment] = useState(location.hash);
  useEffect(() => {
    const update = (): void => setFragment(location.hash);
    addEventListener('hashchange', update);
    update();
    return () => removeEventListener('hashchange', update);
  }, []);
  const [view = '', ...rest] = fragment.slice(1).split('/');
  return { view, argument: rest.join('/') };
}

/** Changes the selection without adding to the browser's history. */
export function select(view: string, argument: string | number): void {
  location.replace(`#${view}/${argument}`);
}

/** Reads a position below `count` from an argument. Returns `otherwise` if there is none. */
export function positionIn(argument: string, count: number, otherwise: number): number {
  return /^\d+$/.test(argument) && Number(argument) < count ? Number(argument) : otherwise;
}

/** Calls `onMove` with -1 or 1 for the left or right arrow key, unless a control needs that key. */
export function useArrowKeys(onMove: (by: number) => void): void {
  useLayoutEffect(() => {
    const listener = (event: KeyboardEvent): void => {
      const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      const isTaken = (event.target as Element).matches('[type=range], select, .viewport');
      if (by === undefined || isTaken || event.altKey || event.metaKey) return;
      event.preventDefault();
      onMove(by);
    };
    addEventListener('keydown', listener);
    return () => removeEventListener('keydown', listener);
  }, [onMove]);
}
