import type { VolumeMount } from '../../src/scheduler/volumes/volume-records.ts'
import { replicaVolumes } from '../../src/spec/service/members.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'

/** Its containers have an anonymous volume. */
export const IMAGE_WITH_VOLUME = 'with-volume'

/** Like the real reconciler, it reuses an anonymous volume that is `known`. */
export const toMounts = (
  replicaKey: string,
  spec: ServiceSpec,
  known: readonly { name: string; anonymous?: object | undefined }[],
  newName: string,
): VolumeMount[] => {
  const named = toNamedMounts(replicaKey, spec)
  if (spec.image !== IMAGE_WITH_VOLUME) return named
  const name = known.find(({ anonymous }) => anonymous)?.name ?? newName
  const number = Number(replicaKey.split('/').at(-1))
  return [...named, { name, replicaKey, anonymous: { number, target: '/data', byImage: true } }]
}

const toNamedMounts = (replicaKey: string, spec: ServiceSpec): VolumeMount[] =>
  replicaVolumes(spec, Number(replicaKey.split('/').at(-1))).map((name) => ({ name, replicaKey }))

export const listMounts = (
  containers: readonly [string, { spec: ServiceSpec; mounts?: VolumeMount[] }][],
): VolumeMount[] =>
  containers.flatMap(([key, { spec, mounts }]) => mounts ?? toNamedMounts(key, spec))
