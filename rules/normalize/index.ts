import type { EquationRule, ProgramRule } from '../../src/rewrite/rule.ts';
import { askQuorum } from './ask-quorum/rule.ts';
import { batchMessages } from './batch-messages/rule.ts';
import { broadcastTree } from './broadcast-tree/rule.ts';
import { flexibleQuorums } from './flexible-quorums/rule.ts';
import { fuseClauses } from './fuse-clauses/rule.ts';
import { fuseRoles } from './fuse-roles/rule.ts';
import { gridQuorums } from './grid-quorums/rule.ts';
import { joinRigidLast } from './join-rigid-last/rule.ts';
import { pushAggregation } from './push-aggregation/rule.ts';
import { pushProjection } from './push-projection/rule.ts';
import { pushSelection } from './push-selection/rule.ts';
import { pushSemiJoin } from './push-semi-join/rule.ts';
import { pushTotal } from './push-total/rule.ts';
import { quorumFirst } from './quorum-first/rule.ts';
import { sendOnce } from './send-once/rule.ts';
import { shareDefinitions } from './share-definitions/rule.ts';
import { shareProxies } from './share-proxies/rule.ts';
import { splitMessage } from './split-message/rule.ts';
import { takeOnce } from './take-once/rule.ts';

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
