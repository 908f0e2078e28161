import { join } from 'node:path'
import {
  affectedPeers,
  iptablesRules,
  type LinkCut,
  type LinkFaults,
  linkIsUp,
  partitionCuts,
  withCut,
  withLoss,
  withoutFaults,
} from './faults.ts'
import { setLink, setRules } from './network.ts'
import { initPid } from './processes.ts'
import { readAddress, readFaults, writeFaults } from './state.ts'

/** What may befall the links between the hosts of a lab. */
export type Links = {
  cut(cut: LinkCut): Promise<void>
  /** Neither side hears the other. */
  split(one: readonly string[], other: readonly string[]): Promise<void>
  /** Loses a share of what comes in, on one host or on all; 0 ends it. */
  loss(percent: number, host?: string): Promise<void>
  /** Takes back cuts and loss, of one host or of all. */
  heal(host?: string): Promise<void>
  faults(): Promise<LinkFaults>
}

/** `known` throws for a host that the lab does not have. */
export const createLinks = (
  folder: string,
  hosts: readonly string[],
  known: (host: string) => unknown,
) => {
  /** Makes rules and card of the host as the faults have them, if it is on. */
  const apply = async (host: string, faults?: LinkFaults): Promise<void> => {
    const pid = await initPid(join(folder, host))
    if (pid === undefined) return
    const wanted = faults ?? (await readFaults(folder))
    await setRules(
      pid,
      iptablesRules(wanted, host, (each) => readAddress(folder, each)),
    )
    await setLink(pid, linkIsUp(wanted, host))
  }

  // One after the other: each is made of the one before.
  let last: Promise<unknown> = Promise.resolve()
  const change = (edit: (faults: LinkFaults) => LinkFaults): Promise<void> => {
    const next = last.then(async () => {
      const faults = edit(await readFaults(folder))
      await writeFaults(folder, faults)
      await Promise.all(hosts.map((host) => apply(host, faults)))
    })
    last = next.catch(() => undefined) // told to whom asked for it
    return next
  }

  const cutAll = async (cuts: readonly LinkCut[]): Promise<void> => {
    for (const each of cuts)
      for (const host of [each.host, ...(affectedPeers(each) ?? [])]) known(host)
    await change((faults) => cuts.reduce(withCut, faults))
  }

  const links: Links = {
    cut: (one) => cutAll([one]),
    split: async (one, other) => cutAll(partitionCuts(one, other)),
    loss: async (percent, host) => {
      if (host !== undefined) known(host)
      await change((faults) => withLoss(faults, percent, host === undefined ? hosts : [host]))
    },
    heal: async (host) => {
      if (host !== undefined) known(host)
      await change((faults) => withoutFaults(faults, host))
    },
    faults: () => readFaults(folder),
  }
  return { links, apply, applyAll: () => change((faults) => faults) }
}
