// Up to 1.1.0, for running hosts. What an older host never does, so that no other host waits for it.
import type { HostSettings } from '../../spec/settings/host-settings.ts'
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import type { HostRecord } from '../state.ts'

export const runsHandlers = (host: HostRecord): boolean => !isOlderThan(host, '1.1.0')

export const replacesSecret = (host: HostRecord): boolean => !isOlderThan(host, '1.1.0')

export const confirmsDrains = (host: HostRecord): boolean => !isOlderThan(host, '1.9.4')

/** A host of 1.0.0 applies no setting, and one of 1.1.0 does not know `cluster_bind`. */
export const appliesSettings = (host: HostRecord, { cluster_bind }: HostSettings): boolean =>
  !isOlderThan(host, cluster_bind ? '1.9.4' : '1.1.0')
