import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type CatalogOutput,
  createOmittedNamesWarning,
  runOutputLoop,
} from '../../cluster/outputs/output.ts'
import { pause, TICK_MS } from '../../lib/time.ts'
import { type EndpointView, isSameView } from '../endpoints/endpoint-view.ts'
import type { LocalDnsNode } from './local-names.ts'
import { nameServices } from './names.ts'
import { renderDnsmasqHosts } from './render-dnsmasq-hosts.ts'
import { writeDnsmasqHosts } from './write-dnsmasq-hosts.ts'

/**
 * The pause after a write, per line that dnsmasq must read. It answers nobody while it reads, and
 * handles writes one by one. Measured: 100 lines take 1 ms, and 1,000 lines of one role 60 ms.
 */
const PAUSE_PER_LINE_MS = 0.2

type DnsOutputOptions = {
  /** dnsmasq reads the subfolder `hosts/`. */
  folder: string
  localNode?: LocalDnsNode
  checkMs?: number
}

/**
 * Writes the zone's addresses to dnsmasq's hosts folder, so they resolve while the agent is down.
 */
export const dnsOutput: CatalogOutput<DnsOutputOptions, EndpointView> = {
  name: 'dns',
  run: async ({ folder, localNode, checkMs = 2 * TICK_MS, ...context }) => {
    const hostsFolder = join(folder, 'hosts')
    const warn = createOmittedNamesWarning('dns', context.log)
    let lastView: EndpointView | undefined
    let written: Map<string, string> | undefined

    const update = async (): Promise<void> => {
      const view = context.catalog.snapshot()
      if (lastView && isSameView(view, lastView)) return
      const names = nameServices(view.services)
      const desired = renderDnsmasqHosts(names.services, view.endpoints, localNode)
      written ??= await readExistingFiles(hostsFolder)
      let lines = 0
      for (const file of writeOrder(written, desired)) {
        const text = desired.get(file) ?? ''
        // dnsmasq rereads a file after every write, so skip unchanged ones.
        if (text === (written.get(file) ?? '')) continue
        await writeDnsmasqHosts(folder, file, text)
        written.set(file, text)
        lines += text.split('\n').length
      }
      lastView = view
      warn(names.omitted)
      if (lines > 0) await pause(lines * PAUSE_PER_LINE_MS, context.signal)
    }

    await runOutputLoop(context, { name: 'dns', checkMs, update })
  },
}

/** Files that gain names go first, so that a name moving between two files is never in neither. */
const writeOrder = (
  written: ReadonlyMap<string, string>,
  desired: ReadonlyMap<string, string>,
): string[] => {
  const namesIn = (text = ''): string[] => text.split(/\s+/)
  const isGaining = (file: string): boolean => {
    if (desired.get(file) === written.get(file)) return false
    const oldNames = new Set(namesIn(written.get(file)))
    return namesIn(desired.get(file)).some((name) => !oldNames.has(name))
  }
  const files = [...new Set([...written.keys(), ...desired.keys()])]
  const gaining = files.filter(isGaining)
  return [...gaining, ...files.filter((file) => !gaining.includes(file))]
}

/** Reads the files that a previous agent wrote. */
const readExistingFiles = async (hostsFolder: string): Promise<Map<string, string>> => {
  const files = (await readdir(hostsFolder)).filter((file) => file.startsWith('names-'))
  const read = async (file: string) =>
    [file, await readFile(join(hostsFolder, file), 'utf8')] as const
  return new Map(await Promise.all(files.map(read)))
}
