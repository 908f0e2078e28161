import { type HelperContext, runNodeHelper } from '../../drivers/docker/helpers/node-helper.ts'
import { NetworkError } from '../errors.ts'

/** A range that neither Docker's random ports nor the nodes' published ports use. */
const SOURCE_PORTS = '32768-49151'

/** Tries nft and legacy iptables, since some kernels have only one of them. */
const SCRIPT = `
rule="POSTROUTING -p udp --sport $1 ! -o lo -j MASQUERADE --to-ports ${SOURCE_PORTS}"
for kind in nft legacy; do
  iptables-$kind -w 2 -t nat -C $rule 2>/dev/null && echo ready && exit
  problem=$(iptables-$kind -w 2 -t nat -A $rule 2>&1) && echo ready && exit
done
echo "$problem" | tr '\\n' ' '`

/**
 * Makes outgoing gossip use a source port other than the published one. Otherwise the host's
 * connection tracking treats incoming packets as replies, and sends them to this node's address from
 * before a restart, or to another node on the host. The rule lives in the node's network namespace.
 */
export const changeSourcePort = async (helper: HelperContext, port: number): Promise<void> => {
  const line = await runNodeHelper(helper, 'source-port', {
    Entrypoint: ['/bin/sh', '-c', SCRIPT, 'sh'],
    Cmd: [String(port)],
    HostConfig: { NetworkMode: `container:${helper.node.id}`, CapAdd: ['NET_ADMIN', 'NET_RAW'] },
  })
  if (line === 'ready') return
  const reason = line ?? 'the helper container printed nothing'
  throw new NetworkError('relay', `change the source port of gossip: ${reason}`, {
    retryable: line === undefined,
  })
}
