// With `live-restore`, dockerd restarts under its running containers. Unless systemd holds its
// socket, it makes a new one, and a container keeps the dead one that was mounted at its start.
import { stat } from 'node:fs/promises'
import { queryAddresses } from '../../network/dns/client.ts'
import type { LocalEngine } from '../node/local-node.ts'

/** dockerd answers here in each container that is on a user-defined network. */
const EMBEDDED_RESOLVER = { host: '127.0.0.11', port: 53, timeoutMs: 1_000 }

/** Whether the engine is back with another socket, and would restart this node with that one. */
export const wouldRestartReconnect = async ({ socketPath, inspect }: LocalEngine) => {
  const policy = inspect.HostConfig.RestartPolicy?.Name
  if (policy !== 'always' && policy !== 'unless-stopped') return false
  try {
    if ((await stat(socketPath)).nlink > 0) return false
    await queryAddresses({ ...EMBEDDED_RESOLVER, name: inspect.Name.slice(1), type: 'A' })
    return true
  } catch {
    // dockerd is still gone, and until it is back this node has to report that.
    return false
  }
}
