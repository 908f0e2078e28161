import type { Member } from '../../cluster/catalog/member.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import { createLocalAddressLookup } from '../../network/advertise/container-addresses.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'

type NearbyMembersOptions = {
  engine: LocalEngine
  boot: Pick<BootRecord, 'ports_at' | 'serf_ip'>
  log: Logger
  signal: AbortSignal
}

/** Names must keep following the cluster while the engine does not answer. */
const ENGINE_TIMEOUT_MS = 1_000
const CACHE_TTL_MS = 25_000

/** Finds the container addresses, by member name, of members that share a Docker network with us. */
export const createNearbyMembers = ({ engine, boot, log, signal }: NearbyMembersOptions) => {
  let addresses: ReadonlyMap<string, string | undefined> = new Map()
  let refreshedAt = Number.NEGATIVE_INFINITY

  const refresh = async (alive: readonly Member[]): Promise<void> => {
    const running = await engine.docker.listContainers({ labels: [LABEL.image] })
    const hostAddress = boot.ports_at === 'host' ? boot.serf_ip : undefined
    const findLocalAddress = createLocalAddressLookup(running, engine.inspect.Id, hostAddress)
    addresses = new Map(alive.map((member) => [member.id, findLocalAddress(member)]))
    refreshedAt = performance.now()
  }

  return {
    find: async (members: readonly Member[]): Promise<ReadonlyMap<string, string>> => {
      const alive = members.filter(({ status }) => status === 'alive')
      const isExpired = performance.now() - refreshedAt > CACHE_TTL_MS
      if (isExpired || alive.some(({ id }) => !addresses.has(id))) {
        const refreshing = refresh(alive).catch((error: unknown) => {
          log.debug({ error: describeError(error) }, 'could not list the members on this engine')
        })
        await Promise.race([refreshing, pause(ENGINE_TIMEOUT_MS, signal)])
      }
      return new Map([...addresses].flatMap(([id, ip]) => (ip === undefined ? [] : [[id, ip]])))
    },
  }
}
