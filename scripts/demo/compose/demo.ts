import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { pause } from '../../../src/lib/time.ts'
import { type DockerCli, dockerLines } from '../../setup/docker.ts'
import { MYSQL_NGINX } from '../../setup/example.ts'
import { ROOT } from '../../setup/paths.ts'
import type { Steps } from '../../setup/steps.ts'
import { type Demo, indent } from '../demo.ts'
import { sendRequests } from './requests.ts'

const FOLDER = join(ROOT, 'examples/compose')
const COMMAND = join(ROOT, 'bin/serfnode.mjs')
const TIMEOUT_MS = 300_000
/** Long enough to see that the other container takes over. */
const WATCH_MS = 3_000

/** Runs `serfnode` in the example's folder and returns its output. */
const serfnode = async (
  docker: DockerCli,
  argv: readonly string[],
  env: Record<string, string> = {},
): Promise<string> => {
  const { stdout } = await promisify(execFile)(process.execPath, [COMMAND, ...argv], {
    cwd: FOLDER,
    env: { ...process.env, DOCKER_HOST: `unix://${docker.socket}`, ...env },
    timeout: TIMEOUT_MS,
  })
  return stdout.trim()
}

const show = async (docker: DockerCli, { step }: Steps): Promise<string> => {
  const upOutput = await step('serfnode up', () => serfnode(docker, ['up']))
  const page = upOutput.replace(/^\S+\s+/, '')
  const requests = sendRequests(page)
  await step('an update: VERSION=2 serfnode up', () => {
    return serfnode(docker, ['up'], { VERSION: '2' })
  })
  const label = 'label=com.docker.compose.service=web'
  const [replica = ''] = await dockerLines(docker, [
    'ps',
    '--format',
    '{{.Names}}',
    '--filter',
    label,
  ])
  await step(`docker kill ${replica}`, async () => {
    await docker(['kill', replica])
    await pause(WATCH_MS)
  })
  const { sent, retried, lost } = await requests.end()
  const retries = retried > 0 ? ` ${retried} were interrupted and retried.` : ''
  const psOutput = await serfnode(docker, ['ps'])
  return `
The page
    ${page}

Meanwhile ${sent} requests were sent, and ${lost.length === 0 ? 'all were answered' : `${lost.length} failed: ${lost[0]}`}.${retries}

What runs
${indent(psOutput)}

Go on
    cd examples/compose
    npx serfnode scale web=3
    npx serfnode logs web -f
    npx serfnode down -v                     removes all of it
`
}

/** A Compose file, run with `serfnode up`. */
export const compose: Demo = {
  name: 'compose',
  example: { ...MYSQL_NGINX, nodes: {} },
  mark: 'compose',
  nodes: [],
  childLabels: [],
  volumes: [],
  show: (docker, _nodes, steps) => show(docker, steps),
  remove: async (docker) => {
    const filter = ['--filter', 'name=^/serfnode-host$', '--format', '{{.Names}}']
    if ((await dockerLines(docker, ['ps', '-a', ...filter])).length > 0) {
      await serfnode(docker, ['down', '-v'])
    }
  },
}
