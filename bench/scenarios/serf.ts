import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { pause } from '../../src/lib/time.ts'
import { containerAddress } from '../../test/support/cluster.ts'
import type { Context, Scenario } from '../kit/context.ts'
import { controlOf } from '../kit/control.ts'
import type { Figure } from '../kit/figure.ts'
import { followMembers } from '../kit/follow-members.ts'
import { addressIn } from '../kit/hosts-file.ts'
import { remove, startNodes } from '../kit/nodes.ts'
import { createPlainSerfs, untilStatus } from '../kit/plain-serfs.ts'
import { pidOfPart } from '../kit/processes.ts'
import { createStepTimes } from '../kit/steps.ts'
import { until } from '../kit/until.ts'

const ROLES = ['one', 'two', 'three']
/** Longer than its supervisor waits before it starts a serf that ends at once. */
const REST_MS = 1_500
const WITHIN_MS = 60_000
const ASK_MS = 1_000
const ASK_EVERY_MS = 100
/** One of plain serf takes about half a minute. */
const PLAIN_EVERY = 8
const STEPS = ['it lists all three again', 'the first one reaches it', 'the last one reaches it']

/** Three nodes; `kill` gives seconds, and how many names were missing in hosts files meanwhile. */
const startOwn = async (context: Context) => {
  const { signal } = context
  const nodes = await startNodes(context, ROLES)
  const steps = createStepTimes(STEPS)
  const members = await Promise.all(
    nodes.map(async (node) => {
      const api = await controlOf(node.container)
      const { id } = await api.node()
      return { ...node, api, id, listed: followMembers(api) }
    }),
  )
  const missing = (): string[] =>
    nodes.flatMap(({ hostsFile, role }) =>
      ROLES.filter((name) => !addressIn(hostsFile, name)).map((name) => `${name} in ${role}`),
    )

  const kill = async (run: number): Promise<{ seconds?: number; gone: number }> => {
    const killed = members[run % members.length]!
    const others = members.filter((one) => one !== killed)
    const before = killed.listed()?.index
    const pid = await pidOfPart(killed.container, 'serf')
    const gone = new Set<string>()
    const began = Date.now()
    process.kill(pid, 'SIGKILL')
    /** Its serf, the new one, answers a query of another node. */
    const untilReached = (by: (typeof members)[number]): Promise<number> => {
      let at: number | undefined
      const ask = async (): Promise<void> => {
        const to = { nodes: [killed.id], timeoutMs: ASK_MS, signal }
        for await (const record of by.api.ask('where', '', to)) {
          if (record.type === 'answer') at ??= Date.now()
        }
      }
      const look = (): number | undefined => {
        // While the one before still waits: what was asked too early is never answered.
        if (at === undefined) void ask().catch(() => {})
        return at
      }
      const what = `${by.role} reaches ${killed.role}`
      return until(what, look, { signal, withinMs: WITHIN_MS, everyMs: ASK_EVERY_MS })
    }
    const untilListed = until(
      `${killed.role} lists all`,
      () => {
        for (const name of missing()) gone.add(name)
        const now = killed.listed()
        // The list of before the death is told on, as stale.
        const isNew = now !== undefined && now.index !== before && !now.stale
        return isNew && now.alive === ROLES.length && missing().length === 0
          ? Date.now()
          : undefined
      },
      { signal, withinMs: WITHIN_MS, everyMs: 5 },
    )
    const waits = [untilListed, ...others.map(untilReached)]
    const ends = await Promise.all(waits).catch(() => {
      signal.throwIfAborted()
      return undefined
    })
    if (!ends) {
      await Promise.allSettled(waits)
      return { gone: gone.size }
    }
    const [lists = 0, ...reached] = ends
    steps.add(began, {
      'it lists all three again': lists,
      'the first one reaches it': Math.min(...reached),
      'the last one reaches it': Math.max(...reached),
    })
    return { seconds: (Math.max(...ends) - began) / 1000, gone: gone.size }
  }
  const close = (): void => {
    for (const { api } of members) api.close()
  }
  return { kill, steps, close }
}

