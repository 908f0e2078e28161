// Which form each volume has after an `up`: plain, or three copies. Pure. A volume changes its form only
// when the command deploys all its users again, and all hosts that may have its data answer.

import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { NextStep } from '../../../lib/steps.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { ComposeService } from '../../../spec/compose/model.ts'
import { replicaCount } from '../../../spec/compose/placement.ts'
import { isReplicated } from '../../../spec/compose/replicated-volumes.ts'
import { listVolumeKeys } from '../../../spec/compose/standby.ts'
import {
  COPY_COUNT,
  copiesVolume,
  copyService,
  mountService,
  parseReplicaCopy,
} from '../../../spec/service/replicated-volumes.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import type { HostView, PlacementView } from '../../../views/placement-view.ts'
import { refusal, type UpVerdict, warning } from '../../up/guards/verdict.ts'
import type { Access } from './keeper-services.ts'

export type ReplicationFacts = {
  project: LoadedProject
  /** The services that the command deploys, or removes as orphans. */
  selected: readonly string[]
  /** False for a command that leaves deployed services as they are, such as `run`. */
  mayChange: boolean
  cluster: Pick<PlacementView, 'hosts' | 'volumes'>
  /** Of all projects, by `PROJECT/NAME`. */
  deployed: ReadonlyMap<string, ServiceSpec>
  /** By the name of a volume: the ids of the hosts that have its current data. */
  holders: ReadonlyMap<string, readonly string[]>
}

export type StoredCopy = { host: string; name: string; number: number }

export type FormChange = {
  key: string
  volume: string
  /** The deployed services that must end first. */
  removed: string[]
} & (
  | { type: 'adopt'; host: string | undefined }
  | { type: 'release'; copies: StoredCopy[] }
  | { type: 'remount' }
)

export type ReplicationPlan = {
  /** By key: the volumes that have copies afterwards. */
  accesses: Map<string, Access>
  changes: FormChange[]
  verdicts: UpVerdict[]
}

type Outcome = { access?: Access | undefined; change?: FormChange; verdict?: UpVerdict | undefined }

const UP: NextStep[] = [{ text: 'afterwards run', command: 'serfnode up' }]

export const planReplication = (facts: ReplicationFacts): ReplicationPlan => {
  const outcomes = Object.keys(facts.project.volumes ?? {}).map(
    (key) => [key, planVolume(key, facts)] as const,
  )
  return {
    accesses: new Map(outcomes.flatMap(([key, { access }]) => (access ? [[key, access]] : []))),
    changes: outcomes.flatMap(([, { change }]) => change ?? []),
    verdicts: outcomes.flatMap(([, { verdict }]) => verdict ?? []),
  }
}

const hasCompany = (service: ComposeService): boolean =>
  replicaCount(service) > 1 ||
  service.deploy?.mode === 'global' ||
  service['x-serfnode']?.autoscale !== undefined

