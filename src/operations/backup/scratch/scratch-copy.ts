// Loads parts of a backup into a scratch copy: a project of another name, whose services reach only each other.
import { omit, pick } from 'es-toolkit'
import { CommandError } from '../../../lib/command-error.ts'
import { stableHash } from '../../../lib/hash.ts'
import type { BackupSettings } from '../../../spec/service/backup.ts'
import type { Specs } from '../../../spec/service/service-spec.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import type { Recovery } from '../archive/choose-recovery.ts'
import type { BackupPart } from '../backup-catalog.ts'
import { withNeeded } from '../deployed-specs.ts'
import {
  chooseHostWithRoom,
  estimateBytes,
  listScratchHosts,
  type MeasureRoom,
  watchRoom,
} from './scratch-room.ts'
import { listCopied, toFolderVolume, toScratchSpec } from './scratch-specs.ts'

export type ScratchRequest = {
  /** Of the copy. Unless that is kept, whatever has this name is deleted first. */
  name: string
  /** The copy has these services, and those that they need. */
  services: readonly string[]
  /** The dumps are loaded in this order. Of files, the last part counts. */
  parts: readonly BackupPart[]
  /** One of the services begins with this data. */
  recovery?: Recovery | undefined
  /** Default: the deployed ones. */
  specs?: Specs | undefined
  /** It stays, unless something fails. */
  isKept?: boolean | undefined
}

/** `hosts` has the id of a host by service. */
export type ScratchActions = {
  observe(): Promise<{
    specs: Specs
    placement: Pick<PlacementView, 'hosts' | 'replicas' | 'self'>
    architectures: Readonly<Record<string, string>>
  }>
  measure: MeasureRoom
  /** With its volumes, and also after an interrupt. */
  remove(name: string): Promise<void>
  importVolumes(
    name: string,
    part: BackupPart,
    hosts: Record<string, string>,
    signal: AbortSignal,
  ): Promise<void>
  fillVolume(
    volume: ReturnType<typeof toFolderVolume>,
    part: BackupPart,
    host: string,
    signal: AbortSignal,
  ): Promise<void>
  recover(recovery: Recovery, spec: Specs[string], host: string, signal: AbortSignal): Promise<void>
  /** Rejects unless the `awaited` services get ready. */
  deploy(name: string, specs: Specs, awaited: readonly string[], signal: AbortSignal): Promise<void>
  loadDump(name: string, part: BackupPart, signal: AbortSignal): Promise<void>
}

/** No user's project has such a name. A rehearsal and a restore may run at once. */
export const nameScratchCopy = (project: string, purpose: 'rehearsal' | 'restore'): string =>
  `serfnode-${purpose}-${stableHash(project).slice(0, 8)}`

/** The services whose dumps a scratch copy can load. */
export const listLoadable = (
  parts: readonly BackupPart[],
  { commands }: Pick<BackupSettings, 'commands'>,
): string[] => [
  ...new Set(
    parts
      .flatMap(({ type, services }) => (type === 'dump' ? services : []))
      .filter((name) => !commands[name]?.external),
  ),
]

/** `inspect` runs when all is loaded. */
export const loadScratchCopy = async (
  request: ScratchRequest,
  settings: Pick<BackupSettings, 'project' | 'commands'>,
  actions: ScratchActions,
  inspect: () => Promise<void> = async () => {},
): Promise<void> => {
  const { name, isKept, recovery } = request
  if (name === settings.project) throw new Error(`${name} cannot be its own scratch copy`)
  if (!isKept) await actions.remove(name)
  const { specs, parts, hosts } = await planCopy(request, settings, actions)
  const ended = new AbortController()
  const { signal } = ended
  let sideBySide: Promise<void>[] = []
  const fill = async (): Promise<void> => {
    const volumes = parts.findLast(({ type }) => type === 'volumes')
    if (volumes) await actions.importVolumes(name, volumes, hosts, signal)
    const folders = parts.flatMap((part) => (part.type === 'path' && !part.is_file ? part : []))
    for (const [path, part] of new Map(folders.map((each) => [each.path, each])))
      await actions.fillVolume(
        toFolderVolume(name, path),
        part,
        findHost(part, hosts) ?? '',
        signal,
      )
    const loadable = listLoadable(parts, settings)
    if (recovery) {
      const { service } = recovery
      const needed = omit(pick(specs, withNeeded([service], specs)), [service])
      sideBySide = [
        actions.recover(recovery, specs[service]!, hosts[service]!, signal),
        actions.deploy(name, needed, [], signal),
      ]
      await Promise.all(sideBySide)
    }
    await actions.deploy(name, specs, recovery ? [recovery.service] : loadable, signal)
    for (const part of parts)
      if (part.type === 'dump' && loadable.includes(part.services[0] ?? ''))
        await actions.loadDump(name, part, signal)
    await inspect()
  }
  const filled = fill()
  try {
    await Promise.race([
      filled,
      watchRoom([...new Set(Object.values(hosts))], actions.measure, signal),
    ])
  } catch (error) {
    ended.abort()
    // The next use removes what is left, and the user needs the first cause.
    await Promise.allSettled([filled, ...sideBySide])
    await Promise.allSettled([actions.remove(name)])
    throw error
  }
  ended.abort()
  if (!isKept) await actions.remove(name)
}

const findHost = ({ services }: BackupPart, hosts: Record<string, string>): string | undefined =>
  services.map((service) => hosts[service]).find(Boolean)

const planCopy = async (
  { name, services: named, parts: all, specs: given, recovery }: ScratchRequest,
  { project, commands }: Pick<BackupSettings, 'project' | 'commands'>,
  { observe, measure }: ScratchActions,
) => {
  const { specs: deployed, placement, architectures } = await observe()
  const originals = given ?? deployed
  const absent = named.find((service) => !originals[service])
  if (absent) throw new CommandError('not-found', `${project} has no service ${absent} to copy`)
  const services = listCopied(named, originals)
  const parts = all.filter((part) => part.services.some((each) => services.includes(each)))
  const [specs, hosts]: [Record<string, Specs[string]>, Record<string, string>] = [{}, {}]
  for (const [service, spec] of Object.entries(originals)) {
    if (!services.includes(service)) continue
    const candidates = listScratchHosts({ project, service, spec }, placement, architectures)
    const bytes = estimateBytes(parts) + (recovery?.service === service ? recovery.bytes : 0)
    const host = await chooseHostWithRoom(candidates, bytes, measure)
    hosts[service] = host
    specs[service] = toScratchSpec(spec, { project: name, host, services, dump: commands[service] })
  }
  return { specs, parts, hosts }
}
