// `x-serfnode.members` and `x-serfnode.primary`: the replicas of a service that replicates its own data.

import * as v from 'valibot'
import type { HostConfig } from '../../drivers/docker/container-types.ts'
import { IntegerSchema, StringListSchema } from '../../lib/json-schemas.ts'

export const MembersSchema = v.object({
  /** Absent: a majority. Read it with `neededMembers`. */
  needs: v.optional(v.pipe(IntegerSchema, v.minValue(1))),
  /** The named volumes. They are not in `placement.volumes`, because each member has its own. */
  volumes: StringListSchema,
  /** `up --allow-outage`: this update does not wait for other members. */
  allows_outage: v.optional(v.boolean()),
})

/** Visible ASCII only, since it becomes the target of an HTTP request. */
export const PRIMARY_PATH_PATTERN = /^\/[!-~]{0,1023}$/

export const PrimaryCheckSchema = v.object({
  port: v.pipe(IntegerSchema, v.minValue(1), v.maxValue(65_535)),
  path: v.pipe(v.string(), v.regex(PRIMARY_PATH_PATTERN)),
})

export type PrimaryCheck = v.InferOutput<typeof PrimaryCheckSchema>

type Members = { replicas: number; members?: v.InferOutput<typeof MembersSchema> | undefined }

type MountingSpec = Members & { placement: { volumes: readonly string[] } }

/** How many members must be ready for the service to work. */
export const neededMembers = ({ replicas, members }: Members): number =>
  Math.min(replicas, members?.needs ?? Math.floor(replicas / 2) + 1)

/** `--allow-outage` was for one `up`, and not for a later return to its version. */
export const withoutOutage = <Spec extends Members>(spec: Spec): Spec => {
  if (!spec.members) return spec
  const { allows_outage: _, ...members } = spec.members
  return { ...spec, members }
}

/** `shop_data.2`. */
const memberVolume = (volume: string, number: number): string => `${volume}.${number}`

/** The volume of the Compose file and the member that a name would stand for. */
export const parseMemberVolume = (name: string): { volume: string; number: number } | undefined => {
  const [, volume, number] = /^(.+)\.([1-9]\d{0,3})$/.exec(name) ?? []
  return volume === undefined ? undefined : { volume, number: Number(number) }
}

/** A member's volume has its number appended. */
export const nameInFile = (name: string): string => parseMemberVolume(name)?.volume ?? name

/** The number of the member whose volume that is, even if the service no longer has so many. */
export const memberOfVolume = (
  spec: Pick<Members, 'members'>,
  name: string,
): number | undefined => {
  const parsed = spec.members && parseMemberVolume(name)
  return parsed && spec.members?.volumes.includes(parsed.volume) ? parsed.number : undefined
}

/** The named volumes that one replica mounts. */
export const replicaVolumes = (spec: MountingSpec, number: number): readonly string[] =>
  spec.members?.volumes.map((volume) => memberVolume(volume, number)) ?? spec.placement.volumes

/** Those of all its replicas. */
export const listNamedVolumes = (spec: MountingSpec): string[] => [
  ...new Set(
    Array.from({ length: spec.replicas }, (_, index) => replicaVolumes(spec, index + 1)).flat(),
  ),
]

/** Whether any replica mounts the named volume. `scale 0` stops all members, and gives none up. */
export const mountsNamedVolume = (spec: MountingSpec, name: string): boolean => {
  const number = memberOfVolume(spec, name)
  if (number === undefined) return spec.placement.volumes.includes(name)
  return number <= spec.replicas || spec.replicas === 0
}

/** The mounts of one member. */
export const withMemberVolumes = (
  host: HostConfig,
  { members }: Pick<Members, 'members'>,
  number: number,
): HostConfig => {
  if (!members) return host
  const Mounts = (host.Mounts ?? []).map((mount) =>
    mount.Type === 'volume' && mount.Source && members.volumes.includes(mount.Source)
      ? { ...mount, Source: memberVolume(mount.Source, number) }
      : mount,
  )
  return { ...host, Mounts }
}
