// Edits a project as the advice for a risk says. It never assumes that a writable mount is only read.
import { posix } from 'node:path'
import { stableHash } from '../../src/lib/hash.ts'
import { splitServiceKey } from '../../src/lib/replica-key.ts'
import type { LoadedProject } from '../../src/spec/compose/load/open-project.ts'
import type { ComposeMount, ComposeService } from '../../src/spec/compose/model.ts'
import { isWithin } from '../../src/spec/container/mount-path.ts'
import type { Risk } from '../../src/views/schema/risk.ts'
import type { RiskCode } from '../../src/views/text/risk-texts.ts'

type Edit = (project: LoadedProject, risk: Risk) => void

export type Advice = Partial<Record<RiskCode, Edit>>

export const HOST_LABELS = { alike: 'yes' }

const listSources = ({ services }: LoadedProject, { sources }: Risk): ComposeService[] =>
  sources.flatMap((key) => services[splitServiceKey(key)[1]] ?? [])

const subjectPath = ({ source }: LoadedProject, { subject = '' }: Risk): string =>
  posix.resolve(source.directory, subject)

/** The mounts of that path and of its parts, in any profile. */
const listBinds = (project: LoadedProject, risk: Risk): ComposeMount[] =>
  Object.values({ ...project.source.inactiveServices, ...project.services })
    .flatMap(({ volumes = [] }) => volumes)
    .filter(
      ({ type, source = '' }) =>
        type === 'bind' && isWithin(posix.resolve(source), subjectPath(project, risk)),
    )

const convertToVolume: Edit = (project, risk) => {
  const key = `converted-${stableHash(risk.subject)}`
  Object.assign(project, { volumes: { ...project.volumes, [key]: { name: key } } })
  for (const mount of listBinds(project, risk))
    Object.assign(mount, { type: 'volume', source: key })
}

const moveIntoProject: Edit = (project, risk) => {
  const source = posix.join(project.source.directory, `moved-${stableHash(risk.subject)}`)
  project.source.relativePaths = new Set(project.source.relativePaths).add(source)
  for (const mount of listBinds(project, risk)) Object.assign(mount, { source })
}

const mountSameVolumes: Edit = (project, risk) => {
  for (const service of listSources(project, risk)) {
    const { volumes = [], volumes_from = [] } = service
    const lent = volumes_from.flatMap(
      (name) => project.services[name.split(':')[0]!]?.volumes ?? [],
    )
    Object.assign(service, { volumes: [...lent, ...volumes], volumes_from: undefined })
  }
}

const usePlainVolume: Edit = ({ volumes = {} }, { subject }) => {
  for (const volume of Object.values(volumes))
    if (volume.name === subject)
      Object.assign(volume, { driver: undefined, driver_opts: undefined })
}

const useOwnBridge: Edit = ({ networks = {} }, { subject }) => {
  for (const [key, { name }] of Object.entries(networks))
    if (name === subject) Object.assign(networks, { [key]: { name } })
}

const removeFixedAddresses: Edit = (project, risk) => {
  for (const { networks = {} } of listSources(project, risk))
    for (const options of Object.values(networks))
      Object.assign(options ?? {}, { ipv4_address: undefined, ipv6_address: undefined })
}

const selectByLabel: Edit = (project, risk) => {
  const placement = { constraints: [`node.labels.alike == ${HOST_LABELS.alike}`] }
  for (const service of listSources(project, risk)) {
    Object.assign(service, { deploy: { ...service.deploy, placement } })
    for (const mount of service.volumes ?? [])
      if (risk.code === 'socket' && mount.source === risk.subject)
        Object.assign(mount, { read_only: true })
  }
}

/** What needs nothing of the other hosts. */
export const FILE_ADVICE: Advice = {
  'writable-folder': convertToVolume,
  'large-path': convertToVolume,
  'writable-file': moveIntoProject,
  'absolute-path': moveIntoProject,
  'volumes-from': mountSameVolumes,
  'volume-driver': usePlainVolume,
  'local-network': useOwnBridge,
  'fixed-address': removeFixedAddresses,
}

/** What assumes that the socket, device or network of another host will do. */
export const LABEL_ADVICE: Advice = {
  socket: selectByLabel,
  device: selectByLabel,
  'host-network': selectByLabel,
  'local-network': selectByLabel,
  'system-path': selectByLabel,
}
