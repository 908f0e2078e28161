import { writeFile } from 'node:fs/promises'
import { run } from '../../scripts/setup/run.ts'
import { type CrowdSlot, GATEWAY } from './protocol.ts'

/**
 * Creates a network namespace per member, routed through this one over a veth pair. A bridge would
 * not scale: all namespaces share one neighbour table, which holds about a thousand entries.
 */
export const createNetworks = async (slots: readonly CrowdSlot[]): Promise<void> => {
  // `ip netns` registers namespaces in /run. Keep them private.
  await run('mount', ['-t', 'tmpfs', 'tmpfs', '/run'])
  await run('ip', ['link', 'set', 'lo', 'up'])
  await writeFile('/proc/sys/net/ipv4/ip_forward', '1')
  for (const [index, slot] of slots.entries()) await connectSlot(slot, `v${index}`)
}

const connectSlot = async ({ name, address }: CrowdSlot, veth: string): Promise<void> => {
  await run('ip', ['netns', 'add', name])
  await batch(
    [],
    [
      `link add ${veth} type veth peer name eth0 netns ${name}`,
      `link set ${veth} up`,
      `address add ${GATEWAY}/32 dev ${veth}`,
      `route add ${address}/32 dev ${veth}`,
    ],
  )
  await batch(
    ['-n', name],
    [
      'link set lo up',
      'link set eth0 up',
      `address add ${address}/32 dev eth0`,
      `route add ${GATEWAY}/32 dev eth0`,
      `route add default via ${GATEWAY}`,
    ],
  )
}

const batch = (args: readonly string[], lines: readonly string[]) =>
  run('ip', [...args, '-batch', '-'], { input: `${lines.join('\n')}\n` })