/**
 * Bare serfs: the one that is killed has joined by `serf join` and has only its snapshot to find the
 * others. A new one each time, since those that were away know more.
 */
const startPlain = async (context: Context) => {
  const { signal } = context
  const key = randomBytes(32).toString('base64')
  const others = await createPlainSerfs(context, { key }).startAll(['serf1', 'serf2'])
  const seed = await containerAddress(others[0]!.container)
  const fresh = createPlainSerfs(context, { key, args: ['-snapshot=/tmp/it'], respawn: true })

  const start = async (name: string): Promise<string> => {
    const container = await fresh.run(name)
    const join = async (): Promise<number> => {
      using one = await fresh.connect(container)
      return await one.join([`${seed}:7946`])
    }
    const joined = () => join().catch(() => undefined /* not up yet */)
    await until(`${name} has joined`, joined, { signal, everyMs: 20 })
    await untilStatus(others, name, 'alive', signal)
    return container
  }

  return async (run: number): Promise<number | undefined> => {
    const name = `fresh${run}`
    const container = await start(name)
    await pause(REST_MS, signal)
    const pid = await pidOfPart(container, 'serf')
    const began = Date.now()
    process.kill(pid, 'SIGKILL')
    await until('it has ended', () => !existsSync(`/proc/${pid}`) || undefined, { signal })
    const list = async (): Promise<true | undefined> => {
      using one = await fresh.connect(container)
      const alive = (await one.members()).filter(({ status }) => status === 'alive')
      const names = new Set(alive.map((member) => member.name))
      return ['serf1', 'serf2', name].every((each) => names.has(each)) || undefined
    }
    const lists = () => list().catch(() => undefined /* not up yet */)
    try {
      await until(`${name} lists all`, lists, { signal, withinMs: WITHIN_MS, everyMs: 20 })
      await untilStatus(others, name, 'alive', signal)
      return (Date.now() - began) / 1000
    } catch {
      signal.throwIfAborted()
      return undefined
    } finally {
      await remove(container)
    }
  }
}

/** Serf of one of three nodes is killed, until it is back everywhere. */
export const serf: Scenario = {
  name: 'serf',
  title: 'the Serf agent is killed with -9',
  run: async (context) => {
    const { signal, note } = context
    const own = await startOwn(context)
    const killPlain = await startPlain(context)
    const [back, gone, plain]: [number[], number[], number[]] = [[], [], []]
    let late = 0
    const bounded = (seconds: number | undefined): number => {
      if (seconds === undefined) late += 1
      return seconds ?? WITHIN_MS / 1000
    }
    try {
      for (let run = 0; run < context.runs(30); run += 1) {
        note(`run ${run + 1}`)
        await pause(REST_MS + 1_000 * Math.random(), signal)
        const killed = await own.kill(run)
        back.push(bounded(killed.seconds))
        gone.push(killed.gone)
        if (run % PLAIN_EVERY !== 0) continue
        note(`run ${run + 1}, plain`)
        plain.push(bounded(await killPlain(run)))
      }
    } finally {
      own.close()
    }
    const bound = `${late} runs took longer than ${WITHIN_MS / 1000} s and count as that long`
    const figures: Figure[] = [
      {
        name: 'a killed Serf agent is back',
        measured: `from a SIGKILL to the Serf agent of one of three nodes until the new Serf agent lists all three and has answered a query from each of the other two, and every hosts file has all names; compared: one of three bare Serf agents, which has joined by \`serf join\` and is started again at once with its snapshot, until it lists all three and the others list it; ${bound}`,
        unit: 's',
        samples: back,
        plain: { what: 'bare Serf', samples: plain },
        target: { of: 'p95', atMost: 3 },
        steps: own.steps.samples,
      },
      {
        name: 'names missing while a killed Serf agent comes back',
        measured:
          'roles that were missing in one of the three hosts files during that time, checked every 5 ms',
        unit: '',
        samples: gone,
        target: { of: 'max', atMost: 0 },
      },
    ]
    return figures
  },
}
