// Which volumes of an archive are restored, under which names, and which of them together. Pure.
import { createHash } from 'node:crypto'
import { CommandError } from '../../../lib/command-error.ts'
import { isInProject, splitServiceKey, toServiceKey } from '../../../lib/replica-key.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import { parseConstraint } from '../../../spec/compose/placement.ts'
import type { PlacementConstraint } from '../../../spec/service/service-spec.ts'
import type { SetVolume, VolumeSet } from '../../../spec/service/volume-sets.ts'
import { shortVolumeName } from '../../../views/diagnosis/custody-notes.ts'
import type { ArchivedSet, ArchivedVolume, ArchiveManifest } from './manifest.ts'
import { selectServices } from './select-services.ts'

export const PROJECT_LABEL = 'com.docker.compose.project'
export const VOLUME_LABEL = 'com.docker.compose.volume'

/** `source` is its name in the archive. */
export type RestoredVolume = ArchivedVolume & { source: string }

/** Volumes that are restored by one handover. */
export type RestoredSet = {
  volumes: RestoredVolume[]
  archived: ArchivedSet
  /** What the cluster has in their place. */
  current: VolumeSet | undefined
  constraints: readonly PlacementConstraint[]
}

export type RestoredProject = Pick<ComposeProject, 'name' | 'services' | 'volumes'>

export type RestoreOptions = {
  name: string
  as?: string | undefined
  on?: string | undefined
  /** In place of `name`: the sets of these services. */
  services?: readonly string[] | undefined
  /** With `as`: a volume that is external or has a fixed name gets a name in that project too. */
  ownsAll?: boolean | undefined
  /** That of the current folder. */
  project?: RestoredProject | undefined
}

/** Throws CommandError. */
export const planRestore = (
  manifest: ArchiveManifest,
  existing: readonly VolumeSet[],
  { name, on, services: only, ownsAll, as: target = manifest.project, project }: RestoreOptions,
): RestoredSet[] => {
  const file = project && [manifest.project, target].includes(project.name) ? project : undefined
  const own = existing.filter(({ services }) => services.some((key) => isInProject(key, target)))
  const restored = new Map<VolumeSet | ArchivedSet, RestoredSet>()
  const isListed = (key: string) => only?.includes(splitServiceKey(key)[1])
  const listed = only && manifest.sets.filter(({ services }) => services.some(isListed))
  for (const archived of listed ?? selectSets(manifest, name)) {
    const volumes = archived.volumes.map((each) => {
      const volume =
        target === manifest.project ? each : rename(each, manifest.project, target, ownsAll)
      return { ...volume, name: findCounterpart(volume, own) ?? volume.name, source: each.name }
    })
    // The services may have been regrouped since. A volume that the cluster lacks stays with its set.
    const [sibling] = volumes.flatMap((volume) => findSet(own, volume) ?? [])
    // The old hosts' names and labels may be gone, so the user can overrule the archive.
    const constraints = file ? readConstraints(file, archived) : on ? [] : archived.constraints
    for (const volume of volumes) {
      if (!findSet(own, volume)) assertNotForeign(volume, existing, file)
      const current = findSet(own, volume) ?? sibling
      const set = restored.get(current ?? archived) ?? {
        volumes: [],
        archived,
        current,
        constraints,
      }
      if (findSet([set], volume))
        throw new CommandError(
          'conflict',
          `two volumes of the archive would replace ${volume.name}`,
          {
            hint: `import one by its name, such as ${shortVolumeName(volume.source)}`,
          },
        )
      restored.set(current ?? archived, { ...set, volumes: [...set.volumes, volume] })
    }
  }
  return [...restored.values()]
}

const findSet = <Each extends Pick<VolumeSet, 'volumes'>>(
  sets: readonly Each[],
  { name }: SetVolume,
) => sets.find(({ volumes }) => volumes.some((each) => each.name === name))

/** As for an export, `name` is a volume, or else the project, or else a service. */
const selectSets = ({ project, sets }: ArchiveManifest, name: string): ArchivedSet[] => {
  for (const set of sets) {
    const volume = set.volumes.find((each) =>
      [each.name, shortVolumeName(each.name)].includes(name),
    )
    if (volume) return [{ ...set, volumes: [volume] }]
  }
  const known = [...new Set(sets.flatMap(({ services }) => services))]
  const selected = selectServices(known, name)
  if (selected.length > 0)
    return sets.filter(({ services }) => services.some((key) => selected.includes(key)))
  throw new CommandError('not-found', `the archive has no project, service or volume ${name}`, {
    hint: `it has the project ${project}, with ${known.join(', ')}; for another name add --as PROJECT`,
  })
}

/** Its key in the Compose file. An external volume has no label that tells it. */
export const toVolumeKey = (name: string, labels: Readonly<Record<string, string>> = {}): string =>
  labels[VOLUME_LABEL] ?? name

const rename = (
  volume: ArchivedVolume,
  from: string,
  to: string,
  ownsAll = false,
): ArchivedVolume => {
  const { name, anonymous, labels } = volume
  const service = toServiceKey(to, splitServiceKey(volume.service ?? '')[1])
  if (anonymous)
    return { ...volume, service, name: createHash('sha256').update(`${to} ${name}`).digest('hex') }
  const key = toVolumeKey(name, labels)
  if (ownsAll || name === `${from}_${key}`)
    return { name: `${to}_${key}`, service, labels: { ...labels, [PROJECT_LABEL]: to } }
  throw new CommandError(
    'conflict',
    `${name} is external or has a fixed name, so ${to} would share it with ${from}`,
    { hint: 'import the other services or volumes by their names' },
  )
}

/** A replica's anonymous volume has another name if it was ever created anew. */
const findCounterpart = (volume: SetVolume, sets: readonly VolumeSet[]): string | undefined => {
  const { service, anonymous } = volume
  if (!anonymous || findSet(sets, volume)) return undefined
  return sets
    .flatMap(({ volumes }) => volumes)
    .find(
      (each) =>
        each.service === service &&
        each.anonymous?.number === anonymous.number &&
        each.anonymous.target === anonymous.target,
    )?.name
}

/** The archive of one project replaces the data of another only if the Compose file shares it. */
const assertNotForeign = (
  volume: SetVolume,
  existing: readonly VolumeSet[],
  file: RestoredProject | undefined,
): void => {
  const other = findSet(existing, volume)
  if (!other || Object.values(file?.volumes ?? {}).some(({ name }) => name === volume.name)) return
  throw new CommandError('conflict', `${volume.name} belongs to ${other.services.join(', ')}`, {
    hint: "if the archive's project shares it, run this in that project's folder",
  })
}

const readConstraints = (file: RestoredProject, { services }: ArchivedSet): PlacementConstraint[] =>
  services
    .flatMap((key) => file.services[splitServiceKey(key)[1]]?.deploy?.placement?.constraints ?? [])
    .flatMap((text) => parseConstraint(text) ?? [])
