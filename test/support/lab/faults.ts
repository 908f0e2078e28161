import { LabError } from './errors.ts'

/**
 * `input`: the host does not hear (the packets arrive and are dropped), all others or those of
 * `from`. `output`: it cannot send, its programs get EPERM. `link`: its card is down.
 * A container on a macvlan network has its own way to the card: only `link` cuts it off.
 */
export type LinkCut =
  | { host: string; how: 'input'; from?: readonly string[] }
  | { host: string; how: 'output'; to?: readonly string[] }
  | { host: string; how: 'link' }

/** What is wrong with the links; kept over a host's restarts, as it would be with real cables. */
export type LinkFaults = {
  cuts: LinkCut[]
  /** Percent of the packets that a host loses of those that come in. */
  loss: Record<string, number>
}

export const NO_FAULTS: LinkFaults = { cuts: [], loss: {} }

/** From whom, or to whom, it is; undefined: everybody. */
export const affectedPeers = (cut: LinkCut): readonly string[] | undefined =>
  cut.how === 'input' ? cut.from : cut.how === 'output' ? cut.to : undefined

const sameCut = (one: LinkCut, other: LinkCut): boolean =>
  JSON.stringify(one) === JSON.stringify(other)

/** Adds a cut, after checking it; the same one twice is one. */
export const withCut = (faults: LinkFaults, cut: LinkCut): LinkFaults => {
  const peers = affectedPeers(cut)
  if (peers?.length === 0) throw new LabError('bad_fault', `cut ${cut.host}: from nobody`)
  if (peers?.includes(cut.host)) {
    throw new LabError('bad_fault', `cut ${cut.host}: a host always reaches itself`)
  }
  if (faults.cuts.some((each) => sameCut(each, cut))) return faults
  return { ...faults, cuts: [...faults.cuts, cut] }
}

/** Neither side hears the other; within a side nothing changes. */
export const partitionCuts = (one: readonly string[], other: readonly string[]): LinkCut[] => {
  const both = one.find((host) => other.includes(host))
  if (both !== undefined) throw new LabError('bad_fault', `split: ${both} is on both sides`)
  return [
    ...one.map((host) => ({ host, how: 'input', from: other }) as const),
    ...other.map((host) => ({ host, how: 'input', from: one }) as const),
  ]
}

export const withLoss = (
  faults: LinkFaults,
  percent: number,
  hosts: readonly string[],
): LinkFaults => {
  if (!(percent >= 0 && percent <= 100)) {
    throw new LabError('bad_fault', `loss ${percent}: 0 to 100 percent are possible`)
  }
  const loss = { ...faults.loss }
  for (const host of hosts) {
    if (percent === 0) delete loss[host]
    else loss[host] = percent
  }
  return { ...faults, loss }
}

/** Without what was done to `host`, or without any; cuts of others from it stay theirs. */
export const withoutFaults = (faults: LinkFaults, host?: string): LinkFaults => {
  if (host === undefined) return NO_FAULTS
  const { [host]: _, ...loss } = faults.loss
  return { cuts: faults.cuts.filter((cut) => cut.host !== host), loss }
}

export const linkIsUp = (faults: LinkFaults, host: string): boolean =>
  !faults.cuts.some((cut) => cut.host === host && cut.how === 'link')

/**
 * The host's rules, for iptables-restore. They stand where all traffic of its card passes, before
 * and after any translation of addresses: its own, and that of its containers, established or not.
 */
export const iptablesRules = (
  faults: LinkFaults,
  host: string,
  addressOf: (host: string) => string,
): string => {
  const rules = faults.cuts
    .filter((cut) => cut.host === host)
    .flatMap((cut) => {
      if (cut.how === 'link') return []
      const [chain, side] = cut.how === 'input' ? ['LAB-IN', '-s'] : ['LAB-OUT', '-d']
      const peers = affectedPeers(cut)
      if (peers === undefined) return [`-A ${chain} -j DROP`]
      return peers.map((peer) => `-A ${chain} ${side} ${addressOf(peer)} -j DROP`)
    })
  const percent = faults.loss[host]
  if (percent !== undefined) {
    const share = (percent / 100).toFixed(4)
    rules.push(`-A LAB-IN -m statistic --mode random --probability ${share} -j DROP`)
  }
  const chains = [':LAB-IN - [0:0]', ':LAB-OUT - [0:0]']
  return ['*mangle', ...chains, ...rules, 'COMMIT', ''].join('\n')
}

/** In words, for people. */
export const describeFaults = (faults: LinkFaults, host: string): string[] => {
  const of = (peers: readonly string[] | undefined) => peers?.join(', ') ?? 'all hosts'
  const words = faults.cuts
    .filter((cut) => cut.host === host)
    .map((cut) => {
      if (cut.how === 'link') return 'link down'
      if (cut.how === 'input') return `drops packets from ${of(cut.from)}`
      return `drops packets to ${of(cut.to)}`
    })
  const percent = faults.loss[host]
  return percent === undefined ? words : [...words, `loses ${percent} %`]
}
