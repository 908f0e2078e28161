import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { tryRun } from '../../scripts/setup/run.ts'
import { connectSerf, type SerfConnection } from '../../src/drivers/serf/client.ts'
import { RPC_PORT, type Started } from './members.ts'
import type { Place } from './orders.ts'

/** What one member lacks of all, by name; it is asked again and again. */
export type View = { member: Started; lacks: () => Promise<string[]>; close: () => void }

/** The hosts file of a node, read when it has changed: looking at it costs the node nothing. */
export const nodeView = (member: Started, places: readonly Place[]): View => {
  // Of the layer above the image; it is not there before the agent has written it.
  const path = join(member.folder, 'up/etc/hosts')
  const names = places.map(({ name }) => name)
  let at = -1n
  let lacking = names
  return {
    member,
    lacks: async () => {
      const mtime = statSync(path, { bigint: true, throwIfNoEntry: false })?.mtimeNs
      if (mtime === undefined || mtime === at) return lacking
      at = mtime
      const text = readFileSync(path, 'latin1')
      lacking = places
        .filter(({ name, address }) => !new RegExp(`^${address} \\S+ ${name} `, 'm').test(text))
        .map(({ name }) => name)
      return lacking
    },
    close: () => {},
  }
}

/** The list of a bare serf, by its RPC. */
export const serfView = (member: Started, places: readonly Place[]): View => {
  let serf: SerfConnection | undefined
  return {
    member,
    lacks: async () => {
      serf ??= await connectSerf({ host: member.place.address, port: RPC_PORT, timeoutMs: 10_000 })
      const members = await serf.members()
      const alive = new Set(members.flatMap((one) => (one.status === 'alive' ? [one.name] : [])))
      return places.flatMap(({ name }) => (alive.has(name) ? [] : [name]))
    },
    close: () => serf?.close(),
  }
}

/** How many members the serf of a node itself lists as alive, as `serf members` there says. */
export const countAlive = async ({ pid, folder }: Started): Promise<number> => {
  const within = ['--target', `${pid}`, '--mount', '--net', 'chroot', join(folder, 'root')]
  const { code, stdout, stderr } = await tryRun('nsenter', [
    ...within,
    '/usr/local/bin/serf',
    'members',
    '-status=alive',
    '-format=json',
  ])
  if (code !== 0) throw new Error(`serf members: ${stderr || stdout}`)
  return JSON.parse(stdout).members.length
}
