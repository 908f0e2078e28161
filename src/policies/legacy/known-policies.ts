// Up to 1.1.0, for running hosts. A host of 1.0.0 runs no policy, and one of 1.1.0 orders no
// certificates. Such a host must not take a place in the order, or nobody would act in its turn.
import { type AdvertisingHost, isOlderThan } from '../../spec/versions/is-older-than.ts'

const POLICY_SINCE = {
  alerts: '1.1.0',
  autoscale: '1.1.0',
  schedules: '1.1.0',
  certificates: '1.9.4',
} as const

export type Policy = keyof typeof POLICY_SINCE

export const knowsPolicy = (host: AdvertisingHost, policy: Policy): boolean =>
  !isOlderThan(host, POLICY_SINCE[policy])
