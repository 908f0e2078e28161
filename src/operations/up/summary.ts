// What a finished `up` says about the releases that it made. Pure.
import { toServiceKey } from '../../lib/replica-key.ts'
import type { NewRelease } from '../../scheduler/releases/new-release.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { writesData } from '../../spec/service/service-spec.ts'
import type { ProtectionView } from '../../views/custody-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { describeProtection } from '../../views/text/setting-texts.ts'
import { lacksSomeHosts } from '../project/outcome.ts'
import { formatImage } from '../releases/release-names.ts'

type FinishedUp = {
  released: readonly NewRelease[]
  /** All services of the project, as they ended up. */
  services: readonly ServiceView[]
  specs: Specs
}

type Ending =
  | 'stands'
  | 'is waiting'
  | 'was rolled back'
  | 'has failed'
  | 'has failed, and so has its rollback'
  | 'was replaced by another command'

/** One line for each release. */
export const summarizeUp = ({ released, services, specs }: FinishedUp): string[] => {
  if (released.length === 0) return ['no new release']
  return released.map((release) => {
    const { service, number } = release
    const [ending, spec] = [findEnding(release, services), specs[service]]
    if (ending !== 'stands' || !spec) return `release ${number} of ${service} ${ending}`
    const image = formatImage({ name: spec.image, id: spec.image_id })
    if (spec.no_start) return `created ${service}: release ${number}, image ${image}`
    const isIdle = services.some(({ name, wanted }) => name === service && wanted === 0)
    return `deployed ${service}: release ${number}, image ${image}${isIdle ? '; it is scaled to 0, and does not run' : ''}`
  })
}

/** If a service was rolled back: which others were not, and how to roll those back. */
export const adviseAfterRollback = ({ released, services }: FinishedUp, command = 'serfnode') => {
  const endings = released.map((release) => findEnding(release, services))
  if (!endings.includes('was rolled back')) return []
  const standing = services.filter(({ name }) =>
    released.some(({ service }, index) => service === name && endings[index] === 'stands'),
  )
  if (standing.length === 0) return []
  const names = standing.map(({ name, run, previous }) =>
    run !== undefined ? `${name} (a job)` : previous ? name : `${name} (new)`,
  )
  const keys = standing.flatMap(({ project, name, previous }) =>
    previous ? toServiceKey(project, name) : [],
  )
  return [
    `not rolled back: ${names.join(', ')}`,
    ...(keys.length > 0 ? [`to roll back: ${command} rollback ${keys.join(' ')}`] : []),
  ]
}

/** The hosts do not start the old image on data that the new one may have converted. */
export const adviseOfNewerData = (
  { released, services, specs }: FinishedUp,
  command = 'serfnode',
): string[] =>
  released.flatMap((release) => {
    const { service: name } = release
    const [view, spec] = [services.find((each) => each.name === name), specs[name]]
    if (!view?.previous || !spec || !writesData(spec)) return []
    return findEnding(release, services) === 'has failed'
      ? [
          `${name} is not rolled back, because the new release may have converted its data`,
          'to go on: fix the cause, and run up again',
          `to go back: restore its data, unless the old release can read it, and run: ${command} rollback ${toServiceKey(view.project, name)}`,
        ]
      : []
  })

/** A release that waits is still deployed later, which an error alone would not suggest. */
export const adviseOfWaiting = ({ released, services }: FinishedUp): string[] => {
  const waiting = services.filter(({ name }) =>
    released.some((each) => each.service === name && findEnding(each, services) === 'is waiting'),
  )
  const forecasts = waiting.map((view) => chooseForecast(view, services))
  return [...new Set(forecasts)].map((forecast) => {
    const names = waiting.flatMap(({ name }, index) => (forecasts[index] === forecast ? name : []))
    return forecast.replace('NAMES', names.join(', '))
  })
}

const chooseForecast = (view: ServiceView, services: readonly ServiceView[]): string => {
  if (awaitsEndedJob(view, services))
    return 'the hosts will not deploy NAMES until the job above has succeeded; once that is fixed, run up again'
  return lacksSomeHosts(view)
    ? 'the hosts deploy NAMES now as far as they can, and the rest once that is fixed; to go back, undo your change and run up again'
    : 'the hosts will deploy NAMES by themselves once that is fixed; to prevent it, undo your change and run up again'
}

/** Only `up` starts a job again that has failed or has found no host. */
const awaitsEndedJob = ({ needs }: ServiceView, services: readonly ServiceView[]): boolean => {
  // Each step leaves out what it has seen, because services from two files may form a cycle.
  const others = services.filter(({ name }) => !needs.includes(name))
  return services
    .filter(({ name, state }) => needs.includes(name) && state === 'failed')
    .some((need) => (need.is_blocked ? awaitsEndedJob(need, others) : need.run !== undefined))
}

const findEnding = ({ service, version }: NewRelease, services: readonly ServiceView[]): Ending => {
  const view = services.find(({ name }) => name === service)
  if (view?.version === version) {
    if (view.state !== 'failed') return 'stands'
    return view.is_blocked ? 'is waiting' : 'has failed'
  }
  if (view?.trouble?.version === version) return 'was rolled back'
  if (view?.rolled_back_from !== version) return 'was replaced by another command'
  return view.is_blocked ? 'was rolled back' : 'has failed, and so has its rollback'
}

// What `up` says when it has changed the protection of volumes. Pure.

export const describeProtectionChanges = (
  volumes: readonly string[],
  before: readonly ProtectionView[],
  after: readonly ProtectionView[],
): string[] =>
  [...new Set(volumes)].flatMap((name) => {
    const [old, current] = [before, after].map((list) => list.find(({ volume }) => volume === name))
    const [was, now] = [describeProtection(old), describeProtection(current)]
    if (old && !old.inherited && current?.inherited)
      return `volume ${name} still has ${now}, since a service uses it together with a protected volume; to end that, run up for all services`
    if (old?.hash === current?.hash) return []
    if (was === now) return `volume ${name} has new settings for its standby copy`
    return `volume ${name} now has ${now}${old ? `; before: ${was}` : ''}`
  })
