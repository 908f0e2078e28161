// What `host add` reads from a machine before it changes any.

import { secretHistory } from '../../../cluster/secret/replace/secret-state.ts'
import { findHostNode } from '../../../connect/nodes/find-host.ts'
import { readNodeSecret } from '../../../connect/nodes/node-secret.ts'
import type { ContainerInspect, Docker } from '../../../drivers/docker/client.ts'
import type { SshHost } from '../../../drivers/docker/endpoint/ssh.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { assertRunsRemoteNodes } from '../../run-node/security-modes.ts'
import { checkLogin, type LoginFacts } from '../login-facts.ts'

const DOCKER_STATES = ['usable', 'denied', 'missing', 'unusable'] as const

type SystemFacts = {
  hostname: string
  /** Docker's name of the processor. Empty if neither Docker nor dpkg tells it. */
  arch: string
  /** `denied`: only root may use it. `missing` includes an installation that was interrupted. */
  docker: (typeof DOCKER_STATES)[number]
  /** These two are found out only where Docker is not usable. */
  canBecomeRoot: boolean
  isDebian: boolean
}

export type MachineFacts = SystemFacts & {
  /** `ssh://USER@HOST`. */
  at: string
  network: LoginFacts
  /** Its host node, if that has ever run. */
  node?: ContainerInspect
  /** The ids that its node's cluster has and has had. Empty if that is not known. */
  clusterIds: string[]
}

const TIMEOUT_MS = 60_000
const SCRIPT = embedScript('./machine-facts.sh', import.meta.url)

/** Throws CommandError if the script did not run: some cloud images answer a root login only with a message. */
export const parseSystemFacts = (at: string, lines: readonly string[]): SystemFacts => {
  const read = (name: string): string =>
    printable(lines.findLast((line) => line.startsWith(`${name}=`))?.slice(name.length + 1) ?? '')
  const docker = DOCKER_STATES.find((state) => state === read('docker'))
  if (docker === undefined) {
    const answer = printable(lines.findLast((line) => line.trim() !== '') ?? 'no answer')
    throw new CommandError('failed', `run a command on ${at}: ${answer}`, {
      hint: `see what it asks for: ssh ${at}`,
    })
  }
  return {
    hostname: read('hostname'),
    arch: read('arch'),
    docker,
    canBecomeRoot: read('root') === 'yes',
    isDebian: read('debian') === 'yes',
  }
}

/** Throws CommandError if the machine has no IPv4 address, or an engine that cannot run a host. */
export const readMachineFacts = async (
  { host, docker }: { host: SshHost; docker: Docker },
  signal: AbortSignal,
): Promise<MachineFacts> => {
  const lines: string[] = []
  const [network] = await Promise.all([
    checkLogin(host, signal),
    host.run(SCRIPT, (line) => lines.push(line), deadlineSignal(TIMEOUT_MS, signal)),
  ])
  const facts = { ...parseSystemFacts(host.at, lines), at: host.at, network, clusterIds: [] }
  if (facts.docker !== 'usable') return facts
  const [engine, { Arch: arch }, node] = await Promise.all([
    docker.info(),
    docker.version(),
    findHostNode(docker),
  ])
  assertRunsRemoteNodes(engine)
  if (!node || node.State.Status === 'created') return { ...facts, arch }
  return { ...facts, arch, node, clusterIds: await readClusterIds(docker, node.Id) }
}

export const readClusterIds = async (docker: Docker, nodeId: string): Promise<string[]> => {
  const saved = await readNodeSecret(docker, nodeId).catch((error: unknown) => {
    // `host add` is the remedy for a damaged secret.
    if (isDockerError(error)) throw error
  })
  return saved ? secretHistory(saved) : []
}
