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
const WITHIN_MS = 300_000
/** Long enough to see that the other container takes over. */
const WATCH_MS = 3_000

/** Runs `serfnode` in the example's folder, as a person would, and gives what it prints. */
const serfnode = async (
  docker: DockerCli,
  argv: readonly string[],
  env: Record<string, string> = {},
): Promise<string> => {
  const { stdout } = await promisify(execFile)(process.execPath, [COMMAND, ...argv], {
    cwd: FOLDER,
    env: { ...process.env, DOCKER_HOST: `unix://${docker.socket}`, ...env },
    timeout: WITHIN_MS,
  })
  return stdout.trim()
}

const show = async (docker: DockerCli, { step }: Steps): Promise<string> => {
  const opened = await step('serfnode up', () => serfnode(docker, ['up']))
  const page = opened.replace(/^\S+\s+/, '')
  const requests = sendRequests(page)
  await step('an update: VERSION=2 serfnode up', () => {
    return serfnode(docker, ['up'], { VERSION: '2' })
  })
  const label = 'label=com.docker.compose.service=web'
  const [one = ''] = await dockerLines(docker, ['ps', '--format', '{{.Names}}', '--filter', label])
  await step(`docker kill ${one}`, async () => {
    await docker(['kill', one])
    await pause(WATCH_MS)
  })
  const { asked, repeated, lost } = await requests.end()
  const again = repeated > 0 ? ` ${repeated} of the requests broke off and were sent again.` : ''
  const all = await serfnode(docker, ['ps'])
  return `
The page
    ${page}

Meanwhile it was asked for ${asked} times, and ${lost.length === 0 ? 'always answered' : `${lost.length} times it did not answer: ${lost[0]}`}.${again}

What runs
${indent(all)}

Go on
    cd examples/compose
    npx serfnode scale web=3
    npx serfnode logs web -f
    npx serfnode down -v                     removes all of it
`
}

/** A Compose file, run by `serfnode up`. */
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
