/**
 * A plan as containers: their names, commands and links, and the image that they share. Kubernetes
 * and Docker Compose deploy this one description (ADR 35).
 */

import { stringify } from 'yaml';
import { at, defined } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import { unusedName } from '../../base/unused-name.ts';
import {
  clientFacingNodes,
  type FaultDomain,
  linkedNodes,
  nameInGroup,
  type Topology,
  type TopologyNode,
} from '../../engine/exec/topology.ts';
import { admittedRoles } from '../../language/ir/schema.ts';
import type { PlacedMachine } from '../../language/plan/document.ts';
import { fileNameOf } from '../wire/identity.ts';
import { folderOfNode, type NamedHost } from '../wire/named-hosts.ts';
import { printPeers } from '../wire/peers.ts';

/** The texts of files, by path from the output folder. */
export type Files = Readonly<Record<string, string>>;

/** The nodes of a host have consecutive ports, from `node` to at most `lastNode`. A controller reaches it at `control`. */
export const ports = {
  control: 6999,
  node: 7000,
  lastNode: 7999,
  metrics: 9000,
  gateway: 8080,
} as const;

/** Paths inside a container. */
export const paths = {
  volume: '/data',
  credentials: '/credentials',
  token: '/token',
  /** The folder of a controller on Kubernetes, and the authority of any controller. */
  shared: '/shared',
  authority: '/authority',
  account: '/var/run/secrets/kubernetes.io/serviceaccount',
} as const;

/** A node makes its folder private, which it may not do to the root of a volume. */
export const nodeFolder: string = `${paths.volume}/node`;

/** The user and group of the image. */
export const USER_ID = 1000;

/**
 * Containers that differ only in their number: the hosts that nodes share, or else the members of one
 * partition of a role. If the plan has a placement, each container is a group of its own, because it
 * needs a machine of its own.
 */
export interface Group {
  /** A DNS label. The container of member 2 is `NAME-2`. */
  readonly name: string;
  /** A DNS label for the base role in its group. Its containers with one number form a member. */
  readonly base: string;
  /** What each container runs, by its number. */
  readonly hosts: readonly NamedHost[];
  /** The predicted CPU time of the busiest container per command, in seconds. */
  readonly secondsPerCommand: number;
  /** The names of the groups that these nodes connect to. */
  readonly linked: readonly string[];
  readonly isClientFacing: boolean;
  /** True for the common hosts of a managed deployment. */
  readonly servesHttp?: boolean;
  /** The number of its machine, if the plan has a placement. */
  readonly machine?: number;
}

/** The members of a role must be spread evenly over at least this many machines and zones. */
export type Spread = Readonly<Record<'machines' | 'zones', number>>;

export interface Deployment {
  /** A DNS label that all other names start with. */
  readonly name: string;
  readonly image: string;
  readonly topology: Topology;
  readonly groups: readonly Group[];
  /** Empty if the plan has none. */
  readonly placement: readonly PlacedMachine[];
  /** The name of the gateways' group, or null if there are none. */
  readonly gateway: string | null;
  /** The client identity of each gateway. */
  readonly gatewayIdentities: readonly string[];
  /** The file name of the external functions in the image, or null. */
  readonly functions: string | null;
  /** True if the nodes run the binary of the DFIR engine. Gateways always run on Node.js. */
  readonly isCompiled: boolean;
  /** See `RunnerOptions.waitsForPeers`. */
  readonly waitsForPeers?: boolean;
  /** The name of the managed deployment, if these are some of its hosts. */
  readonly partOf?: string;
  /** Takes the place of `placement` in a group of a managed deployment. */
  readonly spread?: Spread | undefined;
}

/** A deployment without its program. The common hosts of a managed one have none. */
export type Containers = Omit<Deployment, 'topology'>;

/** What the containers depend on in a plan document. */
interface Predicted {
  readonly roles: readonly { readonly name: string; readonly utilization?: number }[];
  readonly predicted: { readonly throughput: number };
  readonly placement?: readonly PlacedMachine[] | undefined;
}

/** Kubernetes appends 11 characters to the name of a StatefulSet, and allows 63 in all. */
const stemLengthMax = 42;

