import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clusterLogs, docker, sweep, TEST_LABEL, TEST_PREFIX, tryDocker } from './docker.ts'
import { eventually } from './eventually.ts'
import { printOnFailure } from './failure-logs.ts'
import { IMAGE, SOCKET, TIME_TO_STOP } from './images.ts'
import { inside, tryInside } from './inside.ts'

type TestNodeOptions = {
  role?: string
  peer?: string
  /** The content of serfnode.yml, mounted read-only. */
  yml?: string
  env?: Record<string, string>
  /** More arguments of `docker run`. */
  args?: string[]
  /** Whether the node gets the Docker socket. Defaults to true. */
  socket?: boolean
  image?: string
}

/**
 * A private cluster for one test file. Its name prefixes every node started through it. Everything is removed
 * when it is disposed of, or by the sweep of the next run.
 */
export const testCluster = (name: string) => {
  const cluster = `${TEST_PREFIX}${name}`
  sweep(cluster)
  const folder = mkdtempSync(join(tmpdir(), `${cluster}-`))
  const stopPrinting = printOnFailure(() => clusterLogs(cluster))
  let files = 0

  const runArgs = (node: string, options: TestNodeOptions): string[] => {
    const env: Record<string, string> = { SERFNODE_CLUSTER: cluster, ...options.env }
    if (options.role !== undefined) env['ROLE'] = options.role
    if (options.peer !== undefined) env['PEER'] = options.peer
    const args = ['--name', `${cluster}-${node}`, '--label', `${TEST_LABEL}=${cluster}`]
    args.push(...TIME_TO_STOP)
    if (options.socket !== false) args.push(...SOCKET)
    for (const [key, value] of Object.entries(env)) args.push('-e', `${key}=${value}`)
    if (options.yml !== undefined) {
      const file = join(folder, `${files++}.yml`)
      writeFileSync(file, options.yml)
      args.push('-v', `${file}:/serfnode.yml:ro`)
    }
    return [...args, ...(options.args ?? []), options.image ?? IMAGE]
  }

  return {
    cluster,
    folder,
    /** The container name of a node. */
    container: (node: string): string => `${cluster}-${node}`,
    /** The container name of a node's child. */
    child: (node: string, child: string): string => `${child}_app_${cluster}-${node}`,
    start: async (node: string, options: TestNodeOptions = {}): Promise<string> => {
      await docker('run', '-d', ...runArgs(node, options))
      return `${cluster}-${node}`
    },
    /** Runs a node in the foreground, for nodes that exit by themselves. */
    runToEnd: (node: string, options: TestNodeOptions = {}) =>
      tryDocker(['run', '--rm', ...runArgs(node, options)]),
    [Symbol.dispose]: (): void => {
      void stopPrinting()
      sweep(cluster)
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

export type TestCluster = ReturnType<typeof testCluster>

/** The sorted names of the live members, as `serf members` lists them inside a node. */
export const aliveMembers = async (node: string): Promise<string[]> => {
  const members = await inside(node, 'serf', 'members', '-status=alive')
  return members
    .split('\n')
    .map((line) => line.split(/\s+/)[0] ?? '')
    .filter(Boolean)
    .sort()
}

export const untilMembers = (node: string, count: number) =>
  eventually(
    async () => {
      const members = await aliveMembers(node)
      if (members.length !== count)
        throw new Error(`${node} sees ${members.join(', ') || 'nobody'}`)
      return members
    },
    { every: 100 },
  )

/**
 * Resolves a name in a container through libc, using only the hosts file. For an unknown name libc would
 * otherwise query DNS, which may take 10 s to fail.
 */
export const resolveFromHostsFile = async (
  container: string,
  name: string,
): Promise<string | undefined> => {
  const { code, stdout } = await tryInside(container, 'getent', '-s', 'files', 'hosts', name)
  return code === 0 ? stdout.split(/\s+/)[0] : undefined
}

export const untilResolved = (container: string, name: string, address: string | undefined) =>
  eventually(
    async () => {
      const actual = await resolveFromHostsFile(container, name)
      if (actual !== address) throw new Error(`${name} is ${actual ?? 'unknown'} in ${container}`)
    },
    { every: 100 },
  )

export const containerAddress = (node: string): Promise<string> =>
  docker('inspect', '-f', '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', node)

export const containerState = async (container: string): Promise<string> => {
  const { code, stdout } = await tryDocker(['inspect', '-f', '{{.State.Status}}', container])
  return code === 0 ? stdout.trim() : 'absent'
}

export const untilState = (container: string, state: string) =>
  eventually(
    async () => {
      const actual = await containerState(container)
      if (actual !== state) throw new Error(`${container} is ${actual}`)
    },
    { every: 100 },
  )
