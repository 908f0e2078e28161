import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { PATIENCE_MS } from './eventually.ts'

export type ExecResult = { code: number; stdout: string; stderr: string }

/** Runs the docker command. Never rejects, so that a test can inspect failures. */
export const tryDocker = (args: readonly string[], timeoutMs = 300_000): Promise<ExecResult> =>
  new Promise((resolve) => {
    const options = { timeout: timeoutMs, maxBuffer: 16 * 1024 * 1024 }
    execFile('docker', [...args], options, (error, stdout, stderr) => {
      const code = error ? (typeof error.code === 'number' ? error.code : 1) : 0
      resolve({ code, stdout, stderr: error?.killed ? `${stderr} (timed out)` : stderr })
    })
  })

/** Runs the docker command and returns its trimmed output. Rejects with its stderr. */
export const docker = async (...args: string[]): Promise<string> => {
  const { code, stdout, stderr } = await tryDocker(args)
  if (code !== 0) throw new Error(`docker ${args.join(' ')}: exit ${code}: ${stderr || stdout}`)
  return stdout.trim()
}

export const inspect = async (container: string) =>
  JSON.parse(await docker('inspect', container))[0]

/** Leftovers of tests are found only by this label and this prefix, never by anything broader. */
export const TEST_LABEL = 'io.serfnode.test'
export const TEST_PREFIX = 'sntest-'

const lines = (args: string[]): string[] =>
  execFileSync('docker', args, { encoding: 'utf8', timeout: 300_000 }).split('\n').filter(Boolean)

/**
 * Removes what tests created, in this run or in a killed one. `cluster` limits it to one test, so that
 * files running in parallel leave each other alone.
 */
export const sweep = (cluster?: string): void => {
  removeContainers(cluster)
  // The cluster `found` must not match the volumes of `founding`.
  const name = cluster ? `${cluster}([^a-z]|$)` : TEST_PREFIX
  const listVolumes = ['volume', 'ls', '--filter', `name=^${name}`, '--format']
  // Some volumes are markers that name an anonymous volume in a label.
  const volumes = lines([...listVolumes, '{{.Name}}\n{{.Label "io.serfnode.left"}}'])
  if (volumes.length > 0) {
    const filters = ['label=io.serfnode.helper=anchor', ...volumes.map((each) => `volume=${each}`)]
    const anchors = lines(['ps', '-aq', ...filters.map((filter) => `--filter=${filter}`)])
    if (anchors.length > 0) lines(['rm', '-f', ...anchors])
    execFileSync('docker', ['volume', 'rm', '-f', ...volumes], { stdio: 'ignore' })
  }
  const label = cluster ? `${TEST_LABEL}=${cluster}` : TEST_LABEL
  const networks = lines(['network', 'ls', '-q', '--filter', `label=${label}`])
  if (networks.length > 0) {
    execFileSync('docker', ['network', 'rm', ...networks], { stdio: 'ignore' })
  }
}

const LOG_LINES = 40

/** The last log lines of a test's containers: its nodes and their children. */
export const clusterLogs = (cluster: string): string =>
  listContainers(cluster)
    .map((id) => {
      const format = '{{.Name}} ({{.State.Status}}, exit code {{.State.ExitCode}})'
      const [head = ''] = lines(['inspect', '-f', format, id])
      const line = ['-c', `exec docker logs --tail ${LOG_LINES} "$1" 2>&1`, 'sh', id]
      const log = execFileSync('sh', line, { encoding: 'utf8', timeout: 300_000 })
      return `--- ${head}\n${log}`
    })
    .join('\n')

const listContainers = (cluster?: string): string[] => {
  const format = '{{.ID}} {{.Label "io.serfnode.cluster"}} {{.Label "io.serfnode.test"}}'
  const labelled = lines(['ps', '-a', '--filter', `label=${TEST_LABEL}`, '--format', format])
  const children = lines(['ps', '-a', '--filter', 'label=io.serfnode.cluster', '--format', format])
  const ids = new Set<string>()
  for (const line of [...labelled, ...children]) {
    const [id = '', clusterLabel = '', testLabel = ''] = line.split(' ')
    const isOurs = cluster
      ? clusterLabel === cluster || testLabel === cluster
      : clusterLabel.startsWith(TEST_PREFIX) || labelled.includes(line)
    if (isOurs) ids.add(id)
  }
  return [...ids]
}

/**
 * Removes the containers of a test until none is left. One `docker rm` is not enough: a running node may create
 * a child meanwhile, or be removing its founding lock or a helper, and the engine fails to remove a container
 * while one of its files is being read.
 */
export const removeContainers = (cluster?: string): void => {
  const deadline = performance.now() + PATIENCE_MS
  let lastError = ''
  for (let ids = listContainers(cluster); ids.length > 0; ids = listContainers(cluster)) {
    if (performance.now() > deadline) {
      throw new Error(`not removed within ${PATIENCE_MS / 1000} s: ${ids.join(' ')}\n${lastError}`)
    }
    const options = { encoding: 'utf8', timeout: 300_000 } as const
    lastError = spawnSync('docker', ['rm', '-fv', ...ids], options).stderr
  }
}
