import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { constraintCapability } from '../../src/spec/versions/capabilities.ts'

/** The capabilities that a spec's constraints ask of a host. */
export const requiredCapabilities = ({ placement }: ServiceSpec): string[] =>
  placement.constraints.flatMap((constraint) => constraintCapability(constraint) ?? [])
