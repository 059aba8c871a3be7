/** Prints a deployment for Docker Compose. */

import {
  containersOf,
  credentialsOf,
  type Deployment,
  type Files,
  type Group,
  gatewayArguments,
  machineLabel,
  nodeArguments,
  nodeEntryPoint,
  paths,
  peersFile,
  ports,
  printYaml,
  volumesScript,
} from './deployment.ts';

/** `user` is the `UID:GID` that owns the credentials, which nobody else can read. */
export function composeFiles(deployment: Deployment, user: string): Files {
  const { name, image, gateway, gatewayIdentities } = deployment;
  const containers = containersOf(deployment);
  const service = (command: readonly string[], port: number) => ({
    image,
    command,
    user: `\${COMPART_USER:-${user}}`,
    read_only: true,
    cap_drop: ['ALL'],
    security_opt: ['no-new-privileges:true'],
    restart: 'unless-stopped',
    healthcheck: { test: readinessCheck(port), interval: '10s', start_period: '5m' },
  });
  const nodes = containers.map((each) => [
    each.name,
    {
      ...service(nodeArguments(deployment, each.host.name), ports.metrics),
      entrypoint: nodeEntryPoint(deployment),
      ...pinned(deployment, each.group),
      networks: ['nodes'],
      volumes: [
        { type: 'volume', source: each.name, target: paths.volume },
        readOnly(credentialsOf.node(each.host.name), paths.credentials),
      ],
    },
  ]);
  const gateways = gatewayIdentities.map((identity, index) => [
    `${gateway}-${index}`,
    {
      ...service(gatewayArguments(deployment), ports.gateway),
      networks: ['nodes', 'default'],
      ports: [`127.0.0.1:${ports.gateway + index}:${ports.gateway}`],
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
