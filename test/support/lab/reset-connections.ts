import type { LabHost } from './host.ts'

/** Resets the open connections of the peer channel of a host's node, and resolves to their number. */
export const resetPeerConnections = async (host: LabHost): Promise<number> => {
  const pid = await host.docker('inspect', '-f', '{{.State.Pid}}', 'serfnode-host')
  const filter = ['state', 'established', '( sport = 7947 or dport = 7947 )']
  const killed = await host.exec(['nsenter', '-t', pid, '-n', 'ss', '-HKtn', ...filter])
  return killed.split('\n').filter(Boolean).length
}
