import { mkdir, stat } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { describeError } from '../src/lib/errors.ts'
import { notebooks } from './demo/notebooks/demo.ts'
import { notebookUrl } from './demo/notebooks/link.ts'
import { runNotebooks } from './demo/notebooks/run-notebooks.ts'
import { createDockerCli, type DockerCli } from './setup/docker.ts'
import { findEngineHost } from './setup/engine-socket.ts'
import { SetupError } from './setup/errors.ts'
import { ROOT } from './setup/paths.ts'
import { run } from './setup/run.ts'

// node scripts/with-deps.mjs scripts/notebook-screenshot.ts
//
// Takes the screenshot in examples/notebooks/README.md. Needs the running demo (npm run demo -- notebooks)
// and the Debian packages chromium and fonts-dejavu-core.
const FILE = join(ROOT, 'examples/notebooks/notebook.png')
const SIZE = '960,1360'
const LIMIT_KB = 200

const restartRabbit = async (docker: DockerCli): Promise<void> => {
  await docker(['stop', 'rabbit'])
  const node = notebooks.nodes.find(({ name }) => name === 'rabbit')
  if (node !== undefined) await docker((await node.run(docker)).args)
}

/** Runs both notebooks and restarts `rabbit` meanwhile, so that the screenshot shows the reconnect. */
const runBoth = async (docker: DockerCli): Promise<void> => {
  let restarted: Promise<void> | undefined
  const onLine = (line: string) => {
    if (line.endsWith('received 3')) restarted ??= restartRabbit(docker)
  }
  await runNotebooks(docker, onLine, AbortSignal.timeout(60_000))
  await restarted
}

const takePicture = async (link: string): Promise<void> => {
  await mkdir(dirname(FILE), { recursive: true })
  await run('chromium', [
    '--headless',
    '--disable-gpu',
    '--hide-scrollbars',
    // Chromium's own sandbox does not work for root.
    ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
    // Enough virtual time for the page to render.
    '--virtual-time-budget=10000',
    `--window-size=${SIZE}`,
    `--screenshot=${FILE}`,
    link,
  ])
}

const main = async (): Promise<void> => {
  const docker = createDockerCli((await findEngineHost(process.env)).replace(/^unix:\/\//, ''))
  await runBoth(docker)
  await takePicture(await notebookUrl(docker, { name: 'ipython2', port: 1235 }, 'consumer.ipynb'))
  const kb = Math.ceil((await stat(FILE)).size / 1000)
  if (kb > LIMIT_KB) throw new SetupError('not_ready', `${FILE} has ${kb} kB, over ${LIMIT_KB}`)
  console.log(`${relative(ROOT, FILE)}: ${kb} kB`)
}

main().catch((error: unknown) => {
  console.error(describeError(error))
  process.exitCode = 1
})
