import type { Member } from '../../cluster/catalog/member.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import { createLocalAddressLookup } from '../../network/advertise/container-addresses.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'

export type NearbyMembersOptions = {
  own: LocalEngine
  boot: Pick<BootRecord, 'ports_at' | 'serf_ip'>
  log: Logger
  signal: AbortSignal
}

/** Names follow the cluster also while the engine does not answer. */
const ANSWER_MS = 1_000
const AGAIN_MS = 25_000

/** Addresses of members of this engine that are on a network with this node, by member name. */
export const createNearbyMembers = ({ own, boot, log, signal }: NearbyMembersOptions) => {
  let known: ReadonlyMap<string, string | undefined> = new Map()
  let looked = Number.NEGATIVE_INFINITY

  const look = async (alive: readonly Member[]): Promise<void> => {
    const running = await own.docker.listContainers({ labels: [LABEL.image] })
    const hostAddress = boot.ports_at === 'host' ? boot.serf_ip : undefined
    const nearPlace = createLocalAddressLookup(running, own.inspect.Id, hostAddress)
    known = new Map(alive.map((member) => [member.id, nearPlace(member)]))
    looked = performance.now()
  }

  return {
    find: async (members: readonly Member[]): Promise<ReadonlyMap<string, string>> => {
      const alive = members.filter(({ status }) => status === 'alive')
      const isOld = performance.now() - looked > AGAIN_MS
      if (isOld || alive.some(({ id }) => !known.has(id))) {
        const looking = look(alive).catch((error: unknown) => {
          log.debug({ error: describeError(error) }, 'could not look for members on this engine')
        })
        await Promise.race([looking, pause(ANSWER_MS, signal)])
      }
      return new Map([...known].flatMap(([id, ip]) => (ip === undefined ? [] : [[id, ip]])))
    },
  }
}
