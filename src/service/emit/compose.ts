/** Prints a deployment for Docker Compose. */

import { at } from '../../base/assert.ts';
import type { HostContact } from '../wire/host-control.ts';
import {
  adminScript,
  type Container,
  containersOf,
  controllerArguments,
  credentialsOf,
  type Deployment,
  type Files,
  type Group,
  gatewayArguments,
  machineLabel,
  nodeArguments,
  nodeEntryPoint,
  nodeFolder,
  paths,
  peersFile,
  ports,
  printYaml,
  volumesScript,
} from './deployment.ts';

/** `user` is the `UID:GID` that owns the credentials, which nobody else can read. */
export function composeFiles(deployment: Deployment, user: string): Files {
  const { name, gateway, gatewayIdentities } = deployment;
  const containers = containersOf(deployment);
  const nodes = containers.map((each) => [each.name, nodeService(deployment, user, each)]);
  const gateways = gatewayIdentities.map((identity, index) => [
    `${gateway}-${index}`,
    {
      ...service(deployment, user, gatewayArguments(deployment), readinessCheck(ports.gateway)),
      ...published(index),
      volumes: [
        readOnly(credentialsOf.client(identity), paths.credentials),
        readOnly(credentialsOf.token, paths.token),
      ],
    },
  ]);
  return {
    'compose.yaml': printYaml({
      name,
      services: Object.fromEntries([...nodes, ...gateways]),
      networks: { nodes: { internal: true } },
      volumes: Object.fromEntries(containers.map((each) => [each.name, {}])),
    }),
    'app/peers.json': peersFile(deployment, (each) => each.name),
    'volumes.sh': volumesScript(
      deployment,
      `compose() { docker compose --progress quiet --project-directory "$here" "$@"; }
running() { compose ps --quiet; }
attach() { :; }
inside() { compose run --rm -T --entrypoint "$2" "$1" "\${@:3}"; }`,
    ),
  };
}

/** A managed deployment has a controller, and as many hosts as its first plan. Each serves HTTP. */
export function managedComposeFiles(fixed: Deployment, user: string): Files {
  const deployment = { ...fixed, partOf: fixed.name };
  const hosts = managedHosts(deployment).map((each, index) => [
    each.name,
    { ...nodeService(deployment, user, each), ...published(index) },
  ]);
  const name = `${deployment.name}-controller`;
  // Commands in this container need the peers file.
  const check = ['CMD', 'ls', `${nodeFolder}/peers.json`];
  const controller = {
    ...service(deployment, user, controllerArguments(nodeFolder), check),
    networks: ['nodes'],
    volumes: [
      { type: 'volume', source: name, target: paths.volume },
      readOnly('credentials/ca.crt', `${paths.authority}/ca.crt`),
      readOnly('credentials/ca.key', `${paths.authority}/ca.key`),
      readOnly(credentialsOf.client('admin'), paths.credentials),
      readOnly(credentialsOf.token, paths.token),
    ],
  };
  const services = Object.fromEntries([[name, controller], ...hosts]);
  return {
    'compose.yaml': printYaml({
      name: deployment.name,
      services,
      networks: { nodes: { internal: true } },
      volumes: Object.fromEntries(Object.keys(services).map((each) => [each, {}])),
    }),
    'admin.sh': adminScript(
      `docker compose --project-directory "$(dirname "$0")" exec -T ${name}`,
      nodeFolder,
    ),
  };
}

/** Each host proves itself to the controller with the credentials that it would have if it were fixed. */
export function composeContacts(deployment: Deployment): readonly HostContact[] {
  return managedHosts(deployment).map(({ name, host }) => ({
    host: name,
    port: ports.control,
    identity: at(host.nodes, 0),
  }));
}

/** Their names do not depend on the plan, so that a larger plan keeps their volumes. */
function managedHosts(deployment: Deployment): readonly Container[] {
  const nameOf = (index: number): string => `${deployment.name}-host-${index}`;
  return containersOf(deployment).map((each, index) => ({ ...each, name: nameOf(index) }));
}

function service(
  { image }: Deployment,
  user: string,
  command: readonly string[],
  check: readonly string[],
): object {
  return {
    image,
    command,
    user: `\${COMPART_USER:-${user}}`,
    environment: { NODE_OPTIONS: `\${COMPART_NODE_OPTIONS:-}` },
    read_only: true,
    cap_drop: ['ALL'],
    security_opt: ['no-new-privileges:true'],
    restart: 'unless-stopped',
    healthcheck: { test: check, interval: '10s', start_period: '5m' },
  };
}

function nodeService(
  deployment: Deployment,
  user: string,
  { name, host, group }: Container,
): object {
  const command = nodeArguments(deployment, host.name);
  return {
    ...service(deployment, user, command, readinessCheck(ports.metrics)),
    entrypoint: nodeEntryPoint(deployment),
    ...pinned(deployment, group),
    networks: ['nodes'],
    volumes: [
      { type: 'volume', source: name, target: paths.volume },
      readOnly(credentialsOf.node(host.name), paths.credentials),
    ],
  };
}

/** The gateways have consecutive ports on the loopback address of the machine. */
function published(index: number): object {
  const port = `127.0.0.1:${ports.gateway + index}:${ports.gateway}`;
  return { networks: ['nodes', 'default'], ports: [port] };
}

/** Compose runs everything on one host, so a label only records the machine. */
function pinned(deployment: Deployment, { machine }: Group): object {
  return machine === undefined ? {} : { labels: { [machineLabel(deployment)]: `${machine}` } };
}

/** Docker would create a missing source as an empty folder that belongs to root. */
function readOnly(source: string, target: string): object {
  const bind = { create_host_path: false };
  return { type: 'bind', source: `./${source}`, target, read_only: true, bind };
}

/** The image has no `curl`. */
function readinessCheck(port: number): readonly string[] {
  const url = `http://127.0.0.1:${port}/readyz`;
  return ['CMD', 'node', '-e', `http.get('${url}', (r) => process.exit(+(r.statusCode != 200)))`];
}
