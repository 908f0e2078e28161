import { OPEN_FILTER } from '../../cluster/store/filter-table.ts'
import type { HostServices, HostServicesOptions } from '../../host/host-services.ts'
import { untilAborted } from '../../lib/time.ts'

/** The Compose services of this node. Only a host has any, and loads the scheduler for them. */
export const openNodeServices = async (options: HostServicesOptions): Promise<HostServices> =>
  options.settings.host
    ? (await import('../../host/host-services.ts')).createHostServices(options)
    : {
        run: () => untilAborted(options.signal),
        api: undefined,
        isReplicaOf: () => false,
        screen: () => OPEN_FILTER,
      }
