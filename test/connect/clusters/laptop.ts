// A machine that remembers the cluster `shop`, whose hosts are stocked engines.
import type { TestContext } from 'node:test'
import type { ProcessContext } from '../../../src/cli/command.ts'
import { chooseCluster } from '../../../src/connect/clusters/choose-cluster.ts'
import { openClusterSession } from '../../../src/connect/clusters/cluster-session.ts'
import { requireCluster, saveCluster } from '../../../src/connect/clusters/cluster-store.ts'
import type { OpenHostLogin } from '../../../src/connect/clusters/host-login.ts'
import { toSshError } from '../../../src/drivers/docker/endpoint/ssh-failure.ts'
import { untilAborted } from '../../../src/lib/time.ts'
import { serfnode } from '../../cli/harness.ts'
import { createStockedHost, hostView } from '../../cli/stocked-host.ts'

export const ID = '0123456789abcdef'
const NAMES = ['h1', 'h2', 'h3']

export const namedHost = (id: string, changes: object = {}, cluster = `shop/${ID}`) =>
  hostView(id, {
    labels: { 'serfnode.cluster': cluster, 'serfnode.ssh': `root@${id}` },
    ...changes,
  })

export const createLaptop = async (t: TestContext, composeFile?: string) => {
  const local = createStockedHost(t, composeFile)
  const { cwd } = local.context()
  const env: Record<string, string> = { HOME: cwd }
  const createServer = async (self: string) => {
    const host = createStockedHost(t)
    Object.assign(host.placement, { self, hosts: NAMES.map((name) => namedHost(name)) })
    return { ...host, node: await host.startNode(), cable: new AbortController() }
  }
  const servers = {
    h1: await createServer('h1'),
    h2: await createServer('h2'),
    h3: await createServer('h3'),
  }
  const hosts = NAMES.map((id) => ({ id, name: id, login: `root@${id}` }))
  await saveCluster({ name: 'shop', id: ID, hosts }, env)

  /** By host: what ssh prints unless it may prompt, or `silent`. */
  const faults: Record<string, string> = {}
  const prompts: string[] = []
  const logins = new Set<object>()
  const open: OpenHostLogin = async ({ id: host }, { quiet, signal }) => {
    const fault = faults[host]
    if (fault === 'silent') await untilAborted(signal!).then(() => signal!.throwIfAborted())
    if (!quiet) prompts.push(host)
    else if (fault) throw toSshError({ at: host, host }, 255, fault)
    const { docker, cable } = servers[host as 'h1']
    const address = { type: 'ssh' as const, host }
    logins.add(address)
    return { address, docker, lost: cable.signal, close: async () => void logins.delete(address) }
  }
  /** No time runs out unless a test shortens it. */
  const timing = { staggerMs: 600_000, doubtMs: 600_000, promptMs: 600_000 }
  const context = { ...local.context(), env }
  const connect = (mayPrompt = false, err = context.err) =>
    openClusterSession('shop', { ...context, err }, { open, timing, mayPrompt })
  const findCluster: ProcessContext['findCluster'] = async (choice, given) =>
    (await chooseCluster(choice, given)) ? connect(false, given.err) : undefined

  return {
    ...servers,
    ...{ local, cwd, env, context, faults, prompts, logins, timing, connect },
    remembered: async () => (await requireCluster('shop', env)).hosts.map(({ login }) => login),
    command: (line: string) =>
      serfnode(line.split(' '), { cwd, env, findCluster, docker: context.docker }),
  }
}

export type Laptop = Awaited<ReturnType<typeof createLaptop>>
