import type { EquationRule, ProgramRule } from '../../src/rewrite/rule.ts';
import { askQuorum } from './ask-quorum.ts';
import { batchMessages } from './batch-messages.ts';
import { broadcastTree } from './broadcast-tree.ts';
import { flexibleQuorums } from './flexible-quorums.ts';
import { fuseClauses } from './fuse-clauses.ts';
import { fuseRoles } from './fuse-roles.ts';
import { gridQuorums } from './grid-quorums.ts';
import { joinRigidLast } from './join-rigid-last.ts';
import { pushAggregation } from './push-aggregation.ts';
import { pushProjection } from './push-projection.ts';
import { pushSelection } from './push-selection.ts';
import { pushSemiJoin } from './push-semi-join.ts';
import { pushTotal } from './push-total.ts';
import { quorumFirst } from './quorum-first.ts';
import { sendOnce } from './send-once.ts';
import { shareDefinitions } from './share-definitions.ts';
import { shareProxies } from './share-proxies.ts';
import { splitMessage } from './split-message.ts';
import { takeOnce } from './take-once.ts';

/** True equations of clause bodies; each holds for arbitrary contents of the names it reads. */
export const equations: readonly EquationRule[] = [joinRigidLast, fuseClauses];

/** What is done to the whole program before it is cut; what may make a plan dearer is searched both ways. */
export const programRules: readonly ProgramRule[] = [
  // First, while the lemmas of the program still speak of its relations.
  gridQuorums,
  flexibleQuorums,
  fuseRoles,
  shareDefinitions,
  splitMessage,
  takeOnce,
  pushSelection,
  pushSemiJoin,
  pushProjection,
  sendOnce,
  pushAggregation,
  pushTotal,
  batchMessages,
  broadcastTree,
  shareProxies,
  askQuorum,
  quorumFirst,
];
