import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { PATIENCE_MS } from './eventually.ts'

export type ExecResult = { code: number; stdout: string; stderr: string }

/** Runs the docker command as a user would; never rejects, so that a test can look at failures. */
export const tryDocker = (args: readonly string[], timeoutMs = 300_000): Promise<ExecResult> =>
  new Promise((resolve) => {
    const options = { timeout: timeoutMs, maxBuffer: 16 * 1024 * 1024 }
    execFile('docker', [...args], options, (error, stdout, stderr) => {
      const code = error ? (typeof error.code === 'number' ? error.code : 1) : 0
      resolve({ code, stdout, stderr: error?.killed ? `${stderr} (timed out)` : stderr })
    })
  })

/** Runs the docker command and gives its output, trimmed; rejects with what it wrote to stderr. */
export const docker = async (...args: string[]): Promise<string> => {
  const { code, stdout, stderr } = await tryDocker(args)
  if (code !== 0) throw new Error(`docker ${args.join(' ')}: exit ${code}: ${stderr || stdout}`)
  return stdout.trim()
}

export const inspect = async (container: string) =>
  JSON.parse(await docker('inspect', container))[0]

/** What tests and their nodes leave; by label and by the clusters' names, never by anything broad. */
export const TEST_LABEL = 'io.serfnode.test'
export const TEST_PREFIX = 'sntest-'

const lines = (args: string[]): string[] =>
  execFileSync('docker', args, { encoding: 'utf8', timeout: 300_000 }).split('\n').filter(Boolean)

/**
 * Removes what tests made, of this run or of one that was killed. `cluster` limits it to one test,
 * so that files which run side by side leave each other alone.
 */
export const sweep = (cluster?: string): void => {
  removeContainers(cluster)
  // The volumes of `founding` are not those of `found`.
  const name = cluster ? `${cluster}([^a-z]|$)` : TEST_PREFIX
  const ours = ['volume', 'ls', '--filter', `name=^${name}`, '--format']
  // Some are notes about an anonymous volume.
  const volumes = lines([...ours, '{{.Name}}\n{{.Label "io.serfnode.left"}}'])
  if (volumes.length > 0) {
    execFileSync('docker', ['volume', 'rm', '-f', ...volumes], { stdio: 'ignore' })
  }
  const label = cluster ? `${TEST_LABEL}=${cluster}` : TEST_LABEL
  const networks = lines(['network', 'ls', '-q', '--filter', `label=${label}`])
  if (networks.length > 0) {
    execFileSync('docker', ['network', 'rm', ...networks], { stdio: 'ignore' })
  }
}

const LOG_LINES = 40

/** The end of what the containers of a test have logged, its nodes and their children. */
export const clusterLogs = (cluster: string): string =>
  containersOf(cluster)
    .map((id) => {
      const format = '{{.Name}} ({{.State.Status}}, exit code {{.State.ExitCode}})'
      const [head = ''] = lines(['inspect', '-f', format, id])
      const line = ['-c', `exec docker logs --tail ${LOG_LINES} "$1" 2>&1`, 'sh', id]
      const log = execFileSync('sh', line, { encoding: 'utf8', timeout: 300_000 })
      return `--- ${head}\n${log}`
    })
    .join('\n')

const containersOf = (cluster?: string): string[] => {
  const format = '{{.ID}} {{.Label "io.serfnode.cluster"}} {{.Label "io.serfnode.test"}}'
  const mine = lines(['ps', '-a', '--filter', `label=${TEST_LABEL}`, '--format', format])
  const children = lines(['ps', '-a', '--filter', 'label=io.serfnode.cluster', '--format', format])
  const ids = new Set<string>()
  for (const line of [...mine, ...children]) {
    const [id = '', first = '', second = ''] = line.split(' ')
    const isOurs = cluster
      ? first === cluster || second === cluster
      : first.startsWith(TEST_PREFIX) || mine.includes(line)
    if (isOurs) ids.add(id)
  }
  return [...ids]
}

/**
 * Removes the containers of a test, until none is there. One `docker rm` is not enough: a node that still lives
 * makes a child meanwhile, or is removing its founding lock or a helper, and the engine fails to remove a
 * container of which somebody reads a file just then.
 */
export const removeContainers = (cluster?: string): void => {
  const deadline = performance.now() + PATIENCE_MS
  let refusal = ''
  for (let ids = containersOf(cluster); ids.length > 0; ids = containersOf(cluster)) {
    if (performance.now() > deadline) {
      throw new Error(`not removed within ${PATIENCE_MS / 1000} s: ${ids.join(' ')}\n${refusal}`)
    }
    const options = { encoding: 'utf8', timeout: 300_000 } as const
    refusal = spawnSync('docker', ['rm', '-fv', ...ids], options).stderr
  }
}
