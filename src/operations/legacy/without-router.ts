// Up to 1.0.0, for running hosts. They have neither a router nor tunnels, so `doctor` expects none.
import { isNewerVersion } from '../base-image/build-identity.ts'
import type { Observation } from '../doctor/observation.ts'

/** By the label of its node, since a view from a node of 1.0.0 makes every host look old. */
export const predatesTunnels = ({ engine }: Pick<Observation, 'engine'>): boolean =>
  /^\d/.test(engine.value?.version ?? '') && isNewerVersion('1.1.0', engine.value?.version ?? '')
