/** The exit statuses of all commands. */

export const EXIT = {
  /** Success, or the answer is yes. */
  yes: 0,
  /** The answer is no: refuted, violated, not formatted, or no plan within the limit. */
  no: 1,
  /** The input is invalid. */
  input: 2,
  /** A verdict was requested and could not be reached. */
  unknown: 3,
  /** The environment failed, for example because the disk is full. */
  environment: 4,
  /** An internal error. */
  bug: 70,
  interrupted: 130,
  terminated: 143,
} as const;

export type ExitStatus = (typeof EXIT)[keyof typeof EXIT];

/** The statuses as the help and the reference explain them. */
export const exitMeanings: readonly (readonly [string, string])[] = [
  [`${EXIT.yes}`, 'done, or the answer is yes'],
  [`${EXIT.no}`, 'the answer is no: refuted, violated, or no plan within the limits'],
  [`${EXIT.input}`, 'the input is invalid'],
  [`${EXIT.unknown}`, 'no verdict was reached'],
  [`${EXIT.environment}`, 'the environment failed, such as a port or a disk'],
  [`${EXIT.bug}`, 'an internal error'],
  [`${EXIT.interrupted}, ${EXIT.terminated}`, 'interrupted by SIGINT or SIGTERM'],
];
