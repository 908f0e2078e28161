import { FLOATING_SCRIPT, FLOATING_SERVICE } from '../../scheduler/ingress/floating-address.ts'
import type { IngressSettings } from '../../spec/ingress/settings.ts'
import { HEALTH_PATH } from '../../spec/ingress/system-project.ts'
import type { SystemService } from './system-spec.ts'

/** None without `floating_address`. */
export const listFloatingServices = ({
  floatingAddress,
  ports,
}: IngressSettings): SystemService[] => {
  if (floatingAddress === undefined) return []
  const service: SystemService = {
    name: FLOATING_SERVICE,
    inputs: `${floatingAddress} ${ports.http}`,
    container: {
      Entrypoint: [FLOATING_SCRIPT, 'run', floatingAddress, `${ports.http}`, HEALTH_PATH],
      User: '0:0',
    },
    host: { NetworkMode: 'host', CapAdd: ['NET_ADMIN', 'NET_RAW'] },
    networking: { attachments: [], addressing: 'dnsrr', ports: [], links: [] },
    // Two scripts on one host would remove each other's address.
    in_place: true,
  }
  return [service]
}
