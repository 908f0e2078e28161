import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type CatalogOutput,
  createOmittedNamesWarning,
  runOutputLoop,
} from '../../cluster/outputs/output.ts'
import { pause } from '../../lib/time.ts'
import { type EndpointView, isSameView } from '../endpoints/endpoint-view.ts'
import type { LocalDnsNode } from './local-names.ts'
import { nameServices } from './names.ts'
import { renderDnsmasqHosts } from './render-dnsmasq-hosts.ts'
import { writeDnsmasqHosts } from './write-dnsmasq-hosts.ts'

/**
 * The rest after a write, for each line that dnsmasq has to read. Measured: it reads 100 in 1 ms and
 * 1,000 of one role in 60, every write one after the other, and answers nobody until it is through.
 */
const REST_MS = 0.2

export type DnsOutputOptions = {
  /** The folder of this surface; dnsmasq reads `hosts/` in it. */
  folder: string
  own?: LocalDnsNode
  checkMs?: number
}

/** Names of the zone, in the hosts folder from which dnsmasq answers whether we live or not. */
export const dnsOutput: CatalogOutput<DnsOutputOptions, EndpointView> = {
  name: 'dns',
  run: async ({ folder, own, checkMs = 10_000, ...context }) => {
    const hosts = join(folder, 'hosts')
    const warn = createOmittedNamesWarning('dns', context.log)
    let shown: EndpointView | undefined
    let written: Map<string, string> | undefined

    const update = async (): Promise<void> => {
      const now = context.catalog.snapshot()
      if (shown && isSameView(now, shown)) return
      const names = nameServices(now.services)
      const wanted = renderDnsmasqHosts(names.services, now.endpoints, own)
      written ??= await readNames(hosts)
      let lines = 0
      for (const file of inOrder(written, wanted)) {
        const text = wanted.get(file) ?? ''
        // Each write is read again by dnsmasq, so an equal one is spared.
        if (text === (written.get(file) ?? '')) continue
        await writeDnsmasqHosts(folder, file, text)
        written.set(file, text)
        lines += text.split('\n').length
      }
      shown = now
      warn(names.leftOut)
      if (lines > 0) await pause(lines * REST_MS, context.signal)
    }

    await runOutputLoop(context, { name: 'dns', checkMs, update })
  },
}

/** Files with new names come first: a name that moves from one to another must be in one of them. */
const inOrder = (
  written: ReadonlyMap<string, string>,
  wanted: ReadonlyMap<string, string>,
): string[] => {
  const namesIn = (text = ''): string[] => text.split(/\s+/)
  const isGaining = (file: string): boolean => {
    if (wanted.get(file) === written.get(file)) return false
    const before = new Set(namesIn(written.get(file)))
    return namesIn(wanted.get(file)).some((name) => !before.has(name))
  }
  const files = [...new Set([...written.keys(), ...wanted.keys()])]
  const gaining = files.filter(isGaining)
  return [...gaining, ...files.filter((file) => !gaining.includes(file))]
}

/** What a former agent has written. */
const readNames = async (hosts: string): Promise<Map<string, string>> => {
  const files = (await readdir(hosts)).filter((file) => file.startsWith('names-'))
  const read = async (file: string) => [file, await readFile(join(hosts, file), 'utf8')] as const
  return new Map(await Promise.all(files.map(read)))
}
