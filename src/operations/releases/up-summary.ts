// What a finished `up` says about the releases that it made. Pure.

import { toServiceKey } from '../../lib/replica-key.ts'
import type { NewRelease } from '../../scheduler/releases/new-release.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { Specs } from '../up/adjust-specs.ts'
import { formatImage } from './release-names.ts'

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
    return `${spec.no_start ? 'created' : 'deployed'} ${service}: release ${number}, image ${image}`
  })
}

/** If a service was rolled back: which others were not, and how to roll those back. */
export const adviseAfterRollback = ({ released, services }: FinishedUp): string[] => {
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
    ...(keys.length > 0 ? [`to roll back: serfnode rollback ${keys.join(' ')}`] : []),
  ]
}

/** A release that waits is still deployed later, which an error alone would not suggest. */
export const adviseOfWaiting = ({ released, services }: FinishedUp): string[] => {
  const names = released
    .filter((release) => findEnding(release, services) === 'is waiting')
    .map(({ service }) => service)
  return names.length === 0
    ? []
    : [
        `the hosts will deploy ${names.join(', ')} by themselves once that is fixed; to prevent it, undo your change to the file and run up again`,
      ]
}

const findEnding = ({ service, version }: NewRelease, services: readonly ServiceView[]): Ending => {
  const view = services.find(({ name }) => name === service)
  if (view?.version === version) {
    if (view.state !== 'failed') return 'stands'
    return view.is_blocked ? 'is waiting' : 'has failed'
  }
  if (view?.trouble?.version === version) return 'was rolled back'
  return view?.rolled_back_from === version
    ? 'has failed, and so has its rollback'
    : 'was replaced by another command'
}
