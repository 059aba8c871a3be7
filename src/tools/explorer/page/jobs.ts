/** Runs a command on the explorer's server. */

import type { ExplorerDocument, JobEvent, JobRequest, TitledRun } from '../document.ts';

export type JobResult = ExplorerDocument | TitledRun['document'];

/** Returns the document that the command printed, or null. `onLog` gets all of its stderr so far. */
export async function runJob(
  request: JobRequest,
  signal: AbortSignal,
  onLog: (log: string) => void,
): Promise<JobResult | null> {
  let log = '';
  const write = (text: string): void => {
    // A progress line erases the line before it, as on a terminal.
    const [kept = '', ...lines] = `${log}${text}`.split('\r\x1b[2K');
    log = lines.reduce((all, line) => all.slice(0, all.lastIndexOf('\n') + 1) + line, kept);
    onLog(log);
  };
  try {
    const body = JSON.stringify(request);
    const response = await fetch(`/jobs${location.search}`, { method: 'POST', body, signal });
    if (!response.ok || response.body === null) throw new Error(await response.text());
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (let read = await reader.read(); !read.done; read = await reader.read()) {
      const lines = (rest + read.value).split('\n');
      rest = lines.pop() ?? '';
      for (const event of lines.map((line): JobEvent => JSON.parse(line))) {
        if ('progress' in event) write(event.progress);
        else if (event.output === '') throw new Error(`the command ended with ${event.status}`);
        else {
          const printed = JSON.parse(event.output);
          return printed.schema === 'compart/error@1' ? null : printed;
        }
      }
    }
    throw new Error('the server has stopped');
  } catch (thrown) {
    write(signal.aborted ? '\nCancelled.' : `\nThe job failed: ${(thrown as Error).message}`);
    return null;
  }
}
