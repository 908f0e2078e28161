// What a host is given in place of a socket and a clock.

import type { Advice } from '../lib/steps.ts'
import type { Advertisement } from '../network/advertise/advertisement.ts'

export type HostClock = {
  /** Milliseconds of a monotonic clock. */
  now(): number
  /** Unix ms. */
  wall(): number
}

/** The host's node as a member. `id` is its member name, and `host` the name that the engine reports. */
export type HostMember = Pick<Advertisement, 'serf_ip' | 'reach'> & {
  id: string
  name: string
  host?: string
  /** It had another member name before. */
  isRenamed?: boolean
}

/** Adds a problem to the node's status, or with undefined takes it out. */
export type ProblemReporter = (topic: string, problem: string | Advice | undefined) => void
