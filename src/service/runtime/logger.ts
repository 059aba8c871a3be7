/** The structured log of a node or gateway: one JSON object per line on standard error. */
import { destination, pino, stdTimeFunctions } from 'pino';
import type { Clock } from '../wire/stream.ts';

type LogMethod = (fields: Readonly<Record<string, unknown>>, message: string) => void;

export interface Logger {
  readonly info: LogMethod;
  readonly warn: LogMethod;
  readonly error: LogMethod;
}

/** The limit on warnings, so that hostile peers cannot fill the disk. */
const warningsPerSecond = 20;

/** Returns a logger whose lines have the field `node`. With `file`, it appends them there instead. */
export function newLogger(node: string, clock: Clock, file?: string): Logger {
  const output = destination({ dest: file ?? 2, mode: 0o600, sync: true, maxLength: 1 << 20 });
  // A full disk or a closed pipe must not stop the node.
  output.on('error', () => undefined);
  const logger = pino(
    {
      base: { node, pid: process.pid },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (level) => ({ level }) },
    },
    output,
  );
  let secondBegan = Number.NEGATIVE_INFINITY;
  let warnings = 0;
  return {
    info: (fields, message) => logger.info(fields, message),
    error: (fields, message) => logger.error(fields, message),
    warn: (fields, message) => {
      if (clock.now() - secondBegan > 1000) {
        secondBegan = clock.now();
        warnings = 0;
      }
      warnings += 1;
      if (warnings <= warningsPerSecond) logger.warn(fields, message);
    },
  };
}
