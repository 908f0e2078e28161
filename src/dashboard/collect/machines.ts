import type { Member } from '../../api/client/api-types.ts'
import { pause } from '../../lib/time.ts'
import { type ClusterData, hostMembers, isAlive, machineAddress } from '../cluster-data.ts'
import { connectMember } from '../link.ts'
import type { CollectContext } from './watch.ts'

const INTERVAL_MS = 15_000
const TICK_MS = 500
const MAX_PER_TICK = 8

/** One live node of each machine, by address. A host's node is preferred. */
const chooseReporters = (data: ClusterData): Map<string, Member> =>
  new Map(
    [...data.members.filter(isAlive), ...hostMembers(data)].map((member) => [
      machineAddress(member, data),
      member,
    ]),
  )

/** Polls the CPU, memory and disk of each machine in turn, until the signal aborts. */
export const collectMachines = async ({
  link,
  data,
  onChange,
  signal,
}: CollectContext): Promise<void> => {
  const dueTimes = new Map<string, number>()
  const dueAt = ([address]: [string, Member]): number => dueTimes.get(address) ?? 0
  const poll = async ([address, target]: [string, Member]): Promise<void> => {
    dueTimes.set(address, performance.now() + INTERVAL_MS)
    // An older or unreachable node is shown without figures.
    const response = await connectMember(link, { target, signal })
      .get('/v1/usage', { only: 'machine' })
      .catch(() => undefined)
    if (signal.aborted || !(response?.machine || data.machines.get(address))) return
    data.machines.set(address, response?.machine)
    onChange()
  }
  data.machines.clear()
  for (; !signal.aborted; await pause(TICK_MS, signal)) {
    const due = [...chooseReporters(data)].filter((entry) => dueAt(entry) <= performance.now())
    for (const entry of due.sort((a, b) => dueAt(a) - dueAt(b)).slice(0, MAX_PER_TICK))
      void poll(entry)
  }
}
