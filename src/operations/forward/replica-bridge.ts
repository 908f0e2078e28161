// The bridge runs in a helper that shares the replica's network namespace. So it needs no program in the
// user's image, and reaches an internal network or a port on the loopback.
import { isIPv4 } from 'node:net'
import type { BridgeProcess } from '../../connect/bridge/multiplex.ts'
import { portBridgeCommand } from '../../connect/bridge/program.ts'
import { requireHostNode } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import { startAttachedHelper } from '../../runtime/attached-helper.ts'
import type { ReplicaContainer } from '../containers/replicas.ts'

export const FORWARD_HELPER = 'forward'

/** The helper exits when its input ends, so it does not outlast a command that is killed. */
export const bridgeToReplica = (
  { docker, containerId, container }: ReplicaContainer,
  port: number,
): BridgeProcess =>
  async function* (stdin, signal) {
    const [node, replica] = await Promise.all([
      requireHostNode(docker, `the host of ${container}`),
      docker.inspectContainer(containerId),
    ])
    // These come before the loopback, from which a database may accept logins without a password.
    const addresses = Object.values(replica.NetworkSettings.Networks)
      .map(({ IPAddress = '' }) => IPAddress)
      .filter(isIPv4)
    const spec = {
      purpose: FORWARD_HELPER,
      image: node.Image,
      command: ['/usr/bin/env', 'LC_ALL=C', ...portBridgeCommand(port, addresses)],
      host: { NetworkMode: `container:${containerId}` },
    }
    const helper = await startAttachedHelper(docker, spec, signal)
    try {
      stdin.pipe(helper.input)
      yield* helper.output
      throw new CommandError('failed', 'the connection to its host has ended')
    } finally {
      void helper.close()
    }
  }
