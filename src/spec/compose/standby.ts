// A service can start only on all its volumes, so the `standby` of one applies to all of them.

import { isDeepStrictEqual } from 'node:util'
import type { Advice } from '../../lib/steps.ts'
import { toConvertStep } from '../service/folder-conversion.ts'
import { DEFAULT_CONSISTENCY, type StandbyPolicy } from '../service/standby.ts'
import type { ComposeProject, ComposeService } from './model.ts'
import { hostBinds } from './placement.ts'
import type { ComposeStandby } from './policy-model.ts'
import { toMilliseconds } from './units.ts'

/** A copy may take this long, or fail and be repeated, without an alert. */
const MIN_AGE_SLACK_MS = 300_000

export const listVolumeKeys = ({ volumes = [] }: ComposeService): string[] =>
  volumes.flatMap(({ type, source }) => (type === 'volume' && source) || [])

const listStandbys = (project: ComposeProject, keys: readonly string[]): ComposeStandby[] =>
  keys.flatMap((key) => project.volumes?.[key]?.['x-serfnode']?.standby ?? [])

export const toStandbyPolicy = (
  project: ComposeProject,
  service: ComposeService,
): StandbyPolicy | undefined => {
  const [standby] = listStandbys(project, listVolumeKeys(service))
  return standby && withDefaults(standby)
}

const withDefaults = (standby: ComposeStandby): StandbyPolicy => {
  const {
    host,
    hook,
    consistency = hook ? 'hook' : 'pause',
    max_age,
    max_pause,
    failover,
  } = standby
  const every = toMilliseconds(standby.every)
  return {
    every,
    max_age: max_age ? toMilliseconds(max_age) : every + Math.max(every, MIN_AGE_SLACK_MS),
    consistency,
    max_pause: max_pause ? toMilliseconds(max_pause) : DEFAULT_CONSISTENCY.max_pause,
    ...(host !== undefined && { host }),
    ...(hook && { hook }),
    ...(failover && {
      failover: {
        after: toMilliseconds(failover.after ?? '5m'),
        max_loss: toMilliseconds(failover.max_loss),
      },
    }),
  }
}

/** Its volumes, those of the services that share one of them, and so on. */
const listLinkedVolumes = (project: ComposeProject, service: ComposeService): string[] => {
  const linked = new Set(listVolumeKeys(service))
  const lists = Object.values(project.services).map(listVolumeKeys)
  for (const key of linked) {
    for (const other of lists.filter((keys) => keys.includes(key)).flat()) linked.add(other)
  }
  return [...linked]
}

/** Why the service could not start on the standby copy that its volumes ask for. */
export const findStandbyObstacle = (
  project: ComposeProject,
  service: ComposeService,
): Advice | undefined => {
  const linked = listLinkedVolumes(project, service)
  const [standby, ...others] = listStandbys(project, linked).map(withDefaults)
  if (!standby) return undefined
  if (others.some((other) => !isDeepStrictEqual(other, standby)))
    return {
      text: `${linked.join(', ')} are copied together; give them the same standby, or give it to only one`,
    }
  if (service.deploy?.mode === 'global')
    return {
      text: 'with mode: global each host has its own volume, so there can be no standby copy',
    }
  const source = hostBinds(service).find(({ read_only }) => !read_only)?.source
  if (source)
    return {
      text: 'a standby copy would lack its mounted folder',
      steps: [
        toConvertStep('mount it read-only, or leave out the standby until you have run', {
          source,
        }),
      ],
    }
  const foreign = linked.find((key) => {
    const { driver = 'local', driver_opts } = project.volumes?.[key] ?? {}
    return driver !== 'local' || driver_opts
  })
  if (foreign)
    return {
      text: `${foreign} has a driver or driver_opts, and only plain volumes can have a standby copy`,
    }
  const hooked = standby.hook?.service
  const isMounted = listVolumeKeys(project.services[hooked ?? ''] ?? {}).some((key) =>
    linked.includes(key),
  )
  return hooked === undefined || isMounted
    ? undefined
    : { text: `the hook of its standby copy names ${hooked}, which is no service with that volume` }
}
