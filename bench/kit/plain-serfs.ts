import { randomBytes } from 'node:crypto'
import { connectSerf, type SerfConnection } from '../../src/drivers/serf/client.ts'
import { containerAddress } from '../../test/support/cluster.ts'
import { docker, TEST_LABEL } from '../../test/support/docker.ts'
import { IMAGE } from '../../test/support/images.ts'
import type { ScenarioContext } from './scenario.ts'
import { until } from './until.ts'

export type PlainSerf = { container: string; serf: SerfConnection }

type PlainSerfsOptions = {
  args?: readonly string[]
  mounts?: readonly string[]
  image?: string
  /** The gossip key in base64. Random by default. */
  key?: string
  /** Restarts Serf in the same container as soon as it exits. */
  respawn?: boolean
}

const RESPAWN = 'while :; do /usr/bin/serf "$@"; done'

/** Runs bare Serf agents from the node image, with gossip encrypted as in a node. */
export const createPlainSerfs = (context: ScenarioContext, options: PlainSerfsOptions = {}) => {
  const { cluster, signal } = context
  const { key = randomBytes(32).toString('base64'), image = IMAGE } = options
  const program = options.respawn
    ? ['/bin/sh', image, '-c', RESPAWN, 'sh']
    : ['/usr/bin/serf', image]
  let seed: string | undefined

  const run = async (name: string): Promise<string> => {
    const container = cluster.container(name)
    const join = seed === undefined ? [] : [`-retry-join=${seed}`]
    await docker(
      'run',
      '-d',
      '--name',
      container,
      '--label',
      `${TEST_LABEL}=${cluster.cluster}`,
      // The label marks it as not a node. Serf leaves gracefully only on SIGINT.

      '--label',
      'io.serfnode.helper=bench',
      '--stop-signal',
      'SIGINT',
      ...(options.mounts ?? []),
      '--entrypoint',
      ...program,
      'agent',
      `-node=${name}`,
      `-encrypt=${key}`,
      '-rpc-addr=0.0.0.0:7373',
      ...join,
      ...(options.args ?? []),
    )
    return container
  }

  const hosts = new Map<string, Promise<string>>()
  const getAddress = (container: string): Promise<string> => {
    const host = hosts.get(container) ?? containerAddress(container)
    hosts.set(container, host)
    return host
  }
  const connect = async (container: string): Promise<SerfConnection> =>
    connectSerf({ host: await getAddress(container), port: 7373, signal })

  const start = async (name: string): Promise<PlainSerf> => {
    const container = await run(name)
    seed ??= await getAddress(container)
    const tryConnect = () => connect(container).catch(() => undefined /* not up yet */)
    const serf = await until(`${name} answers`, tryConnect, { signal, everyMs: 50 })
    return { container, serf }
  }

  return {
    /** Runs `docker run -d` without waiting for Serf, and returns the container's name. */
    run,
    /** Opens another connection to an agent. Rejects with SerfError. */
    connect,
    /** Starts the agents sequentially, and resolves when they all know each other. */
    startAll: async (names: readonly string[]): Promise<PlainSerf[]> => {
      const serfs: PlainSerf[] = []
      for (const name of names) serfs.push(await start(name))
      for (const name of names) await untilStatus(serfs, name, 'alive', signal)
      return serfs
    },
  }
}

/** Polls every 5 ms until all agents list the member with this status. */
export const untilStatus = (
  serfs: readonly PlainSerf[],
  name: string,
  status: string,
  signal: AbortSignal,
): Promise<true> =>
  until(
    `${name} is ${status}`,
    async () => {
      const lists = await Promise.all(serfs.map(({ serf }) => serf.members()))
      const allAgree = lists.every((list) =>
        list.some((member) => member.name === name && member.status === status),
      )
      return allAgree || undefined
    },
    { signal, everyMs: 5 },
  )