/** Returns a name in lower case with hyphens, as in `acceptor-log` for `acceptorLog`. */
export function dnsLabel(name: string, lengthMax: number = 20): string {
  const words = name.replace(/([a-z\d])([A-Z])/g, '$1-$2').toLowerCase();
  const hyphenated = words.replace(/[^a-z\d]+/g, '-');
  // A label must start with a letter.
  const label = /^[a-z]/.test(hyphenated) ? hyphenated : `x${hyphenated.replace(/^-/, '')}`;
  return label.slice(0, lengthMax).replace(/-$/, '');
}

export function describeDeployment(
  plan: Predicted,
  topology: Topology,
  options: Omit<Deployment, 'topology' | 'groups' | 'placement' | 'gateway'>,
  shared: readonly NamedHost[] = [],
): Deployment {
  const gateway = `${options.name}-gateway`;
  const { placement } = plan;
  const sets =
    shared.length > 0
      ? setsOfHosts(`${options.name}-host`, shared, placement !== undefined)
      : setsOfRoles(options.name, topology, placement !== undefined);
  const nodesOf = (hosts: readonly NamedHost[]): readonly TopologyNode[] =>
    topology.nodes.filter(({ name }) => hosts.some(({ nodes }) => nodes.includes(name)));
  const utilizationOf = (host: NamedHost): number =>
    sum(
      nodesOf([host]).map(
        ({ role }) => plan.roles.find(({ name }) => name === role)?.utilization ?? 0,
      ),
    );
  const admitted = admittedRoles(topology.program, Boolean(options.partOf));
  const clientFacing = new Set(clientFacingNodes(topology, admitted));
  const groups = sets.map((set): Group => {
    const nodes = nodesOf(set.hosts);
    const linked = new Set(nodes.flatMap((node) => linkedNodes(topology, node)));
    const targets = sets.filter(({ hosts }) => nodesOf(hosts).some((node) => linked.has(node)));
    const machine = placement?.findIndex((each) => each.nodes.includes(at(nodes, 0).name));
    return {
      ...set,
      secondsPerCommand: Math.max(...set.hosts.map(utilizationOf)) / plan.predicted.throughput,
      linked: targets.map(({ name }) => name),
      isClientFacing: nodes.some((node) => clientFacing.has(node)),
      ...(machine !== undefined && { machine }),
    };
  });
  const hasGateway = options.gatewayIdentities.length > 0;
  return {
    ...options,
    topology,
    groups,
    placement: placement ?? [],
    gateway: hasGateway ? gateway : null,
  };
}

type ContainerSet = Pick<Group, 'name' | 'base' | 'hosts'>;

function setsOfHosts(base: string, hosts: readonly NamedHost[], isPinned: boolean): ContainerSet[] {
  if (!isPinned) return [{ name: base, base, hosts }];
  return hosts.map((host, number) => ({ name: `${base}-m${number}`, base, hosts: [host] }));
}

function setsOfRoles(prefix: string, topology: Topology, isPinned: boolean): ContainerSet[] {
  // Base roles and groups are named independently, and neither may take the gateway's name.
  const baseNames = new Set([`${prefix}-gateway`]);
  const groupNames = new Set(baseNames);
  const claimName = (
    taken: Set<string>,
    { role, group }: FaultDomain | TopologyNode,
    suffix = '',
  ): string => {
    const stem = `${prefix}-${nameInGroup(topology.program, role, group)}`;
    const name = unusedName(dnsLabel(stem, stemLengthMax) + suffix, taken);
    taken.add(name);
    return name;
  };
  const firstMembers = topology.domains.filter(({ member }) => member === 0);
  const keyOf = ({ role, group }: FaultDomain): string => `${role}/${group}`;
  const bases = new Map(
    firstMembers.map((domain) => [keyOf(domain), claimName(baseNames, domain)]),
  );
  const partitions = groupBy(topology.nodes, ({ name, role, part }) =>
    isPinned ? name : `${role}/${part}`,
  );
  return Array.from(partitions.values(), (nodes) => {
    const first = at(nodes, 0);
    const [, partition] = first.name.split('/');
    const ofPartition = partition === undefined ? '' : `-p${partition}`;
    const ofMember = isPinned ? `-m${first.member}` : '';
    return {
      name: claimName(groupNames, first, ofPartition + ofMember),
      base: defined(bases.get(keyOf(at(topology.domains, first.domain))), 'base roles have names'),
      hosts: nodes.map(({ name }) => ({ name, nodes: [name] })),
    };
  });
}

