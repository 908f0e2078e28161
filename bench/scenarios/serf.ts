import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { pause } from '../../src/lib/time.ts'
import { containerAddress } from '../../test/support/cluster.ts'
import { connectToNode } from '../kit/connect-to-node.ts'
import { followMembers } from '../kit/follow-members.ts'
import { lookupAddress } from '../kit/hosts-file.ts'
import { removeContainers, startNodes } from '../kit/nodes.ts'
import { createPlainSerfs, untilStatus } from '../kit/plain-serfs.ts'
import { getComponentPid } from '../kit/processes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { createStepTimes } from '../kit/step-times.ts'
import { until } from '../kit/until.ts'
import type { Figure } from '../report/figure.ts'

const ROLES = ['one', 'two', 'three']
/** Longer than the supervisor's delay before it restarts a Serf that exited immediately. */
const REST_MS = 1_500
const WITHIN_MS = 60_000
const QUERY_TIMEOUT_MS = 1_000
const QUERY_INTERVAL_MS = 100
/** A run with bare Serf can take half a minute, so only every eighth run has one. */
const PLAIN_EVERY = 8
const STEPS = ['it lists all three again', 'the first one reaches it', 'the last one reaches it']

/** Starts three nodes. `kill` returns the recovery time and how many names went missing. */
const startMeasuredNodes = async (context: ScenarioContext) => {
  const { signal } = context
  const nodes = await startNodes(context, ROLES)
  const steps = createStepTimes(STEPS)
  const members = await Promise.all(
    nodes.map(async (node) => {
      const api = await connectToNode(node.container)
      const { id } = await api.node()
      return { ...node, api, id, listed: followMembers(api) }
    }),
  )
  const missing = (): string[] =>
    nodes.flatMap(({ hostsFile, role }) =>
      ROLES.filter((name) => !lookupAddress(hostsFile, name)).map((name) => `${name} in ${role}`),
    )

  const kill = async (run: number): Promise<{ seconds?: number; gone: number }> => {
    const killed = members[run % members.length]!
    const others = members.filter((member) => member !== killed)
    const before = killed.listed()?.index
    const pid = await getComponentPid(killed.container, 'serf')
    const gone = new Set<string>()
    const startedAt = Date.now()
    process.kill(pid, 'SIGKILL')
    /** Waits until the restarted Serf answers a query from another node. */
    const untilReached = (sender: (typeof members)[number]): Promise<number> => {
      let at: number | undefined
      const sendQuery = async (): Promise<void> => {
        const to = { nodes: [killed.id], timeoutMs: QUERY_TIMEOUT_MS, signal }
        for await (const record of sender.api.ask('where', '', to)) {
          if (record.type === 'answer') at ??= Date.now()
        }
      }
      const poll = (): number | undefined => {
        // Send a new query while the last is pending: one sent too early is never answered.
        if (at === undefined) void sendQuery().catch(() => {})
        return at
      }
      const description = `${sender.role} reaches ${killed.role}`
      return until(description, poll, { signal, withinMs: WITHIN_MS, everyMs: QUERY_INTERVAL_MS })
    }
    const untilListed = until(
      `${killed.role} lists all`,
      () => {
        for (const name of missing()) gone.add(name)
        const now = killed.listed()
        // The node keeps serving its previous list, marked as stale.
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
    steps.add(startedAt, {
      'it lists all three again': lists,
      'the first one reaches it': Math.min(...reached),
      'the last one reaches it': Math.max(...reached),
    })
    return { seconds: (Math.max(...ends) - startedAt) / 1000, gone: gone.size }
  }
  const close = (): void => {
    for (const { api } of members) api.close()
  }
  return { kill, steps, close }
}

/**
 * The baseline. The killed agent joined with `serf join`, so only its snapshot leads it to the
 * others. Each run uses a new agent, because one that has rejoined before knows more.
 */
const startPlain = async (context: ScenarioContext) => {
  const { signal } = context
  const key = randomBytes(32).toString('base64')
  const others = await createPlainSerfs(context, { key }).startAll(['serf1', 'serf2'])
  const seed = await containerAddress(others[0]!.container)
  const fresh = createPlainSerfs(context, { key, args: ['-snapshot=/tmp/it'], respawn: true })

  const start = async (name: string): Promise<string> => {
    const container = await fresh.run(name)
    const join = async (): Promise<number> => {
      using connection = await fresh.connect(container)
      return await connection.join([`${seed}:7946`])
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
    const pid = await getComponentPid(container, 'serf')
    const startedAt = Date.now()
    process.kill(pid, 'SIGKILL')
    await until('the process has exited', () => !existsSync(`/proc/${pid}`) || undefined, {
      signal,
    })
    const list = async (): Promise<true | undefined> => {
      using connection = await fresh.connect(container)
      const alive = (await connection.members()).filter(({ status }) => status === 'alive')
      const names = new Set(alive.map((member) => member.name))
      return ['serf1', 'serf2', name].every((expected) => names.has(expected)) || undefined
    }
    const lists = () => list().catch(() => undefined /* not up yet */)
    try {
      await until(`${name} lists all`, lists, { signal, withinMs: WITHIN_MS, everyMs: 20 })
      await untilStatus(others, name, 'alive', signal)
      return (Date.now() - startedAt) / 1000
    } catch {
      signal.throwIfAborted()
      return undefined
    } finally {
      await removeContainers(container)
    }
  }
}

/** Kills Serf in one of three nodes, and measures until it has rejoined everywhere. */
export const serf: Scenario = {
  name: 'serf',
  title: 'the Serf agent is killed with -9',
  run: async (context) => {
    const { signal, note } = context
    const nodes = await startMeasuredNodes(context)
    const killPlain = await startPlain(context)
    const [recoveries, gone, plain]: [number[], number[], number[]] = [[], [], []]
    let timeouts = 0
    const bounded = (seconds: number | undefined): number => {
      if (seconds === undefined) timeouts += 1
      return seconds ?? WITHIN_MS / 1000
    }
    try {
      for (let run = 0; run < context.runs(30); run += 1) {
        note(`run ${run + 1}`)
        await pause(REST_MS + 1_000 * Math.random(), signal)
        const killed = await nodes.kill(run)
        recoveries.push(bounded(killed.seconds))
        gone.push(killed.gone)
        if (run % PLAIN_EVERY !== 0) continue
        note(`run ${run + 1}, plain`)
        plain.push(bounded(await killPlain(run)))
      }
    } finally {
      nodes.close()
    }
    const timeoutNote = `${timeouts} runs took longer than ${WITHIN_MS / 1000} s and count as that long`
    const figures: Figure[] = [
      {
        name: 'a killed Serf agent is back',
        measured: `from a SIGKILL to the Serf agent of one of three nodes until the new Serf agent lists all three and has answered a query from each of the other two, and every hosts file has all names; compared: one of three bare Serf agents, which has joined by \`serf join\` and is started again at once with its snapshot, until it lists all three and the others list it; ${timeoutNote}`,
        unit: 's',
        samples: recoveries,
        plain: { what: 'bare Serf', samples: plain },
        target: { of: 'p95', atMost: 3 },
        steps: nodes.steps.samples,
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
