// Turns services into those of a scratch copy: one replica each, on new volumes and internal networks. Pure.

import type { HostConfig, MountSpec } from '../../../drivers/docker/container-types.ts'
import { stableHash } from '../../../lib/hash.ts'
import { toNetworkDefinition } from '../../../spec/compose/networks/network-definition.ts'
import { isSystemPath, UNIVERSAL_PATHS } from '../../../spec/container/mount-path.ts'
import type { DumpSettings } from '../../../spec/service/backup.ts'
import { listBindMounts } from '../../../spec/service/mounted-paths.ts'
import { keptVolume } from '../../../spec/service/replicated-volumes.ts'
import type { Specs } from '../../../spec/service/service-spec.ts'
import { DEFAULT_PLACEMENT, isJob, type ServiceSpec } from '../../../spec/service/service-spec.ts'
import { withCapabilityConstraints } from '../../../spec/versions/capabilities.ts'
import { ARCHIVE_FILE } from '../../recipes/recipe-files.ts'
import { PROJECT_LABEL, toVolumeKey, VOLUME_LABEL } from '../../volumes/archives/plan-restore.ts'
import { withNeeded } from '../deployed-specs.ts'
import { isDumped } from '../dumped-mounts.ts'

/** They lead to the host, to another container, or to a collector of production's logs. */
const OUTSIDE_KEYS = [
  ...['NetworkMode', 'PidMode', 'IpcMode', 'UTSMode', 'PortBindings', 'PublishAllPorts', 'Links'],
  ...['ExtraHosts', 'Dns', 'Binds', 'VolumesFrom', 'Devices', 'Privileged', 'LogConfig'],
]

/** The services that a copy of `names` has. */
export const listCopied = (names: readonly string[], specs: Specs): string[] =>
  withNeeded(names, specs).filter(
    (name) => specs[name] && !isJob(specs[name]) && !keptVolume(specs[name]),
  )

/** The volume that stands in for a folder. `path` is as the Compose file has it. */
export const toFolderVolume = (project: string, path: string) =>
  toVolume(project, `folder-${stableHash([project, path]).slice(0, 12)}`)

const toVolume = (project: string, key: string) => ({
  name: `${project}_${key}`,
  labels: { [PROJECT_LABEL]: project, [VOLUME_LABEL]: key },
})

type Copy = { project: string; host: string; services: readonly string[]; dump?: DumpSettings }

/** It takes over only what it names, so that a later key of a spec cannot lead out of the copy. */
export const toScratchSpec = (spec: ServiceSpec, copy: Copy): ServiceSpec => {
  const { project, host, services } = copy
  const { Labels: _, MacAddress: __, ...container } = spec.container
  const { pre_stop: ___, ...hooks } = spec.hooks ?? {}
  const { mounts, paths, files } = toScratchMounts(spec, copy)
  const volumes = [
    ...new Set(mounts.flatMap(({ Type, Source }) => (Type === 'volume' && Source) || [])),
  ]
  const kept = Object.entries(spec.host).filter(([key]) => !OUTSIDE_KEYS.includes(key))
  const { addressing = 'virtual', links = [] } = spec.networking ?? {}
  return withCapabilityConstraints({
    version: stableHash([spec.version, project]),
    image: spec.image,
    image_id: spec.image_id,
    image_mark: spec.image_mark,
    image_digest: spec.image_digest,
    image_platform: spec.image_platform,
    image_arch: spec.image_arch,
    replicas: 1,
    placement: {
      ...DEFAULT_PLACEMENT,
      constraints: [{ key: 'node.id', is: true, value: host }],
      volumes: spec.members ? [] : volumes,
      has_data: true,
    },
    container,
    // Where the host runs short, the copy gives way to production.
    host: {
      ...(Object.fromEntries(kept) as HostConfig),
      Mounts: mounts,
      CpuShares: 512,
      OomScoreAdj: 1000,
    },
    // It must never write to the original's archive.
    files: [...spec.files.filter(({ path }) => path !== ARCHIVE_FILE), ...files],
    paths,
    hooks,
    listens: spec.listens,
    exposes: spec.exposes,
    networking: {
      attachments: toScratchAttachments(spec, project),
      addressing,
      ports: [],
      links: links.filter(({ service }) => services.includes(service)),
    },
    has_udp: false,
    ports: [],
    networks: [],
    aliases: spec.aliases,
    needs: spec.needs.filter(({ service }) => services.includes(service)),
    restart: { policy: 'no' },
    in_place: true,
    members: spec.members && { volumes },
    primary: spec.primary,
  })
}

/** The networks have the names that `up` would give them, so that further members can join this one. */
const toScratchAttachments = ({ networking, container_name }: ServiceSpec, project: string) => {
  const own = (networking?.attachments ?? []).map(({ network: { labels, name }, aliases }) => ({
    key: labels['com.docker.compose.network'] ?? name,
    aliases,
  }))
  return (own.length > 0 ? own : [{ key: 'default', aliases: [] }]).map(({ key, aliases }) => ({
    network: {
      ...toNetworkDefinition({ name: project, services: {} }, key, new Map()),
      internal: true,
    },
    is_default: false,
    aliases: container_name ? [...aliases, container_name] : aliases,
  }))
}

/** Of the host's paths, only those stay that nobody writes to, and single files, all read-only. */
const toScratchMounts = (spec: ServiceSpec, { project, dump }: Copy) => {
  const mountVolume = (
    { name, labels }: ReturnType<typeof toVolume>,
    mount: MountSpec,
  ): MountSpec => {
    const { DriverConfig: _, ...options } = mount.VolumeOptions ?? {}
    return { ...mount, Source: name, VolumeOptions: { ...options, Labels: labels } }
  }
  const mounts = (spec.host.Mounts ?? [])
    .filter(({ Type }) => Type !== 'bind')
    .map((mount) =>
      mount.Type === 'volume' && mount.Source
        ? mountVolume(
            toVolume(project, toVolumeKey(mount.Source, mount.VolumeOptions?.Labels)),
            mount,
          )
        : mount,
    )
  const files: ServiceSpec['files'][number][] = []
  for (const { source, target: Target, isWritable } of listBindMounts(spec.host)) {
    if (isSystemPath(source)) continue
    const {
      path = source,
      is_data,
      is_file,
    } = spec.paths?.find((each) => each.source === source) ?? {}
    if (is_file && isDumped(Target, spec, dump))
      files.push({ path: Target, content: '', uid: 0, gid: 0, mode: 0o666 })
    else if (is_file || UNIVERSAL_PATHS.test(source) || !(isWritable || is_data))
      mounts.push({ Type: 'bind', Source: source, Target, ReadOnly: true })
    else mounts.push(mountVolume(toFolderVolume(project, path), { Type: 'volume', Target }))
  }
  const paths = spec.paths?.filter(({ source }) => mounts.some(({ Source }) => Source === source))
  return { mounts, files, paths: paths?.map(({ is_data: _, home: __, ...path }) => path) }
}