/** The label that gives a host its number in the placement. */
export function machineLabel({ name }: Pick<Deployment, 'name'>): string {
  return `compart/${name}-machine`;
}

export interface Container {
  readonly name: string;
  readonly host: NamedHost;
  readonly group: Group;
}

export function containersOf({ groups }: Deployment): readonly Container[] {
  return groups.flatMap((group) =>
    group.hosts.map((host, number) => ({ name: `${group.name}-${number}`, host, group })),
  );
}

/** The folders below the output folder into which `optimize credentials` writes. */
export const credentialsOf = {
  node: (node: string): string => `credentials/nodes/${fileNameOf(node)}`,
  client: (identity: string): string => `credentials/clients/${identity}`,
  token: 'credentials/token',
} as const;

/** The folder of the Cargo project in the output, and the name of its binary. */
export const enginePaths = { project: 'engine', binary: 'compart-node' } as const;

function connectionArguments(port: number): readonly string[] {
  return [`--credentials=${paths.credentials}`, `--listen=0.0.0.0:${port}`];
}

function functionArguments({ functions }: Pick<Deployment, 'functions'>): readonly string[] {
  return functions === null ? [] : [`--functions=${functions}`];
}

/** Returns what replaces the image's entry point for a node, or undefined if nothing does. */
export function nodeEntryPoint({ isCompiled }: Containers): string[] | undefined {
  return isCompiled ? [`/app/${enginePaths.binary}`] : undefined;
}

/** The arguments of the image for a node, or for a host with several. A controller chooses them itself. */
export function nodeArguments(deployment: Containers, node: string): string[] {
  const common = [
    `--metrics=0.0.0.0:${ports.metrics}`,
    ...(deployment.waitsForPeers ? ['--wait-for-peers'] : []),
    `--folder=${nodeFolder}`,
  ];
  const functions = functionArguments(deployment);
  if (deployment.partOf !== undefined)
    return ['host', ...connectionArguments(ports.control), ...functions, ...common];
  return [
    ...(deployment.isCompiled ? [] : ['node', 'plan.json', ...functions]),
    '--peers=peers.json',
    ...connectionArguments(ports.node),
    ...common,
    `--name=${node}`,
  ];
}

/** The arguments of the image for a gateway of a fixed deployment. */
export function gatewayArguments(deployment: Containers): string[] {
  return [
    ...['gateway', 'plan.json', '--peers=peers.json'],
    ...connectionArguments(ports.gateway),
    ...functionArguments(deployment),
    `--token-file=${paths.token}`,
  ];
}

export function controllerArguments(folder: string): string[] {
  return [
    'controller',
    `--folder=${folder}`,
    `--credentials=${paths.authority}`,
    `--token-file=${paths.token}`,
  ];
}

/** Prints the script that runs a command beside the controller. `exec` is the start of that line. */
export function adminScript(exec: string, folder: string): string {
  return `#!/bin/sh
# Runs status, apply, backup, restore or revoke beside the controller. Pass a file as - on stdin.
exec ${exec} node /app/compart/src/tools/cli/main.js "$@" \\
  --peers ${folder}/peers.json --credentials ${paths.credentials}
`;
}

/** Prints the peers file, given the host name of each container. */
export function peersFile(deployment: Deployment, hostOf: (each: Container) => string): string {
  const entries = containersOf(deployment).flatMap((each) => {
    const on = (port: number) => ({ kind: 'tcp', host: hostOf(each), port }) as const;
    return each.host.nodes.map(
      (node, place) =>
        [node, { address: on(ports.node + place), metrics: on(ports.metrics) }] as const,
    );
  });
  return printPeers(new Map(entries));
}

/**
 * The files that build the image from the folder `app`. `nodeFlags` are options of Node.js. With a
 * `rustVersion`, a first stage compiles the Cargo project in `engine`.
 */
