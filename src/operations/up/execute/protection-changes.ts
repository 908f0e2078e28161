// What `up` says when it has changed the protection of volumes. Pure.

import type { ProtectionView } from '../../../views/custody-view.ts'
import { describeProtection } from '../../../views/text/setting-texts.ts'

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
