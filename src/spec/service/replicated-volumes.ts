// A volume with `x-serfnode.replicated`, as hosts see it. Two services keep it: its three copies are the
// members of one, and the other mounts it into a folder of the host, which its users bind.
import * as v from 'valibot'
import { readonlyArray } from '../../lib/json-schemas.ts'
import { parseMemberVolume } from './members.ts'
import { VOLUME_NAME_PATTERN } from './volume-copies.ts'

export const COPY_COUNT = 3

/** Labels of the two services. Each has the name of the volume. */
export const COPY_LABEL = 'serfnode.copies-volume'
export const MOUNT_LABEL = 'serfnode.mounts-volume'

export const ReplicatedMountsSchema = readonlyArray(
  v.object({
    volume: v.pipe(v.string(), v.regex(VOLUME_NAME_PATTERN)),
    /** The service that mounts it. */
    service: v.string(),
    /** That service runs on all hosts. Otherwise it runs on one, together with all users. */
    is_shared: v.boolean(),
  }),
)

export type ReplicatedMount = v.InferOutput<typeof ReplicatedMountsSchema>[number]

type Labelled = { container?: { Labels?: Readonly<Record<string, string>> | undefined } }

export const copiedVolume = ({ container }: Labelled): string | undefined =>
  container?.Labels?.[COPY_LABEL]

export const mountedVolume = ({ container }: Labelled): string | undefined =>
  container?.Labels?.[MOUNT_LABEL]

/** The volume that the service keeps, as its copies or as its mount. */
export const keptVolume = (spec: Labelled): string | undefined =>
  copiedVolume(spec) ?? mountedVolume(spec)

/** By the key of the volume in the Compose file. */
export const copyService = (key: string): string => `${key}-copy`

export const mountService = (key: string): string => `${key}-mount`

/** As a volume of members, so the engines have `shop_uploads.copy.2`. */
export const copiesVolume = (volume: string): string => `${volume}.copy`

/** The replicated volume and the copy that an engine's volume is. */
export const parseReplicaCopy = (name: string): { volume: string; number: number } | undefined => {
  const { volume = '', number = 0 } = parseMemberVolume(name) ?? {}
  return volume.endsWith('.copy') ? { volume: volume.replace(/\.copy$/, ''), number } : undefined
}

const MOUNT_ROOT = '/run/serfnode/volumes'

export const mountFolder = (volume: string): string => `${MOUNT_ROOT}/${volume}`

/** It exists only while the volume is mounted, so the engine refuses to start a user without it. */
export const mountedPath = (volume: string): string => `${mountFolder(volume)}/live/data`

export const volumeOfMountedPath = (path: string): string | undefined =>
  new RegExp(`^${MOUNT_ROOT}/([^/]+)/live/data/?$`).exec(path)?.[1]
