/** Condition mutants of `decouple/state-machine`. All need a crash. */
import type { ConditionMutant } from './condition-mutant.ts';

const counting = ({ disk = '', sum = 'lossy' }): string => `
role client external
role server {
  ${disk} relation seen(x: int)
  ${disk} relation log(x: int)
  seen(x) :- put(_, x)  persist seen
  known@c(x) :~ which(c), ${disk === '' ? '' : 'stable'} seen(x)
  heard@c() :~ ask(c)
  log(x) :- put(_, x)  persist log
  sum@c(count<x> default 0 over ask(c)) :~ ask(c), log(x)
}
channel put(c: client, x: int): client -> server reliable
channel which(c: client): client -> server reliable
channel ask(c: client): client -> server reliable
channel known(x: int): server -> client lossy
channel heard(): server -> client reliable
channel sum(n: int): server -> client ${sum}
`;

const answeringLate = `
role client external
role server {
  durable relation seen(x: int)
  relation owed(c: client, x: int)
  seen(x) :- put(_, x)  persist seen
  none@c() :~ ask(c), !seen(_)
  owed(c, x) :+ put(c, x)
  stored@c(x) :~ owed(c, x)
}
channel put(c: client, x: int): client -> server reliable
channel ask(c: client): client -> server reliable
channel none(): server -> client reliable
channel stored(x: int): server -> client lossy
`;

export const stateMachineMutants: readonly ConditionMutant[] = [
  {
    rule: 'decouple/state-machine',
    without: 'nothing-on-disk',
    program: counting({ disk: 'durable' }),
    commands: ['put(0, 1)', 'which(0)', 'ask(0)'],
    scope: { crashes: 1 },
    outcome: 'violated',
  },
  {
    rule: 'decouple/state-machine',
    without: 'may-be-lost',
    program: counting({ sum: 'reliable' }),
    commands: ['ask(0)'],
    scope: { crashes: 1 },
    outcome: 'stalls',
  },
  {
    rule: 'decouple/state-machine',
    without: 'never-ahead',
    program: answeringLate,
    commands: ['put(0, 1)', 'ask(0)'],
    scope: { crashes: 1 },
    outcome: 'violated',
  },
];
