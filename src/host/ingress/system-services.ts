import type { IngressSettings } from '../../spec/ingress/settings.ts'
import { listFloatingServices } from './floating-spec.ts'
import { toProxyService } from './proxy-spec.ts'
import type { SystemService } from './system-spec.ts'

/** What every host runs while a route exists. A new network gets its subnet from `pool`. */
export const listSystemServices = (settings: IngressSettings, pool?: string): SystemService[] => [
  toProxyService(settings, pool),
  ...listFloatingServices(settings),
]
