// What `up` says when it has changed the protection of volumes. Pure.

import { formatGoDuration } from '../../spec/units.ts'
import type { ProtectionView } from '../../views/custody-view.ts'

const formatMs = (ms: number): string =>
  formatGoDuration(ms * 1e6).replace(/(?<=h)0m0s$|(?<=m)0s$/, '')

const describeProtection = (protection: ProtectionView | undefined): string => {
  if (!protection) return 'no standby copy'
  const { every_ms, host, failover } = protection
  const copy = `a standby copy every ${formatMs(every_ms)}${host ? ` on ${host}` : ''}`
  return failover
    ? `${copy}, with failover after ${formatMs(failover.after_ms)} and a loss of up to ${formatMs(failover.max_loss_ms)}`
    : `${copy}, without failover`
}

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
