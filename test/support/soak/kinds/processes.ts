import { readFile } from 'node:fs/promises'
import { HOST_NODE } from '../../../../src/runtime/labels.ts'
import { listDescendants } from '../../lab/freeze.ts'
import type { LabHost } from '../../lab/host.ts'
import { engineOf, listRunning } from '../evidence/engines.ts'
import { type Fault, isAway, notOnTarget, PAST_FENCING_MS, type Target } from './kind.ts'

const SERVICES: Record<Target, string> = {
  database: 'db',
  singleton: 'singleton',
  bystander: 'web',
}

const mainPid = async (host: LabHost, container: string): Promise<number> =>
  (await (await engineOf(host)).inspectContainer(container)).State.Pid

const crash = (host: LabHost, pid: number): Promise<string> =>
  host.exec(['sh', '-c', `kill -KILL ${pid}`])

const findAgent = async (host: LabHost): Promise<number> => {
  const proc = `/proc/${await host.pid()}/root/proc`
  for (const pid of await listDescendants(await mainPid(host, HOST_NODE), proc)) {
    const line = await readFile(`${proc}/${pid}/cmdline`, 'utf8').catch(() => '') // it has exited
    if (line.includes('/agent.cjs')) return pid
  }
  throw new Error(`the node of ${host.name} has no agent`)
}

export const PROCESS_FAULTS: Fault[] = [
  {
    type: 'fault',
    name: 'killed-agent',
    isInstant: true,
    inject: async ({ target }) => void (await crash(target, await findAgent(target))),
  },
  {
    type: 'fault',
    name: 'stopped-node',
    // `up` there would start the node again.
    allows: notOnTarget,
    inject: async ({ target }) => {
      await target.docker('stop', HOST_NODE)
      return () => target.docker('start', HOST_NODE)
    },
    isShown: isAway,
    outlast: ({ hold }) => hold(PAST_FENCING_MS),
  },
  {
    type: 'fault',
    name: 'killed-replica',
    isInstant: true,
    inject: async ({ lab, target, others, role }) => {
      const running = await listRunning([target, ...others])
      const victim = running.find(({ service }) => service === SERVICES[role])
      if (!victim) return undefined
      const host = lab.host(victim.host)
      // An update may be faster, and have stopped or removed the container.
      const pid = await mainPid(host, victim.container).catch(() => 0)
      if (pid > 0) await crash(host, pid).catch(() => undefined)
      return undefined
    },
  },
  {
    type: 'fault',
    name: 'prune',
    isInstant: true,
    targets: ['database'],
    inject: async ({ target, others }) => {
      await Promise.all(
        [target, ...others].map((host) => host.docker('system', 'prune', '-f', '--volumes')),
      )
      return undefined
    },
  },
]
