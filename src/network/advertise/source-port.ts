import { NetworkError } from '../errors.ts'
import { type HelperContext, runHelper } from '../helper-container.ts'

/** Neither what Docker publishes at random ports nor what nodes publish. */
const PORTS = '32768-49151'

/** Some kernels have only one of the two. */
const SCRIPT = `
rule="POSTROUTING -p udp --sport $1 ! -o lo -j MASQUERADE --to-ports ${PORTS}"
for kind in nft legacy; do
  iptables-$kind -w 2 -t nat -C $rule 2>/dev/null && echo ready && exit
  problem=$(iptables-$kind -w 2 -t nat -A $rule 2>&1) && echo ready && exit
done
echo "$problem" | tr '\\n' ' '`

/**
 * Has gossip leave the node from another port than the one at which it is published. Otherwise the host
 * takes what comes in there for answers to it, and leads that to the address which this node had before a
 * restart, or to another node on the host. The rule is in the node's own network and ends with that.
 */
export const changeSourcePort = async (helper: HelperContext, port: number): Promise<void> => {
  const line = await runHelper(helper, 'source-port', {
    Entrypoint: ['/bin/sh', '-c', SCRIPT, 'sh'],
    Cmd: [String(port)],
    HostConfig: { NetworkMode: `container:${helper.node.id}`, CapAdd: ['NET_ADMIN', 'NET_RAW'] },
  })
  if (line === 'ready') return
  const what = line ?? 'the helper container printed nothing'
  throw new NetworkError('relay', `change the source port of gossip: ${what}`, {
    retryable: line === undefined,
  })
}
