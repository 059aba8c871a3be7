/** Runs a command on the explorer's server. */

import type { ExplorerDocument, JobEvent, JobRequest, TitledRun } from '../document.ts';

export type JobResult = ExplorerDocument | TitledRun['document'];

async function* linesOf(stream: ReadableStream<string>): AsyncGenerator<string> {
  const reader = stream.getReader();
  let unfinished = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (unfinished + chunk.value).split('\n');
    unfinished = lines.pop() ?? '';
    yield* lines;
  }
}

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
    log = kept;
    for (const line of lines) log = log.slice(0, log.lastIndexOf('\n') + 1) + line;
    onLog(log);
  };
  try {
    const body = JSON.stringify(request);
    const response = await fetch(`/jobs${location.search}`, { method: 'POST', body, signal });
    if (!response.ok || response.body === null) throw new Error(await response.text());
    for await (const line of linesOf(response.body.pipeThrough(new TextDecoderStream()))) {
      const event: JobEvent = JSON.parse(line);
      if ('progress' in event) {
        write(event.progress);
        continue;
      }
      if (event.output === '') throw new Error(`the command ended with ${event.status}`);
      const printed = JSON.parse(event.output);
      return printed.schema === 'compart/error@1' ? null : printed;
    }
    throw new Error('the server has stopped');
  } catch (thrown) {
    write(signal.aborted ? '\nCancelled.' : `\nThe job failed: ${(thrown as Error).message}`);
    return null;
  }
}
