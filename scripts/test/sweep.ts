import { readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LABEL as RUNTIME_LABEL } from '../../src/runtime/labels.ts'
import { sweepLabs } from '../../test/support/lab/sweep.ts'
import { type DockerCli, dockerLines } from '../setup/docker.ts'

const LABEL = 'io.serfnode.test'
const PREFIX = 'sntest-'
const FOLDERS = /^(sntest|serfnode-test)-/

export type ListedContainer = {
  id: string
  isTest: boolean
  node: string
  owner: string
  cluster: string
}

/** Containers that tests started, the children of their nodes, and children whose node is gone. */
export const selectTestContainers = (containers: readonly ListedContainer[]): ListedContainer[] => {
  const nodes = new Set(containers.filter(({ isTest }) => isTest).map(({ id }) => id))
  return containers.filter(
    ({ isTest, node, owner, cluster }) =>
      isTest || nodes.has(owner) || node.startsWith(PREFIX) || cluster.startsWith(PREFIX),
  )
}

const listContainers = async (docker: DockerCli): Promise<ListedContainer[]> => {
  const labels = [
    LABEL,
    'io.serfnode.node-container',
    'io.serfnode.owner',
    'io.serfnode.cluster',
    RUNTIME_LABEL.anchorOf,
  ]
  const format = ['{{.ID}}', ...labels.map((label) => `{{.Label "${label}"}}`)].join('\t')
  const lines = await dockerLines(docker, ['ps', '-a', '--no-trunc', '--format', format])
  return lines.map((line) => {
    const [id = '', test = '', node = '', owner = '', cluster = '', anchorOf = ''] =
      line.split('\t')
    return { id, isTest: test !== '' || anchorOf.startsWith(PREFIX), node, owner, cluster }
  })
}

const listByNameOrLabel = async (
  docker: DockerCli,
  kind: 'volume' | 'network',
): Promise<string[]> => {
  const list = (filter: string) =>
    dockerLines(docker, [kind, 'ls', '--format', '{{.Name}}', '--filter', filter])
  const both = await Promise.all([list(`name=${PREFIX}`), list(`label=${LABEL}`)])
  return [...new Set(both.flat())]
}

const listTestImages = (docker: DockerCli): Promise<string[]> =>
  dockerLines(docker, ['images', '--format', '{{.Repository}}:{{.Tag}}', `${PREFIX}*`])

/** Temporary folders of tests that were last modified before `until`, in Unix ms. */
export const findStaleFolders = async (until: number, parent = tmpdir()): Promise<string[]> => {
  const paths = (await readdir(parent))
    .filter((name) => FOLDERS.test(name))
    .map((name) => join(parent, name))
  const modifiedMs = await Promise.all(
    // The folder may be removed meanwhile.
    paths.map((path) =>
      stat(path).then(
        ({ mtimeMs }) => mtimeMs,
        () => Infinity,
      ),
    ),
  )
  return paths.filter((_, index) => (modifiedMs[index] ?? Infinity) < until)
}

/**
 * Removes the leftovers of killed tests, found by label and name, and the children of test nodes. Temporary
 * folders are removed only if older than `until`, because unit tests of this run may be using the others.
 * Returns a description of what was removed.
 */
export const sweepTests = async (docker: DockerCli, until: number): Promise<string[]> => {
  // Nodes first: a running node would recreate its children.
  const containers = selectTestContainers(await listContainers(docker))
  const ids = [
    ...containers.filter((container) => container.isTest),
    ...containers.filter((container) => !container.isTest),
  ].map(({ id }) => id)
  const swept: string[] = []
  const remove = async (kind: string, names: string[], command: string[]) => {
    if (names.length === 0) return
    // Go on if one is in use or already gone.
    for (const name of names) await docker([...command, name]).catch(() => undefined)
    swept.push(`${names.length} ${kind}`)
  }
  await remove('containers', ids, ['rm', '--force', '--volumes'])
  await remove('volumes', await listByNameOrLabel(docker, 'volume'), ['volume', 'rm', '--force'])
  await remove('networks', await listByNameOrLabel(docker, 'network'), ['network', 'rm'])
  await remove('images', await listTestImages(docker), ['rmi', '--force'])

  const labs = await sweepLabs()
  if (labs.length > 0) swept.push(`${labs.length} labs`)

  const folders = await findStaleFolders(until)
  for (const path of folders) {
    // A folder with a mount in it stays; the next run tries again.
    await rm(path, { recursive: true, force: true }).catch(() => undefined)
  }
  if (folders.length > 0) swept.push(`${folders.length} temporary files`)
  return swept
}
