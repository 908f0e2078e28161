import type { HostClient } from '../../connect/api/host-client.ts'
import { isHostReachable } from '../../connect/engine/host-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { OperationContext } from '../context.ts'

const JOIN_TIMEOUT_MS = 60_000

/**
 * Waits until this host sees the new one, and the new one has fetched the images it needs to take
 * over.
 */
export const awaitJoined = async (
  localHost: HostClient,
  id: string,
  { err }: OperationContext,
): Promise<void> => {
  const progress = createProgress(err)
  let [deadline, lastFetching] = [performance.now() + JOIN_TIMEOUT_MS, '']
  for await (const snapshot of localHost.watch('/v1/hosts')) {
    const host = snapshot.hosts.find(
      (candidate) =>
        candidate.id === id && isHostReachable(candidate) && candidate.state !== 'starting',
    )
    const fetching = host?.fetching.join(', ') ?? ''
    if (fetching !== lastFetching)
      [deadline, lastFetching] = [performance.now() + JOIN_TIMEOUT_MS, fetching]
    if ((!host || fetching) && performance.now() < deadline) {
      progress.update(
        host ? printable(`${host.name} is fetching ${fetching}`) : 'waiting for it to join',
      )
      continue
    }
    progress.done()
    if (host)
      return err.line(
        printable(
          `${host.name} has joined the cluster; to move replicas to it: serfnode rebalance`,
        ),
      )
    throw new CommandError(
      'failed',
      'the node is running there, but this host does not see it in the cluster',
      {
        hint: 'open the ports 7946 and 7840 (TCP and UDP) and 7947 (TCP) between the hosts',
      },
    )
  }
}
