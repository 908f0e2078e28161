import { readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sweepLabs } from '../../test/support/lab/sweep.ts'
import { type DockerCli, dockerLines } from '../setup/docker.ts'

const LABEL = 'io.serfnode.test'
const PREFIX = 'sntest-'
const FOLDERS = /^(sntest|serfnode-test)-/

export type Container = {
  id: string
  isTest: boolean
  node: string
  owner: string
  cluster: string
}

/** Containers that tests started, the children of their nodes, and children that lost their node. */
export const ofTests = (containers: readonly Container[]): Container[] => {
  const nodes = new Set(containers.filter(({ isTest }) => isTest).map(({ id }) => id))
  return containers.filter(
    ({ isTest, node, owner, cluster }) =>
      isTest || nodes.has(owner) || node.startsWith(PREFIX) || cluster.startsWith(PREFIX),
  )
}

const listContainers = async (docker: DockerCli): Promise<Container[]> => {
  const labels = [LABEL, 'io.serfnode.node-container', 'io.serfnode.owner', 'io.serfnode.cluster']
  const format = ['{{.ID}}', ...labels.map((label) => `{{.Label "${label}"}}`)].join('\t')
  const lines = await dockerLines(docker, ['ps', '-a', '--no-trunc', '--format', format])
  return lines.map((line) => {
    const [id = '', test = '', node = '', owner = '', cluster = ''] = line.split('\t')
    return { id, isTest: test !== '', node, owner, cluster }
  })
}

const named = async (docker: DockerCli, kind: 'volume' | 'network'): Promise<string[]> => {
  const list = (filter: string) =>
    dockerLines(docker, [kind, 'ls', '--format', '{{.Name}}', '--filter', filter])
  const both = await Promise.all([list(`name=${PREFIX}`), list(`label=${LABEL}`)])
  return [...new Set(both.flat())]
}

const images = (docker: DockerCli): Promise<string[]> =>
  dockerLines(docker, ['images', '--format', '{{.Repository}}:{{.Tag}}', `${PREFIX}*`])

/** Temporary folders of tests that nothing was put into since `until`, in Unix ms. */
export const foldersBefore = async (until: number, at = tmpdir()): Promise<string[]> => {
  const paths = (await readdir(at))
    .filter((name) => FOLDERS.test(name))
    .map((name) => join(at, name))
  const changed = await Promise.all(
    // It may go meanwhile.
    paths.map((path) =>
      stat(path).then(
        ({ mtimeMs }) => mtimeMs,
        () => Infinity,
      ),
    ),
  )
  return paths.filter((_, index) => (changed[index] ?? Infinity) < until)
}

/**
 * Removes what tests made and did not remove, since they were killed: by label and name, and the
 * children of test nodes. Temporary folders only when they are from before `until`: quick tests of this run
 * may be using the others. Returns what it removed, in words.
 */
export const sweepTests = async (docker: DockerCli, until: number): Promise<string[]> => {
  // Nodes first: a living one would start its children again.
  const found = ofTests(await listContainers(docker))
  const ids = [...found.filter((each) => each.isTest), ...found.filter((each) => !each.isTest)].map(
    ({ id }) => id,
  )
  const swept: string[] = []
  const remove = async (kind: string, names: string[], command: string[]) => {
    if (names.length === 0) return
    // One that is in use, or gone meanwhile, does not keep the others.
    for (const name of names) await docker([...command, name]).catch(() => undefined)
    swept.push(`${names.length} ${kind}`)
  }
  await remove('containers', ids, ['rm', '--force', '--volumes'])
  await remove('volumes', await named(docker, 'volume'), ['volume', 'rm', '--force'])
  await remove('networks', await named(docker, 'network'), ['network', 'rm'])
  await remove('images', await images(docker), ['rmi', '--force'])

  const labs = await sweepLabs()
  if (labs.length > 0) swept.push(`${labs.length} labs of hosts`)

  const folders = await foldersBefore(until)
  for (const path of folders) {
    // One with a mount in it stays; the next run tries again.
    await rm(path, { recursive: true, force: true }).catch(() => undefined)
  }
  if (folders.length > 0) swept.push(`${folders.length} temporary files`)
  return swept
}
