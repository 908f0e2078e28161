import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { containerAddress, type TestCluster } from './cluster.ts'
import { docker, TEST_LABEL } from './docker.ts'
import { IMAGE } from './images.ts'
import { inside } from './inside.ts'

type PlainSerfMember = {
  /** Serf's member name, not validated. */
  member: string
  tags?: Record<string, string>
  /** Shell commands by Serf's event filter, such as `user`. */
  handlers?: Record<string, string>
}

/**
 * Starts plain Serf agents in one container, with the gossip key of the node `of` but no Serfnode agent.
 * They act as foreign members or as listeners. Returns the container's name.
 */
export const startPlainSerfs = async (
  cluster: TestCluster,
  name: string,
  { of, members }: { of: string; members: readonly PlainSerfMember[] },
): Promise<string> => {
  const [encrypt_key] = JSON.parse(await inside(of, 'serfnode', 'keys', 'export'))
  const seed = `${await containerAddress(of)}:7946`
  const folder = join(cluster.folder, name)
  mkdirSync(folder)
  for (const [index, { member, tags = {}, handlers = {} }] of members.entries()) {
    const config = {
      node_name: member,
      tags,
      encrypt_key,
      bind: `0.0.0.0:${7946 + index}`,
      rpc_addr: `127.0.0.1:${7300 + index}`,
      retry_join: [seed],
      retry_interval: '1s',
      event_handlers: Object.entries(handlers).map(([filter, script]) => `${filter}=${script}`),
    }
    writeFileSync(join(folder, `${index}.json`), JSON.stringify(config))
  }
  const container = cluster.container(name)
  const startAll = 'for file in /serf/*.json; do serf agent -config-file="$file" & done; wait'
  await docker(
    'run',
    '-d',
    '--init',
    '--name',
    container,
    // The helper label says that this container of the image is not a node.
    '--label',
    `${TEST_LABEL}=${cluster.cluster}`,
    '--label',
    'io.serfnode.helper=test',
    '-v',
    `${folder}:/serf:ro`,
    '--entrypoint',
    '/bin/sh',
    IMAGE,
    '-c',
    startAll,
  )
  return container
}
