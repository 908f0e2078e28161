// What the hosts of each released version advertise, as their sources have it.
import { advertisedCapabilities, capabilityLabels } from '../../src/spec/versions/capabilities.ts'

const OF_1_1_0 = `outcomes networks removal releases images host-health handlers settings alerts schedules autoscale custody
  templates api hooks file-mounts image-mounts volume-relabel jobs optional-dependencies restart-unhealthy replace-timeout`
const OF_1_5_0 = `${OF_1_1_0} image-locality lifecycle recovery address`
const OF_1_9_4 = `${OF_1_5_0} deploys conversion project-files upgrade drains ingress`

const RELEASED = { '1.0.0': '', '1.1.0': OF_1_1_0, '1.5.0': OF_1_5_0, '1.9.4': OF_1_9_4 }

export type HostVersion = keyof typeof RELEASED | 'current'

/** For a host's view. */
export const capabilitiesOf = (version: HostVersion): string[] =>
  version === 'current'
    ? advertisedCapabilities(capabilityLabels())
    : (RELEASED[version].match(/\S+/g) ?? [])

/** For a host's record. */
export const engineLabelsOf = (version: HostVersion): Record<string, string> =>
  Object.fromEntries(
    capabilitiesOf(version).map((name) => [`io.serfnode.capability.${name}`, 'true']),
  )
