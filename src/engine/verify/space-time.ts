/**
 * Draws a run as a textual space-time diagram (Lamport, "Time, Clocks, and the Ordering of Events
 * in a Distributed System", CACM 1978). Each client and process has a column, time runs downward,
 * and an arrow marks each message at its arrival.
 */

/** One row of the diagram: an event at one client or process. */
export interface DiagramEvent {
  /** The name of the event's column. */
  readonly at: string;
  /** The columns of the senders of the messages that arrive in this event. */
  readonly from: readonly string[];
  readonly text: string;
}

const gap = 2;

/** Returns a header line followed by one line per event. */
export function drawSpaceTime(diagramEvents: readonly DiagramEvent[]): readonly string[] {
  const names = columnsOf(diagramEvents);
  const centre = new Map<string, number>();
  let header = '';
  for (const name of names) {
    centre.set(name, header.length + Math.floor(name.length / 2));
    header += name + ' '.repeat(gap);
  }
  const lines = [header.trimEnd()];
  for (const event of diagramEvents) {
    const row = Array.from({ length: header.length }, () => ' ');
    for (const at of centre.values()) row[at] = '|';
    const to = centre.get(event.at) ?? 0;
    for (const source of event.from) drawArrow(row, centre.get(source) ?? to, to);
    row[to] = '*';
    lines.push(`${row.join('')}  ${event.text}`.trimEnd());
  }
  return lines;
}

/** Orders the columns: clients first, then processes in order of first appearance. */
function columnsOf(diagramEvents: readonly DiagramEvent[]): readonly string[] {
  const names = new Set(diagramEvents.flatMap((each) => [...each.from, each.at]));
  const isClient = (name: string): boolean => name.startsWith('client:');
  const all = [...names];
  return [...all.filter(isClient).sort(), ...all.filter((name) => !isClient(name))];
}

function drawArrow(row: string[], from: number, to: number): void {
  if (from === to) return;
  const step = from < to ? 1 : -1;
  row[from] = 'o';
  for (let at = from + step; at !== to; at += step) if (row[at] !== 'o') row[at] = '-';
  row[to - step] = step === 1 ? '>' : '<';
}
