import { type HelperContext, runNodeHelper } from '../../drivers/docker/helpers/node-helper.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { NetworkError } from '../errors.ts'

/** A range that neither Docker's random ports nor the nodes' published ports use. */
const SOURCE_PORTS = '32768-49151'

const SCRIPT = embedScript('./source-port.sh', import.meta.url)

/**
 * Makes outgoing gossip use a source port other than the published one. Otherwise the host's
 * connection tracking treats incoming packets as replies, and sends them to this node's address from
 * before a restart, or to another node on the host. The rule lives in the node's network namespace.
 */
export const changeSourcePort = async (helper: HelperContext, port: number): Promise<void> => {
  const line = await runNodeHelper(helper, 'source-port', {
    Entrypoint: ['/bin/sh', '-c', SCRIPT, 'sh'],
    Cmd: [String(port), SOURCE_PORTS],
    HostConfig: { NetworkMode: `container:${helper.node.id}`, CapAdd: ['NET_ADMIN', 'NET_RAW'] },
  })
  if (line === 'ready') return
  const reason = line ?? 'the helper container printed nothing'
  throw new NetworkError('relay', `change the source port of gossip: ${reason}`, {
    retryable: line === undefined,
  })
}
