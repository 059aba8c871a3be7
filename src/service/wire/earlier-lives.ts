/** The earlier lives of a node's folder. Handshakes and `node.json` hold them as two lists. */

interface EarlierLife {
  readonly life: number;
  /** The last tick that the next life recovered. Infinite if a peer has not stated it. */
  readonly tick: number;
}

export interface Past {
  /** The latest lives before the present one, oldest first. An old copy of a folder lacks some. */
  readonly earlier: readonly EarlierLife[];
}

/** The form of `T` in JSON. */
export type Encoded<T extends Past> = Omit<T, 'earlier'> & {
  readonly earlierLives: readonly number[];
  readonly earlierTicks: readonly number[];
};

export function encodeLives<T extends Past>({ earlier, ...rest }: T): Encoded<T> {
  return {
    ...rest,
    earlierLives: earlier.map(({ life }) => life),
    earlierTicks: earlier.map(({ tick }) => tick),
  };
}

export function decodeLives(
  lives: readonly number[],
  ticks: readonly number[],
): readonly EarlierLife[] {
  return lives.map((life, at) => ({ life, tick: ticks[at] ?? Number.POSITIVE_INFINITY }));
}