export function imageFiles(nodeFlags: readonly string[], rustVersion: string | null): Files {
  const { project, binary } = enginePaths;
  const ifCompiled = (text: string): string => (rustVersion === null ? '' : text);
  const buildStage = `ARG RUST_IMAGE=rust:${rustVersion}-slim-bookworm
FROM \${RUST_IMAGE} AS build
COPY ${project} /build
WORKDIR /build
RUN cargo build --release --locked --target-dir target

`;
  const entryPoint = ['node', ...nodeFlags, '/app/compart/src/tools/cli/main.js'];
  const copyBinary = `COPY --from=build /build/target/release/${binary} /app/\n`;
  const engineSources = `!${project}\n${project}/target\n`;
  return {
    Dockerfile: `ARG BASE_IMAGE=node:20-bookworm-slim
${ifCompiled(buildStage)}FROM \${BASE_IMAGE}
# A new Docker volume inherits this mode, so that any user can create its private folder there.
RUN mkdir -m 1777 ${paths.volume}
COPY app /app
${ifCompiled(copyBinary)}WORKDIR /app
USER ${USER_ID}:${USER_ID}
ENTRYPOINT ${JSON.stringify(entryPoint)}
`,
    '.dockerignore': `# Credentials must never reach the image or its builder.\n*\n!app\n${ifCompiled(engineSources)}`,
    '.gitignore': 'credentials/\n',
  };
}

/** Prints YAML documents. Kubernetes reads YAML 1.1, in which `no` and `y` need quotes. */
export function printYaml(...documents: readonly object[]): string {
  const options = { version: '1.1', aliasDuplicateObjects: false, lineWidth: 0 } as const;
  return documents.map((document) => stringify(document, options)).join('---\n');
}

/**
 * Prints the script that copies all volumes from or to a folder with the layout of `optimize run`.
 * `engine` defines three shell functions: `running` prints something unless the deployment is
 * stopped, `attach` prepares the volumes, and `inside CONTAINER COMMAND...` runs a command on one.
 */
export function volumesScript(deployment: Deployment, engine: string): string {
  const { nodes, domains } = deployment.topology;
  const volumes = containersOf(deployment).flatMap(({ name: container, host }) =>
    nodes
      .filter(({ name }) => host.nodes.includes(name))
      .map(({ name, role, part, domain }) => {
        const outside = `data/${fileNameOf(at(domains, domain).name)}/${role}-${part}`;
        return `  '${container} ${outside} ${folderOfNode(nodeFolder, host, name)}'`;
      }),
  );
  return `#!/usr/bin/env bash
# Copies all volumes of the stopped deployment to a new folder, or from a folder to empty volumes.
# \`optimize migrate\` reads and writes such folders.
set -eu -o pipefail
umask 077
here=$(dirname "$0")
volumes=(
${volumes.join('\n')}
)

${engine}

fail() { echo "error: $1" >&2; exit 2; }
each() {
  for volume in "\${volumes[@]}"; do
    read -r container outside within <<<"$volume"
    "$1" "$container" "$folder/$outside" "$within"
  done
}
save() { mkdir -p "$2"; inside "$1" tar -cC "$3" . </dev/null | tar -xC "$2"; }
load() { tar -cC "$2" . | inside "$1" sh -c "mkdir -p $3 && tar -xC $3 && sync"; }
check_saved() { [ -d "$2" ] || fail "there is no folder $2; is this the data of another plan?"; }
check_empty() {
  inside "$1" sh -c "[ ! -e $3 ]" </dev/null ||
    fail "the volume of $1 is not empty; delete all volumes first"
}

[[ $# = 2 && $1 =~ ^(save|load)$ ]] || fail "usage: $0 save|load FOLDER"
folder=\${2%/}
found=$(running)
[ -z "$found" ] || fail 'stop the deployment first; copies from different times are unsafe'
if [ "$1" = save ]; then
  [ ! -e "$folder" ] || fail "$folder exists; name a new folder"
  attach
  folder=$(mktemp -d "$folder.partial.XXXX")
  each save
  sync
  mv "$folder" "\${2%/}"
else
  each check_saved
  attach
  each check_empty
  (each load) &
  wait $! || fail 'the copy is incomplete; delete all volumes, and load again'
fi
echo "copied the data of \${#volumes[@]} nodes"
`;
}
