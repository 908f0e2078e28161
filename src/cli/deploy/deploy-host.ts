import type { Docker } from '../../drivers/docker/client.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { findNodes } from '../engine/nodes.ts'
import { isHostReachable } from '../hosts/engines.ts'
import { hostPath } from '../hosts/follow-moves.ts'
import { createHostClient, type HostClient } from '../hosts/host-client.ts'
import {
  findHost,
  findHostNode,
  HOST_ENV,
  HOST_NODE,
  HOST_VOLUME,
  requireHost,
} from '../hosts/host-node.ts'
import { drainAndRemoveHost } from '../hosts/remove-host.ts'
import { ensureSerfnodeImage, SERFNODE_IMAGE } from '../image/base-image.ts'
import { printable } from '../output/printable.ts'
import { createProgress } from '../output/progress.ts'
import { requestToken } from './cluster-token.ts'
import { type DeployNodeOptions, deploy } from './deploy.ts'

const JOIN_MS = 60_000

/** Makes another machine a host that shares the services of this one. Resolves to its node's `ip:port`. */
export const deployHost = async (
  place: Parameters<typeof deploy>[0],
  options: DeployNodeOptions,
  context: CommandContext,
): Promise<string> => {
  const here = await context.docker()
  const isGiven = options.peer !== undefined || options.tokenFile !== undefined
  const own = isGiven ? undefined : await requireHost(context)
  const there = await findHostNode(place.docker)
  if (there && there.Name !== `/${HOST_NODE}`) {
    throw new CliError(
      'exists',
      `${place.host.at} is already a host: it runs the node ${there.Name.slice(1)}`,
    )
  }
  const progress = createProgress(context.err)
  progress.update('getting the token of this cluster')
  const peer = own && (await requestToken(here, own.id)).stdout.trim()
  progress.done()
  if (peer === '')
    throw new CliError('failed', 'the node of this host has no token', {
      hint: 'see why with: serfnode token',
    })
  const cluster = (await findNodes(here)).find(({ containerId }) => containerId === own?.id)?.boot
    ?.cluster
  await ensureSerfnodeImage(here, context)
  const wanted = {
    name: HOST_NODE,
    ...(cluster && { cluster }),
    ...options,
    ...(peer && { peer }),
    image: SERFNODE_IMAGE,
    env: [...HOST_ENV, ...(options.env ?? [])],
    volume: [HOST_VOLUME, ...(options.volume ?? [])],
  }
  const address = await deploy(place, here, wanted, context)
  const added = createHostClient(place.docker, HOST_NODE, context.signal)
  if (own) await untilHelps(own, (await added.hosts()).self, context)
  return address
}

/** Waits until the new host is known here, and has the images that it needs to take over. */
const untilHelps = async (own: HostClient, id: string, { err }: CommandContext): Promise<void> => {
  const progress = createProgress(err)
  let [until, last] = [performance.now() + JOIN_MS, '']
  for (let now = await own.hosts(); ; now = await own.hosts({ watch: now.index })) {
    const host = now.hosts.find(
      (one) => one.id === id && isHostReachable(one) && one.state !== 'starting',
    )
    const doing = host?.fetching.join(', ') ?? ''
    if (doing !== last) [until, last] = [performance.now() + JOIN_MS, doing]
    if ((!host || doing) && performance.now() < until) {
      progress.update(
        host ? printable(`${host.name} is fetching ${doing}`) : 'waiting for it to join',
      )
      continue
    }
    progress.done()
    if (host)
      return err.line(
        printable(`${host.name} shares the work; to move replicas there: serfnode rebalance`),
      )
    throw new CliError(
      'failed',
      'the node runs there, but this host does not see it in the cluster',
      {
        hint: 'open the ports 7946 (TCP and UDP), 7947 and 7840 between the hosts',
      },
    )
  }
}

/** Moves the replicas of a host to the others, and removes it from the cluster. False: it is no host. */
export const stopHost = async (there: Docker, context: CommandContext): Promise<boolean> => {
  const self = await drainAndRemoveHost(there, context)
  if (self === undefined) return false
  const own = await findHost(context)
  const until = performance.now() + JOIN_MS
  for (let now = await own?.hosts(); own && now; now = await own.hosts({ watch: now.index })) {
    const host = now.hosts.find(({ id }) => id === self)
    if (host && isHostReachable(host) && performance.now() < until) continue
    if (host) await own.post(hostPath(self), { forget: true })
    break
  }
  return true
}
