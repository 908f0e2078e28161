import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ROOT } from '../../scripts/setup/paths.ts'
import { IMAGE } from '../../test/support/images.ts'
import { until } from './until.ts'

const run = promisify(execFile)
const NODE = '/usr/local/bin/node'
const WITHIN_MS = 120_000

export type ComposeProject = {
  name: string
  port: number
  /** Runs `serfnode`, as from a shell in the project's folder. */
  serfnode(...argv: string[]): Promise<string>
  /** The same for Docker Compose. */
  compose(...argv: string[]): Promise<string>
  /** Resolves when the page answers, with the time in Unix ms. */
  untilAnswers(): Promise<number>
}

const answers = (port: number): Promise<number | undefined> =>
  new Promise((resolve) => {
    const no = () => resolve(undefined)
    const asked = get({ port, agent: false, timeout: 200 }, (answer) => {
      answer.resume().on('end', () => resolve(answer.statusCode === 200 ? Date.now() : undefined))
    })
    // Some take a connection before there is anybody to answer.
    asked
      .on('timeout', () => asked.destroy())
      .on('error', no)
      .on('close', no)
  })

/** Whether the page answers, however long it takes. */
export const asks = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    get({ port, agent: false }, (answer) => {
      answer.resume().on('end', () => resolve(answer.statusCode === 200))
    }).on('error', () => resolve(false))
  })

const app = (script: string) => ({
  image: IMAGE,
  entrypoint: [NODE, '-e', script],
  stop_signal: 'SIGKILL',
})

/** A service that has a page at port 80. */
export const pageService = app("require('http').createServer((_, to) => to.end('ok')).listen(80)")

/** Three services, of which one has a page at `port`; `more` are besides these. */
export const composeProject = (
  folder: string,
  { name, port, more = {} }: { name: string; port: number; more?: Record<string, object> },
  signal: AbortSignal,
): ComposeProject => {
  const cwd = join(folder, name)
  const services = {
    db: app('setInterval(() => {}, 1e6)'),
    cache: app('setInterval(() => {}, 1e6)'),
    web: { ...pageService, ports: [`${port}:80`], depends_on: ['db', 'cache'] },
    ...more,
  }
  mkdirSync(cwd)
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ name, services }))
  const inFolder = async (command: string, argv: readonly string[]): Promise<string> =>
    (await run(command, [...argv], { cwd, timeout: WITHIN_MS })).stdout
  return {
    name,
    port,
    serfnode: (...argv) => inFolder(process.execPath, [join(ROOT, 'bin/serfnode.mjs'), ...argv]),
    compose: (...argv) =>
      inFolder('docker-compose', argv).catch((cause: Error & { code?: unknown }) => {
        if (cause.code !== 'ENOENT') throw cause
        throw new Error('Docker Compose is missing: apt-get install docker-compose', { cause })
      }),
    untilAnswers: () =>
      until('the page answers', () => answers(port), { signal, withinMs: WITHIN_MS, everyMs: 5 }),
  }
}
