// Classifies what a service uses of its host: paths, networks and devices.

import { isInProject, projectOfKey } from '../../lib/replica-key.ts'
import { listSpecs } from '../../scheduler/custody/data-unit.ts'
import type { ClusterState } from '../../scheduler/state.ts'
import { overlaps } from '../../spec/compose/project-paths.ts'
import { listMounts } from '../../spec/container/file-targets.ts'
import { isSystemPath } from '../../spec/container/mount-path.ts'
import type { MountedPath } from '../../spec/service/mounted-paths.ts'
import { hostBoundResources, type ServiceSpec } from '../../spec/service/service-spec.ts'
import type { RiskCode } from '../../views/text/risk-texts.ts'
import type { RiskCause } from './cause.ts'

/** The stored forms of `hostBoundResources`, apart from paths. */
const RESOURCE_CODES: readonly [RegExp, RiskCode][] = [
  [/^network$/, 'host-network'],
  [/^network (.+)/, 'local-network'],
  [/^fixed address on (.+)/, 'fixed-address'],
  [/^device$/, 'device'],
  [/^shared volume$/, 'volumes-from'],
  [/^mounted image$/, 'mounted-image'],
  [/^UDP port$/, 'old-spec'],
]

const PATH_PREFIX = 'path '
const SOCKET = /\.sock(et)?$|^(\/var)?\/run\/dbus(\/|$)/

export const findResourceCauses = (serviceKey: string, state: ClusterState): RiskCause[] => {
  const spec = state.services.get(serviceKey)?.spec
  if (!spec) return []
  return hostBoundResources(spec).map((resource) => {
    if (resource.startsWith(PATH_PREFIX))
      return toPathCause(resource.slice(PATH_PREFIX.length), spec, listWritten(serviceKey, state))
    const [pattern, code] = RESOURCE_CODES.find(([each]) => each.test(resource)) ?? []
    return { code: code ?? 'other', subject: pattern ? pattern.exec(resource)?.[1] : resource }
  })
}

/** Only the mounts that count as its data, which no constraint frees it of. */
export const findWritableMountCauses = (serviceKey: string, state: ClusterState): RiskCause[] =>
  listSpecs(state, [serviceKey]).flatMap((spec) =>
    listMounts(spec.host)
      .filter(
        ({ source, isReadOnly }) =>
          !isReadOnly && hostBoundResources(spec).includes(PATH_PREFIX + source),
      )
      .map(({ source }) => toPathCause(source, spec, listWritten(serviceKey, state))),
  )

const toPathCause = (
  source: string,
  { paths }: ServiceSpec,
  written: readonly MountedPath[],
): RiskCause => {
  const mounted = paths?.find((each) => each.source === source)
  const subject = mounted?.path ?? source
  if (SOCKET.test(source)) return { code: 'socket', subject }
  if (isSystemPath(subject)) return { code: 'system-path', subject }
  if (!mounted) return { code: 'old-spec' }
  // A service that only reads is helped by a change to the mount that writes.
  const data = written.find((each) => overlaps(each.source, source))
  if (data || mounted.is_data) {
    const { is_file, path, source: absolute } = data ?? mounted
    return { code: is_file ? 'writable-file' : 'writable-folder', subject: path ?? absolute }
  }
  if (mounted.is_too_large) return { code: 'large-path', subject }
  return { code: mounted.path ? 'unsent-path' : 'absolute-path', subject }
}

/** The writable mounts of the service's project, outermost first. */
const listWritten = (serviceKey: string, { services }: ClusterState): MountedPath[] =>
  [...services]
    .filter(([key, { deleting }]) => !deleting && isInProject(key, projectOfKey(serviceKey)))
    .flatMap(([, { spec }]) => spec.paths?.filter((path) => isWritable(path, spec)) ?? [])
    .filter(({ path, source }) => !isSystemPath(path ?? source) && !SOCKET.test(source))
    .sort((a, b) => (a.source < b.source ? -1 : 1))

const isWritable = ({ source }: MountedPath, { host }: ServiceSpec): boolean =>
  listMounts(host).some((mount) => mount.source === source && !mount.isReadOnly)