const planVolume = (key: string, facts: ReplicationFacts): Outcome => {
  const { project, selected, cluster, deployed } = facts
  const volume = project.volumes?.[key]?.name ?? key
  const users = Object.entries({ ...project.source.inactiveServices, ...project.services }).filter(
    ([, service]) => listVolumeKeys(service).includes(key),
  )
  const wanted: Access = users.some(([, service]) => hasCompany(service)) ? 'all-hosts' : 'one-host'
  const keyOf = (name: string): string => `${project.name}/${name}`
  const running = [...deployed].flatMap(([serviceKey, { placement, replicated = [] }]) =>
    [...placement.volumes, ...replicated.map((each) => each.volume)].includes(volume)
      ? serviceKey
      : [],
  )
  const bystander = running.find((each) => !selected.map(keyOf).includes(each))
  const isSelected = users.some(([name]) => selected.includes(name))
  const mayChange = facts.mayChange && isSelected && bystander === undefined
  const postponed = (what: string): UpVerdict | undefined =>
    facts.mayChange && isSelected
      ? warning(`${volume} ${what} only in an up that also deploys or removes ${bystander}`)
      : undefined
  const toChange = (keepers: readonly string[]) => ({
    key,
    volume,
    removed: [
      ...selected.filter((name) => running.includes(keyOf(name))),
      ...keepers.filter((name) => deployed.has(keyOf(name))),
    ],
  })
  const records = (cluster.volumes ?? []).filter(
    ({ name }) => parseReplicaCopy(name)?.volume === volume,
  )
  const hosts = cluster.hosts.filter(({ state }) => state !== 'gone')

  if (records.length === 0) {
    const first = { name: `${copiesVolume(volume)}.1`, number: 1 }
    const begun = (facts.holders.get(first.name) ?? []).map((host) => ({ host, ...first }))
    const unfinished = refuse(
      `an interrupted up has moved the files of ${volume} into ${first.name}, and only an up of all its users, with three hosts that answer, finishes that`,
    )
    if (begun.length > 0 && !mayChange)
      return { verdict: isSelected || !facts.mayChange ? unfinished : undefined }
    if (!isReplicated(project, key))
      return begun.length > 0
        ? {
            change: {
              type: 'release',
              copies: begun,
              ...toChange([mountService(key), copyService(key)]),
            },
          }
        : {}
    const hasGlobalUser = users.some(([, { deploy }]) => deploy?.mode === 'global')
    const [host] = facts.holders.get(volume) ?? []
    const obstacle = findAdoptionObstacle(volume, facts)
    if (obstacle && begun.length > 0) return { verdict: unfinished }
    if (obstacle && hasGlobalUser && isSelected && hosts.length > 1)
      return {
        verdict: refuse(
          `a global service would get its own ${volume} on each host, because ${obstacle}`,
        ),
      }
    if (obstacle) {
      const text = `${volume} is a plain volume with one copy, because ${obstacle}`
      return { verdict: cluster.hosts.length > 1 && isSelected ? warning(text, UP) : undefined }
    }
    if (!mayChange) return { verdict: postponed('gets its copies') }
    return { access: wanted, change: { type: 'adopt', host, ...toChange([mountService(key)]) } }
  }

  const owner = records.find((each) => each.project !== project.name)?.project
  if (owner)
    return {
      verdict: refuse(
        `${volume} is a replicated volume of ${owner}, and only that project can mount it`,
      ),
    }
  const copies = records.flatMap(({ host, name, state }) =>
    state !== 'lost' && cluster.hosts.some(({ id }) => id === host)
      ? { host, name, number: parseReplicaCopy(name)?.number ?? 0 }
      : [],
  )
  const mount = deployed.get(keyOf(mountService(key)))
  const present = mount && (mount.placement.is_global ? 'all-hosts' : 'one-host')
  // Its other hosts were removed, and no new one could make a second copy.
  const isAlone = cluster.hosts.length < COPY_COUNT && copies.length < 2
  if (isReplicated(project, key) && !isAlone) {
    if (!present || present === wanted) return { access: wanted }
    if (!mayChange) return { access: present, verdict: postponed('is mounted anew') }
    return { access: wanted, change: { type: 'remount', ...toChange([mountService(key)]) } }
  }
  if (!mayChange) return { access: present ?? wanted, verdict: postponed('becomes a plain volume') }
  const removal = toChange([mountService(key), copyService(key)])
  return {
    change: { type: 'release', copies, ...removal },
    verdict: judgeRelease(volume, copies, cluster.hosts),
  }
}

const refuse = (text: string, hint?: readonly NextStep[]): UpVerdict =>
  refusal(new CommandError('conflict', text, hint && { hint }))

/** Follows "because". */
const findAdoptionObstacle = (
  volume: string,
  { cluster: { hosts, volumes = [] }, holders }: ReplicationFacts,
): string | undefined => {
  const fit = hosts.filter(({ state }) => state === 'up')
  const away = hosts.find((host) => !isHostReachable(host))
  const [holder, other] = holders.get(volume) ?? []
  if (away) return `${away.name} is not reachable`
  if (fit.length < COPY_COUNT) return `its copies need ${COPY_COUNT} hosts that are not drained`
  if (volumes.some(({ name, state }) => name === volume && /lost|restored/.test(state)))
    return 'its data is lost or has just been restored'
  if (other) return 'several hosts have a volume of that name'
  return holder === undefined || fit.some(({ id }) => id === holder)
    ? undefined
    : 'its host is drained'
}

const judgeRelease = (
  volume: string,
  copies: readonly StoredCopy[],
  hosts: readonly HostView[],
): UpVerdict | undefined => {
  const away = hosts.find(
    (each) => !isHostReachable(each) && copies.some(({ host }) => host === each.id),
  )
  if (away)
    return refuse(`${volume} cannot become a plain volume while ${away.name} is away with a copy`, [
      { text: 'if it is gone for good, remove it', command: `serfnode host rm ${away.name}` },
    ])
  if (copies.length === 0)
    return refuse(`all copies of ${volume} are gone`, [
      { text: 'bring its files back with', command: 'serfnode backup restore' },
      {
        text: 'or start empty after',
        command: 'serfnode down -v',
        warning: 'deletes the data of all its services',
      },
    ])
  return copies.length === 1
    ? warning(
        `${volume} goes on with its last copy, which lacks what was written while its host was away`,
      )
    : undefined
}
