import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { tryRun } from '../../scripts/setup/run.ts'
import { connectSerf, type SerfConnection } from '../../src/drivers/serf/client.ts'
import { type CrowdMember, RPC_PORT } from './members.ts'
import type { CrowdSlot } from './protocol.ts'

/** One member's view of the cluster. `findMissing` is polled for the names that it lacks. */
export type MemberView = {
  member: CrowdMember
  findMissing: () => Promise<string[]>
  close: () => void
}

/** Reads a node's hosts file when it changes, which costs the node nothing. */
export const nodeView = (member: CrowdMember, slots: readonly CrowdSlot[]): MemberView => {
  // In the overlay's upper layer, so it exists only after the agent has written it.
  const path = join(member.folder, 'up/etc/hosts')
  const names = slots.map(({ name }) => name)
  let lastMtime = -1n
  let missing = names
  return {
    member,
    findMissing: async () => {
      const mtime = statSync(path, { bigint: true, throwIfNoEntry: false })?.mtimeNs
      if (mtime === undefined || mtime === lastMtime) return missing
      lastMtime = mtime
      const text = readFileSync(path, 'latin1')
      missing = slots
        .filter(({ name, address }) => !new RegExp(`^${address} \\S+ ${name} `, 'm').test(text))
        .map(({ name }) => name)
      return missing
    },
    close: () => {},
  }
}

/** Reads the member list of a bare Serf agent over RPC. */
export const serfView = (member: CrowdMember, slots: readonly CrowdSlot[]): MemberView => {
  let serf: SerfConnection | undefined
  return {
    member,
    findMissing: async () => {
      serf ??= await connectSerf({ host: member.slot.address, port: RPC_PORT, timeoutMs: 10_000 })
      const members = await serf.members()
      const alive = new Set(members.flatMap((peer) => (peer.status === 'alive' ? [peer.name] : [])))
      return slots.flatMap(({ name }) => (alive.has(name) ? [] : [name]))
    },
    close: () => serf?.close(),
  }
}

/** Counts the alive members by running `serf members` inside a node. */
export const countAlive = async ({ pid, folder }: CrowdMember): Promise<number> => {
  const nsenterArgs = ['--target', `${pid}`, '--mount', '--net', 'chroot', join(folder, 'root')]
  const { code, stdout, stderr } = await tryRun('nsenter', [
    ...nsenterArgs,
    '/usr/local/bin/serf',
    'members',
    '-status=alive',
    '-format=json',
  ])
  if (code !== 0) throw new Error(`serf members: ${stderr || stdout}`)
  return JSON.parse(stdout).members.length
}
