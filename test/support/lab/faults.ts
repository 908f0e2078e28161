import { LabError } from './errors.ts'

/**
 * `input`: the host drops incoming packets, from all hosts or those in `from`. `output`: it drops outgoing
 * packets, and its programs get EPERM. `link`: its interface is down. A container on a macvlan network
 * bypasses the host's rules, so only `link` cuts it off.
 */
export type LinkCut =
  | { host: string; how: 'input'; from?: readonly string[] }
  | { host: string; how: 'output'; to?: readonly string[] }
  | { host: string; how: 'link' }

/** The faults of a lab's network. They survive a host's reboot, as with real cables. */
export type LinkFaults = {
  cuts: LinkCut[]
  /** The percentage of incoming packets that each host loses. */
  loss: Record<string, number>
}

export const NO_FAULTS: LinkFaults = { cuts: [], loss: {} }

/** The hosts that a cut applies to, or undefined for all. */
export const affectedPeers = (cut: LinkCut): readonly string[] | undefined =>
  cut.how === 'input' ? cut.from : cut.how === 'output' ? cut.to : undefined

const sameCut = (a: LinkCut, b: LinkCut): boolean => JSON.stringify(a) === JSON.stringify(b)

/** Validates and adds a cut, unless it exists already. */
export const withCut = (faults: LinkFaults, cut: LinkCut): LinkFaults => {
  const peers = affectedPeers(cut)
  if (peers?.length === 0)
    throw new LabError('bad_fault', `cut ${cut.host}: the list of hosts is empty`)
  if (peers?.includes(cut.host)) {
    throw new LabError('bad_fault', `cut ${cut.host}: a host always reaches itself`)
  }
  if (faults.cuts.some((existing) => sameCut(existing, cut))) return faults
  return { ...faults, cuts: [...faults.cuts, cut] }
}

/** The cuts that block all traffic between two sides, and none within a side. */
export const partitionCuts = (left: readonly string[], right: readonly string[]): LinkCut[] => {
  const both = left.find((host) => right.includes(host))
  if (both !== undefined) throw new LabError('bad_fault', `split: ${both} is on both sides`)
  return [
    ...left.map((host) => ({ host, how: 'input', from: right }) as const),
    ...right.map((host) => ({ host, how: 'input', from: left }) as const),
  ]
}

export const withLoss = (
  faults: LinkFaults,
  percent: number,
  hosts: readonly string[],
): LinkFaults => {
  if (!(percent >= 0 && percent <= 100)) {
    throw new LabError('bad_fault', `loss ${percent}: must be 0 to 100 percent`)
  }
  const loss = { ...faults.loss }
  for (const host of hosts) {
    if (percent === 0) delete loss[host]
    else loss[host] = percent
  }
  return { ...faults, loss }
}

/** Removes the faults of `host`, or all faults. Cuts that other hosts have against it stay. */
export const withoutFaults = (faults: LinkFaults, host?: string): LinkFaults => {
  if (host === undefined) return NO_FAULTS
  const { [host]: _, ...loss } = faults.loss
  return { cuts: faults.cuts.filter((cut) => cut.host !== host), loss }
}

export const linkIsUp = (faults: LinkFaults, host: string): boolean =>
  !faults.cuts.some((cut) => cut.host === host && cut.how === 'link')

/**
 * The host's rules, for iptables-restore. They see all traffic of its interface, before and after NAT: that of
 * the host and of its containers, including established connections.
 */
export const iptablesRules = (
  faults: LinkFaults,
  host: string,
  hostAddress: (host: string) => string,
): string => {
  const rules = faults.cuts
    .filter((cut) => cut.host === host)
    .flatMap((cut) => {
      if (cut.how === 'link') return []
      const [chain, side] = cut.how === 'input' ? ['LAB-IN', '-s'] : ['LAB-OUT', '-d']
      const peers = affectedPeers(cut)
      if (peers === undefined) return [`-A ${chain} -j DROP`]
      return peers.map((peer) => `-A ${chain} ${side} ${hostAddress(peer)} -j DROP`)
    })
  const percent = faults.loss[host]
  if (percent !== undefined) {
    const probability = (percent / 100).toFixed(4)
    rules.push(`-A LAB-IN -m statistic --mode random --probability ${probability} -j DROP`)
  }
  const chains = [':LAB-IN - [0:0]', ':LAB-OUT - [0:0]']
  return ['*mangle', ...chains, ...rules, 'COMMIT', ''].join('\n')
}

/** The faults of a host, for display. */
export const describeFaults = (faults: LinkFaults, host: string): string[] => {
  const formatPeers = (peers: readonly string[] | undefined) => peers?.join(', ') ?? 'all hosts'
  const descriptions = faults.cuts
    .filter((cut) => cut.host === host)
    .map((cut) => {
      if (cut.how === 'link') return 'link down'
      if (cut.how === 'input') return `drops packets from ${formatPeers(cut.from)}`
      return `drops packets to ${formatPeers(cut.to)}`
    })
  const percent = faults.loss[host]
  return percent === undefined ? descriptions : [...descriptions, `loses ${percent} %`]
}
