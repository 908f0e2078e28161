// The tunnel to a host's engine passes through the node that is to be replaced. So a container on that
// host does the work (`on-host/`), and finishes or undoes it also if the command goes away.
import { posix } from 'node:path'
import type { HostClient } from '../../connect/api/host-client.ts'
import { CLI_PATH } from '../../connect/nodes/nodes.ts'
import type { ContainerCreate, ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { helperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import { removeHelper, startHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { logLines } from '../../drivers/docker/log-lines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { deadlineSignal, pollUntil } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import { findHostPath } from '../../runtime/volumes/shareable-mounts.ts'
import type { OperationContext } from '../context.ts'
import { type AddressedHost, engineOf } from '../hosts/address/host-addresses.ts'
import { nameTakenError } from '../replace-node/node-lock.ts'
import { DEFAULT_DOCKER_SOCKET } from '../run-node/host-path.ts'
import { readVariable } from './on-host/successor-config.ts'
import type { Installation, UpgradeSteps } from './plan-upgrade.ts'
import { STAGED_IMAGE, UPGRADER_NAME } from './read-installation.ts'

const PURPOSE = 'upgrade'
const SOCKET = '/run/docker.sock'
const FOLLOW = { timeoutMs: 900_000, intervalMs: 1_500 }
/** A tunnel through a node that has stopped may hang without an error. */
const READ_TIMEOUT_MS = 15_000
const MAX_LOG_LINES = 200

/** Throws CommandError unless the host reports success. */
export const runUpgrader = async (
  gateway: HostClient,
  host: AddressedHost & { installation: Installation; steps: UpgradeSteps },
  { err, signal }: Pick<OperationContext, 'err' | 'signal'>,
): Promise<void> => {
  const docker = engineOf(gateway, host)
  const { node } = host.installation
  const image = host.steps.node ? STAGED_IMAGE : node.Image
  await removeEndedUpgrader(docker)
  const id = await startHelper(docker, {
    name: UPGRADER_NAME,
    config: upgraderConfig(node, image, host.steps),
    // If only the response was lost, it may be in the middle of its work.
    staysAfter: () => true,
  })
  const read = () =>
    readOutcome(engineOf({ ...gateway, signal: deadlineSignal(READ_TIMEOUT_MS, signal) }, host), id)
      // The host cannot be reached while it has no node.
      .catch(() => undefined)
  const outcome = await pollUntil(read, { ...FOLLOW, signal })
  if (signal.aborted) err.line(`${host.name} finishes or undoes its upgrade by itself`)
  signal.throwIfAborted()
  if (!outcome) {
    throw new CommandError('failed', `${host.name} has not reported the end of its upgrade`, {
      hint: `see why on ${host.name} with: docker logs ${UPGRADER_NAME}`,
    })
  }
  for (const line of outcome.lines) err.line(`${host.name}: ${line}`)
  await removeHelper(engineOf(gateway, host), id)
  if (!outcome.isDone) {
    throw new CommandError('failed', `the upgrade of ${host.name} has failed`, {
      hint: 'no further host was changed; correct the cause above, and run this again',
    })
  }
}

/** Removes what an interrupted command has left. */
export const removeEndedUpgrader = async (docker: Docker): Promise<void> => {
  const other = await inspectIfExists(docker, UPGRADER_NAME)
  if (!other) return
  if (other.Config.Labels[LABEL.helper] !== PURPOSE) throw nameTakenError('upgrade', UPGRADER_NAME)
  if (other.State.Running) {
    throw new CommandError('conflict', 'another upgrade is still under way', {
      hint: 'run this again when it has ended',
    })
  }
  await docker.removeContainer(other.Id)
}

const readOutcome = async (docker: Docker, id: string) => {
  const state = (await inspectIfExists(docker, id))?.State
  if (!state) return { isDone: false, lines: [`the container ${UPGRADER_NAME} was removed`] }
  if (state.Running) return undefined
  const lines: string[] = []
  for await (const { text } of logLines(docker.logs(id, { tail: MAX_LOG_LINES, timestamps: true })))
    lines.push(text)
  return { isDone: state.ExitCode === 0, lines }
}

const upgraderConfig = (
  node: ContainerInspect,
  image: string,
  { router }: UpgradeSteps,
): ContainerCreate => {
  const { SecurityOpt, UsernsMode, Privileged } = node.HostConfig
  const labelOptions = (SecurityOpt ?? []).filter((option) => option.startsWith('label'))
  return helperConfig({
    Image: image,
    Entrypoint: [CLI_PATH],
    Cmd: [
      '-H',
      `unix://${SOCKET}`,
      'upgrade',
      '--on-host',
      image,
      ...(router ? ['--routers'] : []),
    ],
    Labels: { [LABEL.helper]: PURPOSE },
    HostConfig: {
      Binds: [`${findEngineSocket(node)}:${SOCKET}`],
      SecurityOpt: Privileged ? ['label=disable'] : labelOptions,
      ...(UsernsMode && { UsernsMode }),
      LogConfig: { Type: 'json-file' },
    },
  })
}

/** The path on the host of the socket that the node uses. */
const findEngineSocket = (node: ContainerInspect): string => {
  const chosen = readVariable(node, 'DOCKER_SOCKET')
  const paths = chosen ? [chosen] : [DEFAULT_DOCKER_SOCKET, SOCKET]
  const prefix = readVariable(node, 'HOST_PREFIX') ?? '/host'
  const candidates = [...paths, ...paths.map((path) => posix.join(prefix, path))]
  return (
    candidates.map((path) => findHostPath(path, node.Mounts)).find(Boolean) ?? DEFAULT_DOCKER_SOCKET
  )
}
