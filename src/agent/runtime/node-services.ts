import { OPEN_FILTER } from '../../cluster/store/filter-table.ts'
import type { HostServices } from '../../host/host-services.ts'
import { untilAborted } from '../../lib/time.ts'
import type { NodeHostOptions } from '../host/open-host.ts'

/** The Compose services of this node. Only a host has any, and loads the scheduler for them. */
export const openNodeServices = async (options: NodeHostOptions): Promise<HostServices> =>
  options.settings.host
    ? (await import('../host/open-host.ts')).createNodeHost(options)
    : {
        run: () => untilAborted(options.signal),
        untilStopped: async () => {},
        api: undefined,
        isReplicaOf: () => false,
        controlChild: async () => false,
        peerFilter: () => OPEN_FILTER,
      }
